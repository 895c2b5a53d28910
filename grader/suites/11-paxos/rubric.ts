import { rubric, steps } from "../../course/rubric.ts";

export default rubric({
  chapter: "11-paxos",
  title: "Paxos",
  parts: [
    {
      part: "11.1",
      title: "Chosen?",
      points: 12,
      file: "ballots.ts",
      hints: [
        "Two acceptors hold x. What else do you have to know before you can say that x is chosen?",
        "A value is chosen by one ballot. So group what was accepted by ballots, and not by values: see “Chosen?”.",
        steps(
          "For `isNewer`, compare the rounds. Only if they are equal, compare the names.",
          "For `chosenValues`, look at each ballot, and count the different acceptors that have accepted in it.",
          "If these are more than half of all acceptors, its value is chosen.",
          "For `valueFor`, collect the proposals for this slot from all promises, and take the one with the newest ballot.",
        ),
      ],
    },
    {
      part: "11.2",
      title: "Acceptor",
      points: 20,
      file: "acceptor.ts",
      hints: [
        "Your acceptor crashes right after it has answered. What must it still know when it starts again?",
        "Everything that an answer says must be on the disk before the answer leaves. And accepting a ballot is a promise, too: see the table in “Acceptor”.",
        steps(
          "Keep the promised ballot in one cell, and the accepted proposal of each slot in a cell of its own.",
          "If the promised ballot is newer than the message's, answer `Refused`.",
          "On Prepare, write the ballot, sync, and answer with the accepted proposals from the slot `from` on.",
          "On Accept, write the ballot and the proposal in one `set`, sync, and answer `Accepted`.",
        ),
      ],
    },
    {
      part: "11.3",
      title: "Proposer",
      points: 26,
      file: "proposer.ts",
      hints: [
        "An acceptor's answer arrives. How do you know that it belongs to the ballot that you are working on?",
        "Forget everything about a ballot when you begin the next one: its promises, its value and its acceptances. See the three rules in “Proposer”.",
        steps(
          "To begin, take a round above all that you know of, write it, sync, and send Prepare.",
          "Ignore every answer that names another ballot.",
          "Note who has promised. When there are `phase1Count` of them, choose the value, keep it, and send Accept.",
          "Note who has accepted. When there are `phase2Count` of them, tell the application.",
          "On Refused, note the round that stands in the way, and set a timer with a random wait.",
        ),
      ],
    },
    {
      part: "11.4",
      title: "Leader",
      points: 24,
      file: "leader.ts",
      hints: [
        "Your leader has just won. An acceptor tells it about slots 1, 2 and 4. What should happen to slot 3?",
        "Do phase 1 once for all slots, then treat each slot as a decision of its own, with the same ballot. See “What a new leader finds”.",
        steps(
          "On Lead, begin a ballot as in 11.3, and send one Prepare.",
          "When enough have promised, find the last slot that an acceptor has named. For each slot up to there that isn't chosen, propose `valueFor(slot, promises, nothing)`.",
          "Give each new command the next slot, and keep for each open slot its value and who has accepted it.",
          "When enough have accepted a slot, it's no longer open.",
          "On Refused for your ballot, forget the ballot and what is open, and wait for the next Lead.",
        ),
      ],
    },
    {
      part: "11.5",
      title: "Everywhere",
      points: 18,
      file: "leader.ts",
      hints: [
        "Your node knows slots 1, 2 and 5. Which commands may your node apply now, and which nodes can it ask for the rest?",
        "Keep what is chosen in a map from slot to value, and a number up to which everything is applied. See “Everywhere”.",
        steps(
          "When you learn a value, put it into the map.",
          "While the next slot is in the map, apply it, unless it is `nothing`.",
          "When a value is chosen here, send `Chosen` to the other leaders.",
          "On a timer that always sets itself again, send `Ask` from the first slot that is missing.",
          "On Ask, send a `Chosen` for each slot that you know from there on, the empty ones too.",
        ),
      ],
    },
    {
      part: "11.6",
      title: "Quorums",
      points: 8,
      stretch: true,
      file: "quorums.ts",
      also: ["leader.ts"],
      hints: [
        "Of ten acceptors, three accept a value. How many must a new leader ask, so that it can't miss all three?",
        "A group that promises and a group that accepts have to share an acceptor. So together they are more than all of them.",
        steps(
          "Subtract `phase2Count` from the number of acceptors: so many can promise without meeting the others.",
          "One more is enough.",
          "In `leader.ts`, count promises against `phase1Count` and acceptances against `phase2Count`.",
        ),
      ],
    },
  ],
});
