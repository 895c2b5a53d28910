import { campaigns } from "./cluster/campaigns.ts";
import { textStories } from "./cluster/chapter-scenarios.ts";
import { electionStories } from "./cluster/election-scenarios.ts";
import { membershipStories } from "./cluster/membership-scenarios.ts";
import { persistenceStories } from "./cluster/persistence-scenarios.ts";
import { undisturbedScenarios } from "./cluster/pre-vote-scenarios.ts";
import { repartition, replicationStories } from "./cluster/replication-scenarios.ts";
import { snapshotStories } from "./cluster/snapshot-scenarios.ts";

export const scenarios = {
  ...electionStories,
  ...replicationStories,
  ...persistenceStories,
  ...snapshotStories,
  ...membershipStories,
  repartition,
  ...campaigns,
  ...undisturbedScenarios,
  ...textStories,
};

export { explorations } from "./explorations.ts";
