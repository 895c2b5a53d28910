import { type Choices, fail, type ObjectModel, vary } from "#engine/testkit/index.ts";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import { ReplicaPair } from "../directed/pair-harness.ts";
import { anomalies } from "../rules.ts";
import {
  formatRow,
  isNewerThan,
  quoteIfAmbiguous,
  rowsEqual,
  trickyKeys,
  versionsEqual,
} from "../scenarios/rows.ts";
import { createVersionSource, findNewest } from "./inputs.ts";
import { drawString } from "./peers.ts";
import { getOrCreate } from "./setup.ts";

/**
 * Two replicas that receive different writes. After one clean round from each, both must have the newest rows.
 *
 * @param initialRows Rows with distinct keys, which only n1 has at first.
 */
export function createPairModel(
  { Replica }: Exercise,
  random: Choices,
  initialRows: readonly Row[] = [],
): ObjectModel {
  const pair = new ReplicaPair(Replica, initialRows, []);
  const drawVersion = createVersionSource(random);
  const keyCount = random.chance(0.15) ? random.between(200, 400) : random.size(1, 40);
  /** Every row that either replica has been sent, by key. */
  const written = new Map<string, Row[]>(initialRows.map((row) => [row.key, [row]]));

  const drawRow = (): Row => {
    const index = random.int(keyCount);
    const key = trickyKeys[index] ?? vary(`user:${index}`);
    const row = { key, version: drawVersion(), value: random.chance(0.25) ? null : drawString(random) };
    const rows = getOrCreate(written, key, () => []);
    const earlier = rows.find(({ version }) => versionsEqual(version, row.version));
    if (!earlier) rows.push(row);
    return earlier ?? row;
  };

  const write = () => {
    const rows = random.list(Math.ceil(keyCount / 4), keyCount, drawRow);
    for (const side of random.pick([[0], [1], [0, 1]])) pair.harnesses[side]?.writeRows(rows);
  };

  const reconcile = () => {
    const keys = [...written.keys()];
    const before = pair.harnesses.map((harness) => harness.readRows(keys));
    const starter = random.int(2);
    pair.runAntiEntropy(starter);
    pair.runAntiEntropy(1 - starter);
    for (const [side, harness] of pair.harnesses.entries()) {
      const crashes = random.chance(0.3);
      if (crashes) harness.crashAndRestart();
      const after = harness.readRows(keys);
      for (const [i, key] of keys.entries()) {
        const expected = findNewest(written.get(key) ?? []);
        if (rowsEqual(after[i], expected)) continue;
        const loss = crashes ? anomalies.lostWrite : anomalies.regressedReplica;
        const hasRegressed = isNewerThan(before[side]?.[i]?.version, after[i]?.version);
        fail(
          (hasRegressed ? loss : anomalies.divergence).of(key, harness.self),
          `for ${quoteIfAmbiguous(key)}, n1 had ${formatRow(before[0]?.[i])} ` +
            `and n2 had ${formatRow(before[1]?.[i])}. Each started a round, ` +
            `n${starter + 1} first${crashes ? `, and then ${harness.self} crashed and restarted` : ""}. ` +
            `Expected ${harness.self} to have the newest row written, ${formatRow(expected)}, got ${formatRow(after[i])}`,
        );
      }
    }
  };

  return {
    events: {
      write: { weight: 4, run: write },
      faultyRound: {
        weight: 1,
        run: () => pair.runAntiEntropy(random.int(2), () => random.pick([1, 1, 1, 0, 2])),
      },
      crash: { weight: 1, run: () => random.pick(pair.harnesses).crashAndRestart() },
      reconcile: { weight: 2, run: reconcile },
    },
    finish: reconcile,
  };
}
