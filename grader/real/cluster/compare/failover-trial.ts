import { setTimeout as pause } from "node:timers/promises";
import { type KvInput, kv, linearizable, type Verdict } from "#lib/check";
import { History, type LogRow } from "#lib/history";
import { type Connection, Load, type Row } from "../workload/generator.ts";
import { keysWorkload } from "../workload/redis-client.ts";

/** A store whose processes can be killed and started again. */
export interface StoreUnderTest {
  readonly title: string;
  readonly ids: readonly string[];
  open(): Promise<void>;
  newLine(): Connection;
  /** The node that leads, if there is one now. */
  leader(): Promise<string | undefined>;
  kill(id: string): Promise<void>;
  start(id: string): void;
  close(): Promise<void>;
}

/** What became of a store when its nodes were killed. */
export interface Trial {
  readonly title: string;
  readonly clientCount: number;
  /** Answers a second while nothing was wrong. */
  readonly perSecond: number;
  readonly killed: string;
  /** From the SIGKILL of the leader until another node led, and until a write was done that began after it. */
  readonly leaderMs: number;
  readonly writeMs: number;
  /** The same for a write, when all nodes were killed at once and started again. */
  readonly allBackMs: number;
  readonly answeredCount: number;
  /** On the answers until the leader was killed, on those until all were killed, and on all. */
  readonly verdicts: readonly [Verdict, Verdict, Verdict];
  readonly rows: readonly Row[];
}

const clientCount = 5;
const quietMs = 3_000;
const lookMs = 10;
/** What has not come by then never will. */
const patienceMs = 60_000;

/** Lets clients use a store, kills its leader and then all of its nodes, and judges all answers. */
export async function tried(store: StoreUnderTest): Promise<Trial> {
  const { title, ids } = store;
  await store.open();
  const load = new Load(keysWorkload(() => store.newLine()));
  try {
    await until(`${title} has a leader`, () => store.leader());
    load.grow(clientCount);
    await writtenSince(load, performance.now(), title);
    const [before, beganMs] = [load.answeredCount, performance.now()];
    await pause(quietMs);
    const perSecond = ((load.answeredCount - before) * 1_000) / (performance.now() - beganMs);

    const killed = await until(`${title} has a leader`, () => store.leader());
    const killedMs = performance.now();
    await store.kill(killed);
    const written = writtenSince(load, killedMs, title);
    await until(`${title} has another leader`, async () => {
      const leader = await store.leader();
      return leader === killed ? undefined : leader;
    });
    const leaderMs = performance.now() - killedMs;
    const writeMs = (await written) - killedMs;

    await Promise.all(ids.map((id) => store.kill(id)));
    const allKilledMs = performance.now();
    for (const id of ids) store.start(id);
    const allBackMs = (await writtenSince(load, allKilledMs, title)) - allKilledMs;
    await pause(quietMs / 3);
    await load.end();
    const { answeredCount, rows } = load;
    const verdicts = [judged(rows, killedMs), judged(rows, allKilledMs), judged(rows)] as const;
    const times = { leaderMs, writeMs, allBackMs };
    return { title, clientCount, perSecond, killed, ...times, answeredCount, verdicts, rows };
  } finally {
    await Promise.all([load.end(), store.close()]);
  }
}

/** When the first write was done that began after this time. */
async function writtenSince(load: Load, sinceMs: number, title: string): Promise<number> {
  const isWrite = ({ input, from, to }: Row) =>
    from > sinceMs && to !== undefined && (input as KvInput).type !== "get";
  const row = await until(`${title} carries out a write`, async () => load.rows.find(isWrite));
  return row.to!;
}

async function until<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
  const endMs = performance.now() + patienceMs;
  for (;;) {
    const found = await look();
    if (found !== undefined) return found;
    if (performance.now() > endMs)
      throw new Late(`After ${patienceMs / 1_000} s it hasn't come to this: ${what}.`);
    await pause(lookMs);
  }
}

/** Something that should have come never did. */
export class Late extends Error {
  override readonly name = "Late";
}

/** The verdict on what clients had seen at a time. What was open then may have happened, or not. */
function judged(rows: readonly Row[], endMs = Number.POSITIVE_INFINITY): Verdict {
  const log = rows
    .filter(({ from }) => from < endMs)
    .map(({ client, input, from, to = null, answer }): LogRow<KvInput, never> => {
      const isOpen = to === null || to > endMs;
      return [
        client,
        input as KvInput,
        from,
        isOpen ? null : to,
        ...(isOpen ? [] : [answer as never]),
      ] as never;
    });
  return linearizable(History.of(log).operations, kv);
}
