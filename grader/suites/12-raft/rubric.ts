import { rubric } from "../../course/rubric.ts";
import * as hints from "./hints.ts";

export default rubric({
  chapter: "12-raft",
  title: "Raft",
  parts: [
    {
      part: "12.1",
      title: "Election",
      points: 18,
      file: "election.ts",
      hints: hints.election,
    },
    {
      part: "12.2",
      title: "Replication",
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
      title: "Snapshots",
      points: 16,
      file: "snapshots.ts",
      spreads: true,
      hints: hints.snapshots,
    },
    {
      part: "12.5",
      title: "Membership",
      points: 14,
      file: "membership.ts",
      spreads: true,
      hints: hints.membership,
    },
    {
      part: "12.6",
      title: "Under the nemesis",
      points: 16,
      file: "flow.ts",
      spreads: true,
      hints: hints.flow,
    },
    {
      part: "12.7",
      title: "Undisturbed",
      points: 15,
      stretch: true,
      file: "pre-vote.ts",
      spreads: true,
      hints: hints.undisturbed,
    },
  ],
});
