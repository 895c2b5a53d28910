import { setTimeout as pause } from "node:timers/promises";
import { type KvInput, kv, linearizable, type Verdict } from "#lib/check";
import { History, type LogRow } from "#lib/history";
import { LoadGenerator, type OperationRecord, type StoreConnection } from "../workload/generator.ts";
import { createKvWorkload } from "../workload/redis-client.ts";

/** A store whose processes can be killed and started again. */
export interface StoreUnderTest {
  readonly title: string;
  readonly ids: readonly string[];
  open(): Promise<void>;
  connect(): StoreConnection;
  /** The node that leads, if there is one now. */
  leader(): Promise<string | undefined>;
  kill(id: string): Promise<void>;
  start(id: string): void;
  close(): Promise<void>;
}

/** What became of a store when its nodes were killed. */
export interface FailoverTrial {
  readonly title: string;
  readonly clientCount: number;
  /** Answers a second while nothing was wrong. */
  readonly perSecond: number;
  readonly killed: string;
  /** From the SIGKILL of the leader until another node led, and until a write was done that began after it. */
  readonly electionTimeMs: number;
  readonly failoverMs: number;
  /** The same for a write, when all nodes were killed at once and started again. */
  readonly fullRestartMs: number;
  readonly completedCount: number;
  /** On the answers until the leader was killed, on those until all were killed, and on all. */
  readonly verdicts: readonly [Verdict, Verdict, Verdict];
  readonly operations: readonly OperationRecord[];
}

const clientCount = 5;
const steadyStateMs = 3_000;
const pollMs = 10;
/** What has not come by then never will. */
const timeoutMs = 60_000;

/** Lets clients use a store, kills its leader and then all of its nodes, and judges all answers. */
export async function runFailoverTrial(store: StoreUnderTest): Promise<FailoverTrial> {
  const { title, ids } = store;
  await store.open();
  const load = new LoadGenerator(createKvWorkload(() => store.connect()));
  try {
    await waitUntil(`${title} has a leader`, () => store.leader());
    load.setClientCount(clientCount);
    await waitForWrite(load, performance.now(), title);
    const [before, startedMs] = [load.completedCount, performance.now()];
    await pause(steadyStateMs);
    const perSecond = ((load.completedCount - before) * 1_000) / (performance.now() - startedMs);

    const killed = await waitUntil(`${title} has a leader`, () => store.leader());
    const killedMs = performance.now();
    await store.kill(killed);
    const firstWrite = waitForWrite(load, killedMs, title);
    await waitUntil(`${title} has another leader`, async () => {
      const leader = await store.leader();
      return leader === killed ? undefined : leader;
    });
    const electionTimeMs = performance.now() - killedMs;
    const failoverMs = (await firstWrite) - killedMs;

    await Promise.all(ids.map((id) => store.kill(id)));
    const allKilledMs = performance.now();
    for (const id of ids) store.start(id);
    const fullRestartMs = (await waitForWrite(load, allKilledMs, title)) - allKilledMs;
    await pause(steadyStateMs / 3);
    await load.stop();
    const { completedCount, operations } = load;
    const verdicts = [
      checkLinearizable(operations, killedMs),
      checkLinearizable(operations, allKilledMs),
      checkLinearizable(operations),
    ] as const;
    const times = { electionTimeMs, failoverMs, fullRestartMs };
    return { title, clientCount, perSecond, killed, ...times, completedCount, verdicts, operations };
  } finally {
    await Promise.all([load.stop(), store.close()]);
  }
}

/** When the first write was done that began after this time. */
async function waitForWrite(load: LoadGenerator, sinceMs: number, title: string): Promise<number> {
  const isWrite = ({ input, from, to }: OperationRecord) =>
    from > sinceMs && to !== undefined && (input as KvInput).type !== "get";
  const row = await waitUntil(`${title} carries out a write`, async () => load.operations.find(isWrite));
  return row.to!;
}

async function waitUntil<T>(description: string, probe: () => Promise<T | undefined>): Promise<T> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const found = await probe();
    if (found !== undefined) return found;
    if (performance.now() > endMs)
      throw new TrialTimeoutError(`After ${timeoutMs / 1_000} s it hasn't come to this: ${description}.`);
    await pause(pollMs);
  }
}

/** Something that should have come never did. */
export class TrialTimeoutError extends Error {
  override readonly name = "TrialTimeoutError";
}

/** The verdict on what clients had seen at a time. What was open then may have happened, or not. */
function checkLinearizable(
  operations: readonly OperationRecord[],
  endMs = Number.POSITIVE_INFINITY,
): Verdict {
  const log = operations
    .filter(({ from }) => from < endMs)
    .map(({ client, input, from, to = null, answer }): LogRow<KvInput, never> => {
      const isPending = to === null || to > endMs;
      return [
        client,
        input as KvInput,
        from,
        isPending ? null : to,
        ...(isPending ? [] : [answer as never]),
      ] as never;
    });
  return linearizable(History.of(log).operations, kv);
}
