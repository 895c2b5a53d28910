import { rubric, steps } from "../../course/rubric.ts";

export default rubric({
  chapter: "08-clocks",
  title: "Clocks",
  parts: [
    {
      part: "08.1",
      title: "Lamport",
      points: 14,
      file: "lamport.ts",
      hints: [
        "A message arrives with a timestamp that is smaller than your clock's. Then another arrives with a larger timestamp. In each case, which two events does the arrival come after?",
        "An arrival is an event, too. Two events come right before it: the last event on this node, and the sending of the message. See “Two rules”. For equal timestamps, see “A total order”.",
        steps(
          "Keep one number. When something happens or a message is sent, add 1 and return the number.",
          "When a message arrives, first take its timestamp if that is larger than your number. Then add 1.",
          "To compare two stamps, subtract their times. If the times are equal, compare the names of the nodes.",
          "`a` may have happened before `b` only if its time is smaller.",
        ),
      ],
    },
    {
      part: "08.2",
      title: "Vector",
      points: 18,
      file: "vector.ts",
      hints: [
        "n1's third event and n2's fifth know nothing of each other. Which number in each of their vectors shows it?",
        "A vector says for each node how many of its events are in the past. So if one event knows something that the other doesn't, it has a larger number somewhere. See “One number for each node” and “Four answers”.",
        steps(
          "To compare, go through the nodes of both vectors. A missing node has 0.",
          "Is the first vector less for some node? Is it larger for some node? The two answers give you one of four relations.",
          "For the clock, keep a number for each node.",
          "When a message arrives, take the larger number for each node.",
          "Then, at every event, add 1 to your own node's number, and return a copy of all numbers.",
        ),
      ],
    },
    {
      part: "08.3",
      title: "Siblings",
      points: 26,
      file: "siblings.ts",
      hints: [
        "Two clients have read nothing, and both write at n1. Does the second write replace the first? Should n1 ask what n1 knows, or what the second client has seen?",
        "A write has a name, its dot, and its client had seen something, the context: see “A dot and a context”. When two servers compare what they know, a version may be missing for two reasons: see “Seen, but no longer there”.",
        steps(
          "For a write, keep the versions that the context doesn't cover. Then, for each node, take the larger number of `seen` and the context.",
          "Give your own node the next number there. That is the dot of the new version.",
          "For a merge, keep a version if the other side has its dot, or has never seen it.",
          "In the store, keep what you know of a key in one cell, and sync before you answer a Put.",
          "Let a timer send all that you know to every peer. Set it again each time, and in `onStart`.",
        ),
      ],
    },
    {
      part: "08.4",
      title: "Hybrid",
      points: 20,
      file: "hlc.ts",
      hints: [
        "Your clock's last timestamp was 100 ms, counter 3. Now the machine's clock shows 101. What should the counter be, and what if it still showed 99?",
        "Take the largest milliseconds that you know: the machine's, those of your last timestamp, and those that arrived. The counter only tells apart the timestamps with exactly these milliseconds. See “The largest time wins”, and “Refuse what is too far ahead”.",
        steps(
          "If a message's ms are more than `maxOffsetMs` above `clockMs`, return null and change nothing.",
          "Find the largest of `clockMs`, the ms of your last timestamp, and the ms of the message.",
          "Look at your last timestamp and the message. Which of them have exactly these ms?",
          "The new counter is one more than the largest counter of those, or 0 if there is none.",
          "For the text, write both numbers in base 16, and fill up with zeros to 12 and 4 digits.",
        ),
      ],
    },
    {
      part: "08.5",
      title: "TrueTime",
      points: 22,
      file: "truetime.ts",
      hints: [
        "When your server sends Committed with the timestamp 130, what may a server on the other side of the world believe the time is?",
        "Choose `latest`, then wait until `earliest` is larger than that: see “Wait until the timestamp is past”. A value that a transaction finds must be older than the transaction: see “Choose the timestamp when you have the keys”.",
        steps(
          "If another transaction holds one of the keys, put the new one in a queue.",
          "Otherwise choose the larger of `latest` and one more than the last timestamp on the disk.",
          "Write the values, this timestamp and the whole answer in one write. Sync, and hold the keys.",
          "Let a timer ask the clock until `earliest` is past the timestamp. Then answer, free the keys, and look at the queue.",
          "If a Transact arrives whose answer is already on the disk, go straight to step 4.",
        ),
      ],
    },
  ],
});
