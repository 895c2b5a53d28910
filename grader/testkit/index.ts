/**
 * What a suite is written with: claims that say in a sentence what should have been, campaigns that run a scenario on many seeds,
 * explorations of all states, every way in which a crash can fall into a handler, and the count of rounds that the work under test used.
 */

export { type CampaignOptions, type CampaignResult, campaign, stage } from "./campaign.ts";
export { Broken, claim, same } from "./assert.ts";
export { type Crash, crashesAmong } from "./crash-points.ts";
export { explored } from "./model-check.ts";
export { rounds } from "./step-count.ts";
