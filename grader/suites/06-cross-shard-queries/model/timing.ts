import { maxBatchMs } from "#engine/testkit/index.ts";

/** How long a node may act as if a message hadn't arrived, since it may batch both its input and its output. */
export const maxLagMs = 2 * maxBatchMs;
