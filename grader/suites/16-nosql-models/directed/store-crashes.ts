import { planCrashes } from "#engine/testkit/crash-points.ts";
import { type Choices, drawKeys, fail } from "#engine/testkit/index.ts";
import { app, type DiskWrite, DurableDisk, type Effect } from "#lib/sim";
import { pluralize } from "#lib/text";
import { formatComparison, formatValue } from "#lib/trace";
import type { Entry } from "#protocol/16-nosql-models";
import type { StoreSetup } from "../model/store.ts";
import { anomalies } from "../rules.ts";
import { classifyBadRead, StoreHarness } from "./store-harness.ts";

function applyEffects(disk: DurableDisk, effects: readonly Effect[]): void {
  for (const effect of effects) {
    if (effect.effect === "write") disk.write(effect.change);
    if (effect.effect === "sync") disk.sync();
  }
}

function listWrittenRecords(change: DiskWrite): string[] {
  if (change.write === "set") return Object.keys(change.records);
  return change.write === "delete" ? Object.keys(change.set ?? {}) : [];
}

/** Lists the disks that the planner's crashes leave, each with the effects that preceded its crash. */
function listCrashedDisks({ durable, unsynced }: DurableDisk, effects: readonly Effect[]) {
  return planCrashes([{ effects, unsyncedCount: unsynced.length }]).map(
    ({ skippedCount, survivingWrites }) => {
      const disk = Object.assign(new DurableDisk(), { durable: durable.copy(), unsynced: [...unsynced] });
      const applied = effects.slice(0, effects.length - skippedCount);
      applyEffects(disk, applied);
      const lostCount = disk.crash(survivingWrites);
      const lastWrite = applied.findLast((effect) => effect.effect === "write");
      const describe = () =>
        `crashed${lastWrite ? ` after the disk write ${formatValue(lastWrite.change, 150)}` : ""}, ` +
        `losing ${pluralize(lostCount, "unsynced write")}`;
      return { disk, applied, describe };
    },
  );
}

/**
 * Generates a history of Puts, and sweeps the crashes of every flush and compaction in it. `checkCrashSweep` would repeat
 * the whole history for each crash, so this starts a second store from the disk that the crash would leave.
 */
export function checkStoreCrashes(random: Choices, setup: StoreSetup): void {
  const n1 = new StoreHarness(setup.Store, setup.config);
  const recovered = new StoreHarness(setup.Store, setup.config);
  const keys = drawKeys(random, setup.keyCount);
  const disk = new DurableDisk();
  const puts: Entry[] = [];
  const acknowledged = new Map<string, string | null>();
  const writtenRecords = new Set<string>();
  /** Reads a key after a crash. A store that throws for lack of one of its own records has lost that record's data. */
  const recoverValue = (key: string, describeCrash: () => string) => {
    try {
      return recovered.get(key).value;
    } catch (error) {
      const { missingKey } = recovered;
      if (
        (error as Error).name !== "TypeError" ||
        missingKey === undefined ||
        !writtenRecords.has(missingKey)
      )
        throw error;
      return fail(
        anomalies.lostRecord.of(key, missingKey),
        `${describeCrash()}. After the restart, ` +
          `a Get of ${JSON.stringify(key)} read the record ${JSON.stringify(missingKey)}, ` +
          "which the store had written but is no longer on disk. Expected a value, got a TypeError",
      );
    }
  };
  random.sequence(8 * setup.config.memtableSize + 8, () => {
    const key = random.pick(keys);
    const value = random.chance(0.4) ? random.pick([null, null, null, ""]) : `v${puts.length}`;
    puts.push([key, value]);
    n1.put(key, value);
    const checkRecovery = (crashed: DurableDisk, isAcknowledged: boolean, describe: () => string) => {
      const describeCrash = () =>
        `with ${setup.description}, the Puts were ${formatValue(puts, 400)}. During the last one, the store ${describe()}`;
      recovered.effects.length = 0;
      recovered.restartFrom(crashed.durable.copy());
      for (const other of keys) {
        const actual = recoverValue(other, describeCrash);
        const expected = other === key && isAcknowledged ? value : (acknowledged.get(other) ?? null);
        if (actual === expected || (other === key && actual === value)) continue;
        fail(
          classifyBadRead(other, expected, actual),
          `${describeCrash()}. After the restart, the value of ${JSON.stringify(other)}: ` +
            `expected ${formatComparison(actual, expected)}`,
        );
      }
    };
    const effects = n1.effects.splice(0);
    const changes = effects.flatMap((effect) => (effect.effect === "write" ? effect.change : []));
    for (const name of changes.flatMap(listWrittenRecords)) writtenRecords.add(name);
    const crashes = changes.every(({ write }) => write === "append") ? [] : listCrashedDisks(disk, effects);
    for (const crash of crashes) {
      const isAcknowledged = crash.applied.some((effect) => effect.effect === "send" && effect.to === app);
      checkRecovery(crash.disk, isAcknowledged, crash.describe);
      if (crash !== crashes.at(-1)) continue;
      const recovery = recovered.effects.filter(({ effect }) => effect !== "send");
      for (const second of listCrashedDisks(crash.disk, recovery))
        checkRecovery(
          second.disk,
          isAcknowledged,
          () => `${crash.describe()}. It restarted and ${second.describe()}`,
        );
    }
    applyEffects(disk, effects);
    acknowledged.set(key, value);
  });
}
