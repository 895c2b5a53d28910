/* Sends one key the commands of two transactions in every order, and then probes the state that they have left. */

import { vary } from "#engine/testkit/index.ts";
import type { Command, Key, Prewrite, Timestamp } from "#protocol/14-distributed-sql";
import { ModelStore } from "../model/store.ts";
import type { ShardDriver, ShardRun } from "./shard-driver.ts";

/** Two transactions that contend for a key. Times are positions on a timeline, on which they start at 2 and 4. */
interface Contest {
  /** Whether each transaction writes the key, or only locks it for reading. */
  readonly writes: readonly [boolean, boolean];
  /** The second transaction's priority. It is 2 if that is a retry of the first. */
  readonly priority: number;
  /** Whether the first transaction gets its commit timestamp before the second starts. */
  readonly commitsEarly?: boolean;
  /** Whether the key has a row to begin with. */
  readonly hasRow: boolean;
  toTimestamp(position: number): Timestamp;
}

/** Between them, the timelines have a `startTs` of 0, a `commitTs` of 0, fractions, a carry, and more than 32 bits. */
const writeContests: readonly Contest[] = [
  { writes: [true, true], priority: 4, hasRow: false, toTimestamp: (i) => Math.max(0, i - 2) },
  { writes: [true, true], priority: 1, hasRow: true, commitsEarly: true, toTimestamp: (i) => 17e11 + i / 8 },
];
const readLockContests: readonly Contest[] = [
  { writes: [false, true], priority: 1, hasRow: true, toTimestamp: (i) => 100 * i },
  { writes: [true, false], priority: 2, hasRow: true, toTimestamp: (i) => i + 5 },
  { writes: [false, false], priority: 4, hasRow: false, toTimestamp: (i) => i + 97 },
];

/** The contests to run, and whether they have Rollbacks and commands that arrive after an outcome (14.3). */
export interface OrderFeatures {
  readonly locks: "write" | "read" | "both";
  readonly lateCommands?: boolean;
}

export function listCommandOrders({ locks, lateCommands = false }: OrderFeatures): ShardRun[] {
  const contests = [
    ...(locks === "read" ? [] : writeContests),
    ...(locks === "write" ? [] : readLockContests),
  ];
  const key = vary("accounts/A");
  return contests
    .flatMap((contest) => listOrders(contest, key, lateCommands).map((order) => ({ contest, order })))
    .sort((a, b) => a.order.length - b.order.length)
    .map(({ contest, order }) => ({
      description: `the key gets ${order.map(describeStep).join(", then ")}`,
      run(script) {
        const firstTs = contest.toTimestamp(0);
        // Only an initial row, which is loaded at 0, commits at its own start.
        if (contest.hasRow) script.write(firstTs, firstTs === 0 ? 0 : contest.toTimestamp(0.5));
        for (const command of order) script.send(command);
        probeState(script, contest, lateCommands);
      },
    }));
}

function describeStep(command: Command): string {
  const kind = command.type === "Prewrite" && !command.row ? "read-lock Prewrite" : command.type;
  return `a ${kind} from transaction ${command.startTs}`;
}

function createPrewrites({ writes, priority, toTimestamp }: Contest, key: Key): Prewrite[] {
  return writes.map((isWrite, i) => ({
    type: "Prewrite",
    key,
    startTs: toTimestamp(2 + 2 * i),
    priorityTs: toTimestamp(i === 0 ? 2 : priority),
    primary: (i === 0) === isWrite ? key : vary("accounts/B"),
    row: isWrite ? { owner: vary(`t${i + 1}`) } : null,
  }));
}

/** Returns an order for every command in every state, where a state is the first reply of each kind to each transaction. */
function listOrders(contest: Contest, key: Key, lateCommands: boolean): Command[][] {
  const prewrites = createPrewrites(contest, key);
  const orders: Command[][] = contest.commitsEarly ? [prewrites.slice(0, 1)] : [[]];
  const states = new Set<string>();
  for (const order of orders) {
    const store = new ModelStore();
    const replies = new Set(order.map((command) => `${command.startTs} ${store.apply(command).type}`));
    const state = [...replies].filter((reply) => !/Locked|WriteConflict/.test(reply)).join();
    if (states.has(state)) continue;
    states.add(state);
    const { lock, endings } = store.at(key);
    for (const [i, prewrite] of prewrites.entries()) {
      const { startTs } = prewrite;
      if (endings.has(startTs) && !lateCommands) continue;
      orders.push([...order, prewrite]);
      if (lateCommands) orders.push([...order, { type: "Rollback", key, startTs }]);
      if (!replies.has(`${startTs} Prewritten`)) continue;
      const earlier = order.find((command) => command.type === "Commit" && command.startTs === startTs);
      const isEarly = contest.commitsEarly && i === 0 && lock?.startTs === startTs;
      const commitTs = contest.toTimestamp(isEarly ? 3 : 6 + endings.size);
      orders.push([...order, earlier ?? { type: "Commit", key, startTs, commitTs }]);
    }
  }
  return orders.filter((order) => order.length > 0);
}

/** Checks the lock, the versions and the outcomes, in an order in which no probe repairs what a later one examines. */
function probeState(script: ShardDriver, contest: Contest, lateCommands: boolean): void {
  const { key } = script;
  const { toTimestamp } = contest;
  const history = script.contract.store.at(key);
  const read = (...positions: number[]) => {
    for (const position of positions) script.probe({ type: "Get", key, startTs: toTimestamp(position) });
  };
  const prewrites = createPrewrites(contest, key);
  read(9, 6, 5, 3, 1);
  if (history.lock) {
    const startTs = toTimestamp(9);
    script.probe({ type: "Prewrite", key, startTs, priorityTs: startTs, primary: key, row: { owner: "t3" } });
    const holder = { key, startTs: history.lock.startTs };
    // A read lock or a Rollback leaves no version that would refuse a late Prewrite in place of its outcome.
    if (lateCommands && history.endings.size > Number(contest.hasRow))
      script.probe({ type: "Rollback", ...holder });
    else script.probe({ type: "Commit", ...holder, commitTs: toTimestamp(10) });
  }
  for (const prewrite of prewrites) {
    const hasEnded = history.endings.has(prewrite.startTs);
    if (hasEnded === lateCommands) script.probe(prewrite);
    if (hasEnded && lateCommands) script.probe({ type: "Rollback", key, startTs: prewrite.startTs });
  }
  if (lateCommands && contest.hasRow) script.probe({ type: "Rollback", key, startTs: toTimestamp(0) });
  read(11, 5);
}
