import { rubric, steps } from "../../course/rubric.ts";

export default rubric({
  chapter: "01-first-node",
  title: "Your first node",
  parts: [
    {
      part: "01.1",
      title: "Histories",
      points: 9,
      file: "histories.ts",
      hints: [
        "Draw each operation as a bar from its beginning to its end. The machine did each of them at one moment inside its bar. Where can these moments be?",
        "If two bars overlap, either operation may have come first. If they don't, the earlier one came first: see “Find an order that explains the history”. A bar without an end goes on forever, and may have no moment at all.",
        steps(
          "In `explains`, keep a value that starts at 0, and the operations that are still left.",
          "For each name, take its operation out of those. Return false if it isn't there, or if another one that is left ended before this one began.",
          "Add its amount. If the operation got an answer, compare it with the value.",
          "In the end, only operations without an answer may be left.",
          "For a verdict, write down what each answer says about the order. If that makes a circle, one of these answers is to blame.",
        ),
      ],
    },
    {
      part: "01.2",
      title: "Reply",
      points: 9,
      file: "server.ts",
      hints: [
        "Which parts of a reply can your handler only know from the request that it answers?",
        "A handler turns one event into a list of effects: see “A node”. The order of the effects matters if a crash falls between two of them: see “The disk”.",
        steps(
          "Tell the kinds of message apart by their `type`.",
          "For an Add, read the counter from the disk, or take 0 if there is nothing. Add the amount.",
          "If the sum is below 0, refuse. Otherwise write the sum, and sync.",
          "Only then send the reply, with the request's number, to the node that asked.",
          "For a Read, send what the disk says.",
        ),
      ],
    },
    {
      part: "01.3",
      title: "Retry",
      points: 14,
      file: "client.ts",
      hints: [
        "A reply arrives, or a timer runs out. How does your client know which call it belongs to, and whether this call is still waiting?",
        "Keep all open calls in a map, by the number of their request: see “Keep a map of what is waiting”. If a number isn't in the map, the call is over, and there is nothing to do.",
        steps(
          "On a Call, take the next number and make it safe on the disk. Put the call into the map.",
          "Set a timer for the deadline, and send the request.",
          "After each copy, set a retry timer with a random delay. Its limit doubles each time, up to `capMs`.",
          "A reply and a deadline end a call in the same way: if its number is in the map, take it out and tell the application.",
          "In `onStart`, read the last number from the disk.",
        ),
      ],
    },
    {
      part: "01.4",
      title: "Exactly once",
      points: 14,
      file: "once-server.ts",
      hints: [
        "Your server has crashed between two of its effects. For each place where that may have happened: what does a copy of the request find on the disk?",
        "The answer has to be as safe as the change, so write both in one call: see “Save the answer together with the change”. And only the client can say when you may forget an answer: see “When to forget an answer”.",
        steps(
          "For each client, keep one cell with the largest `oldest` that it has sent, and with its answers by number.",
          "If an Add has a number below this `oldest`, do nothing. If its answer is there, send it again.",
          "Otherwise work out the answer, which may be a refusal.",
          "Write the counter and the client's cell in a single `set`, sync, and reply.",
          "When `oldest` grows, leave out the answers below it.",
        ),
      ],
    },
    {
      part: "01.5",
      title: "A chain",
      points: 10,
      file: "front.ts",
      hints: [
        "The backend has been silent for all of the time. What does your front know now, and what would it only be guessing?",
        "Pass on less time than you got, and answer each request once: see “Pass on the time that is left”. Two clients may use the same number: see “Keep the name of a request”.",
        steps(
          "Keep a set of the requests that are waiting, each by its client and number together.",
          "On an Ask, add it to the set, and set a timer for the time that is left. Pass the Ask on with this time.",
          "An Answer and the timer end a request in the same way.",
          "If the request is in the set, take it out and answer its client. If it isn't, do nothing.",
        ),
      ],
    },
  ],
});
