import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  type Choices,
  checkProperty,
  drawNodeIds,
  fail,
  vary,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Progress, SyncPolicy, SyncWait } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { anomalies } from "./rules.ts";
import { roundTripMs, timeWrites } from "./scenarios/wan.ts";

const { canAcknowledge, guaranteesOf, writeLatencyMs }: Exercise = work;

const stages = ["written", "flushed", "applied"] as const;
const waits = ["any", "first", "any", "first", "none"] as const;

/** Formats a policy, such as "FIRST 1 (n2, n3) until flushed". */
function formatPolicy(policy: SyncPolicy): string {
  if (policy.wait === "none") return "an asynchronous policy";
  return `${policy.wait.toUpperCase()} ${policy.count} (${policy.followers.join(", ")}) until ${policy.until}`;
}

function drawFollowers(random: Choices): NodeId[] {
  return drawNodeIds(random, random.count([1, 6], 0.05, 30), vary("n"));
}

/** Draws a policy that lists some of the followers, in any order. */
function drawPolicy(random: Choices, ids: readonly NodeId[], wait: SyncPolicy["wait"]): SyncPolicy {
  if (wait === "none") return { wait };
  const followers = random.shuffle(ids).slice(random.size(0, ids.length - 1));
  return { wait, count: random.between(1, followers.length), followers, until: random.pick(stages) };
}

/** Walks down the list, as the leader would, until enough followers have the write or one holds it up. */
function hasEnoughFollowers(policy: SyncWait, hasWrite: (id: NodeId) => boolean | undefined): boolean {
  let missing = policy.count;
  for (const id of policy.followers) {
    if (hasWrite(id) === false && policy.wait === "first") return false;
    if (hasWrite(id) && --missing === 0) return true;
  }
  return false;
}

function checkAcknowledgment(random: Choices, wait: SyncPolicy["wait"]): void {
  const ids = drawFollowers(random);
  const policy = drawPolicy(random, ids, wait);
  const lsn = random.pick([10, 1, 100, random.size(1, 2 ** 40)]);
  const drawLsn = () => Math.max(0, lsn + random.pick([0, 0, 1, -1]) * random.size(1, 1000));
  const progress = new Map<NodeId, Progress>();
  for (const id of random.shuffle(ids).slice(random.size(0, ids.length))) {
    const [applied = 0, flushed = 0, written = 0] = stages.map(drawLsn).sort((a, b) => a - b);
    progress.set(id, { written, flushed, applied });
  }
  const expected =
    policy.wait === "none" ||
    hasEnoughFollowers(policy, (id) =>
      progress.has(id) ? progress.get(id)![policy.until] >= lsn : undefined,
    );
  const actual: unknown = canAcknowledge(policy, lsn, Object.fromEntries(progress));
  if (actual === expected) return;
  const connected = [...progress].map(([id, lsns]) => `${id} at ${formatValue(lsns)}`);
  const wrong = expected ? anomalies.missingAck : anomalies.earlyAck;
  fail(
    typeof actual === "boolean" ? wrong : anomalies.malformedResult,
    `${formatPolicy(policy)}, with ${connected.join(", ") || "no follower"} connected. ` +
      `canAcknowledge for LSN ${lsn}: expected ${expected}, got ${actual}`,
  );
}

describe("Step 1: FIRST and ANY", () => {
  test("ANY counts the listed followers that have the write, and an asynchronous leader waits for none", () => {
    checkProperty((random) => checkAcknowledgment(random, random.chance(0.1) ? "none" : "any"), {
      runs: 300,
    });
  });

  test("FIRST waits for the first connected followers in the list, and no others", () => {
    checkProperty((random) => checkAcknowledgment(random, "first"), { runs: 300 });
  });
});

describe("Step 2: Written, flushed and applied", () => {
  test("a policy guarantees what it waits for, and no more", () => {
    checkProperty((random) => {
      const policy = drawPolicy(random, drawFollowers(random), random.pick(waits));
      const stage = policy.wait === "none" ? -1 : stages.indexOf(policy.until);
      assertEqual(
        guaranteesOf(policy),
        { survivesLeaderLoss: stage >= 0, survivesPowerLoss: stage >= 1, visibleOnFollowers: stage >= 2 },
        anomalies.wrongGuarantees,
        `${formatPolicy(policy)}. Its guarantees`,
      );
    });
  });
});

describe("Step 3: Write latency", () => {
  test("write latency is the time until the policy is satisfied", () => {
    checkProperty((random) => {
      const ids = drawFollowers(random);
      const policy = drawPolicy(random, ids, random.pick(waits));
      const diskMs = random.size(0, 50) / 2;
      const trips = Object.fromEntries(ids.map((id) => [id, random.size(0, 2000) / 2]));
      const isDone = (ms: number) =>
        policy.wait === "none" || hasEnoughFollowers(policy, (id) => trips[id]! <= ms);
      assertEqual(
        writeLatencyMs(policy, diskMs, trips),
        diskMs + Math.min(...[0, ...Object.values(trips)].filter(isDone)),
        anomalies.wrongLatency,
        `${formatPolicy(policy)}, with a ${diskMs} ms local disk and the round trips ${formatValue(trips, 200)}. The write latency`,
      );
    });
  });
});

describe("The whole part", () => {
  test("the measured latency matches the formula", () => {
    const property = (random: Choices) => {
      const policy = drawPolicy(random, Object.keys(roundTripMs), random.pick(waits));
      const { measuredMs, failure } = timeWrites(policy, work);
      if (failure)
        fail(
          anomalies.missingAck,
          `${formatPolicy(policy)}. A leader using your canAcknowledge left writes unacknowledged: ${failure}`,
        );
      const formula = writeLatencyMs(policy, 0, roundTripMs);
      assertThat(
        measuredMs === formula,
        anomalies.wrongLatency,
        `${formatPolicy(policy)}, with the round trips ${formatValue(roundTripMs)}. ` +
          `writeLatencyMs predicts ${formula} ms, but a leader using your canAcknowledge took ${measuredMs} ms`,
      );
    };
    checkProperty(property, { runs: 6 });
  });
});
