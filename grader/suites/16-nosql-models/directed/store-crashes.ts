import { planCrashes } from "#engine/testkit/crash-points.ts";
import { type Choices, drawKeys, fail } from "#engine/testkit/index.ts";
import { type Anomaly, app, type DiskWrite, DurableDisk, type Effect } from "#lib/sim";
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

function describeWrite(change: DiskWrite): string {
  const actions = [
    ["deleting", change.write === "delete" ? change.records : []],
    ["writing", listWrittenRecords(change)],
  ] as const;
  const texts = actions.flatMap(([verb, names]) =>
    names.length > 0 ? `${verb} ${formatValue(names, 80)}` : [],
  );
  return texts.join(" and ") || "a change to its log";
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
        `crashed${lastWrite ? ` after ${describeWrite(lastWrite.change)}` : ""}, ` +
        `losing ${pluralize(lostCount, "unsynced write")}`;
      return { disk, applied, survivingWrites, describe };
    },
  );
}

type Crash = ReturnType<typeof listCrashedDisks>[number];

/** A crash during the last of some Puts, and optionally a second one while the store recovers and `keys` are read. */
interface CrashHistory {
  readonly puts: readonly Entry[];
  readonly keys: readonly string[];
  readonly crashes: readonly [Crash, Crash?];
}

/** Runs `action` for as many effects as preceded a crash, and crashes the store. Those of a recovery omit its replies. */
function repeatCrash(n1: StoreHarness, crash: Crash, during: "put" | "recovery", action: () => void): void {
  const { applied, survivingWrites } = crash;
  let remaining = applied.length;
  n1.crashHooks = {
    decide: ({ effects }) => {
      const index = effects.findIndex(
        ({ effect }) => (during === "put" || effect !== "send") && remaining-- <= 0,
      );
      return index < 0 ? undefined : { skippedCount: effects.length - index, survivingWrites };
    },
  };
  ignoreFailure(action);
  n1.crashHooks = undefined;
  n1.node.crash(survivingWrites);
}

function ignoreFailure(action: () => void): void {
  try {
    action();
  } catch {
    // An interrupted request gets no reply, and the test already knows what is wrong with the last one.
  }
}

/**
 * Reports a bad read of `key`. The sweep never ran this history on one store, so this does that first, to give the
 * failure a trace that leads from the Puts through the crash to the Get.
 */
function failAfterCrash(
  setup: StoreSetup,
  history: CrashHistory,
  key: string,
  anomaly: Anomaly,
  text: string,
): never {
  const { puts, keys, crashes } = history;
  const [first, second] = crashes;
  const [lastKey, lastValue] = puts.at(-1)!;
  ignoreFailure(() => {
    const n1 = new StoreHarness(setup.Store, setup.config);
    for (const put of puts.slice(0, -1)) n1.put(...put);
    // The effects of the first Put are swept together with those of the store's start.
    const applied = first.applied.slice(puts.length === 1 ? n1.effects.length : 0);
    repeatCrash(n1, { ...first, applied }, "put", () => n1.put(lastKey, lastValue));
    if (second)
      repeatCrash(n1, second, "recovery", () => {
        n1.restart();
        for (const other of keys) n1.get(other);
      });
    n1.restart();
    n1.get(key);
  });
  const citations = [lastKey, key].map((cited) => ({ type: "Put", key: cited, isLast: true }) as const);
  fail(
    { ...anomaly, citations },
    `with ${setup.description}, the store received ${pluralize(puts.length, "Put")}. During the last one, ` +
      `of ${JSON.stringify(lastKey)}, it ${first.describe()}. ${second ? `It restarted and ${second.describe()}. ` : ""}` +
      `After the restart, ${text}`,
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
  const recoverValue = (key: string, history: CrashHistory) => {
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
      const text =
        `a Get of ${JSON.stringify(key)} read the record ${JSON.stringify(missingKey)}, ` +
        "which the store had written but is no longer on disk. Expected a value, got a TypeError";
      return failAfterCrash(setup, history, key, anomalies.lostRecord.of(key, missingKey), text);
    }
  };
  random.sequence(8 * setup.config.memtableSize + 8, () => {
    const key = random.pick(keys);
    const value = random.chance(0.4) ? random.pick([null, null, null, ""]) : `v${puts.length}`;
    puts.push([key, value]);
    n1.put(key, value);
    const checkRecovery = (isAcknowledged: boolean, ...crashes: CrashHistory["crashes"]) => {
      const history = { puts, keys, crashes };
      recovered.effects.length = 0;
      recovered.restartFrom((crashes[1] ?? crashes[0]).disk.durable.copy());
      for (const other of keys) {
        const actual = recoverValue(other, history);
        const expected = other === key && isAcknowledged ? value : (acknowledged.get(other) ?? null);
        if (actual === expected || (other === key && actual === value)) continue;
        const text = `the value of ${JSON.stringify(other)}: expected ${formatComparison(actual, expected)}`;
        failAfterCrash(setup, history, other, classifyBadRead(other, expected, actual), text);
      }
    };
    const effects = n1.effects.splice(0);
    const changes = effects.flatMap((effect) => (effect.effect === "write" ? effect.change : []));
    for (const name of changes.flatMap(listWrittenRecords)) writtenRecords.add(name);
    const crashes = changes.every(({ write }) => write === "append") ? [] : listCrashedDisks(disk, effects);
    for (const crash of crashes) {
      const isAcknowledged = crash.applied.some((effect) => effect.effect === "send" && effect.to === app);
      checkRecovery(isAcknowledged, crash);
      if (crash !== crashes.at(-1)) continue;
      const recovery = recovered.effects.filter(({ effect }) => effect !== "send");
      for (const second of listCrashedDisks(crash.disk, recovery))
        checkRecovery(isAcknowledged, crash, second);
    }
    applyEffects(disk, effects);
    acknowledged.set(key, value);
  });
}
