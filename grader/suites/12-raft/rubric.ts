import { rubric } from "../../course/rubric.ts";
import * as hints from "./hints.ts";
import { rules } from "./rules.ts";

export default rubric({
  chapter: "12-raft",
  title: "Consensus: Raft",
  rules,
  parts: [
    {
      part: "12.1",
      title: "Leader election",
      points: 18,
      file: "election.ts",
      also: ["replication.ts"],
      hints: hints.election,
    },
    {
      part: "12.2",
      title: "Log replication",
      points: 22,
      file: "replication.ts",
      spreads: true,
      hints: hints.replication,
    },
    {
      part: "12.3",
      title: "Persistence",
      points: 14,
      file: "storage.ts",
      spreads: true,
      hints: hints.persistence,
    },
    {
      part: "12.4",
      title: "Log compaction",
      points: 16,
      file: "snapshots.ts",
      spreads: true,
      hints: hints.compaction,
    },
    {
      part: "12.5",
      title: "Membership changes",
      points: 14,
      file: "membership.ts",
      spreads: true,
      hints: hints.membership,
    },
    {
      part: "12.6",
      title: "Batching, fault injection and model checking",
      points: 16,
      file: "flow.ts",
      spreads: true,
      teaches: ["flowControl"],
      hints: hints.batching,
    },
    {
      part: "12.7",
      title: "PreVote and CheckQuorum",
      points: 15,
      stretch: true,
      file: "pre-vote.ts",
      spreads: true,
      hints: hints.preVote,
    },
  ],
});
