import { type InjectedFault, isSkip } from "./decisions.ts";
import type { RunResult } from "./run.ts";

/** An operation that a client began, by its number. */
export interface IssuedOperation {
  readonly process: string;
  readonly index: number;
}

/** In the remaining time, a client hardly gets further than this beyond its last operation. */
const ahead = 40;

export function askedIn({ issued: asked }: RunResult): IssuedOperation[] {
  return [...asked].flatMap(([process, indices]) => [...indices].map((index) => ({ process, index })));
}

/** Leaves out the chunk, and all operations that the run didn't have, so that no new ones take its place. */
export function skipsWithout(result: RunResult, chunk: readonly IssuedOperation[]): InjectedFault[] {
  const asked = askedIn(result);
  const kept = new Set(asked.map(nameOf));
  for (const it of chunk) kept.delete(nameOf(it));
  const last = new Map<string, number>();
  const skipped = (result.injectedFaults ?? []).filter(isSkip);
  const before = skipped.map(({ entity, count }) => ({ process: entity, index: count }));
  for (const { process, index } of [...asked, ...before]) {
    last.set(process, Math.max(index, last.get(process) ?? 0));
  }
  return [...last].flatMap(([process, end]) =>
    Array.from({ length: end + 1 + ahead }, (_, index) => ({ process, index }))
      .filter((it) => !kept.has(nameOf(it)))
      .map(({ index }) => ({ kind: "skip", entity: process, count: index, value: 1 })),
  );
}

function nameOf({ process, index }: IssuedOperation): string {
  return `${process} ${index}`;
}

/**
 * A fault is tied to the number of a message or a handler, and with fewer operations there are fewer of both. So a fault of the 9th message may
 * now belong to the 8th. This gives the faults as they are, and then with the numbers that they may have now.
 */
export function aimedAnew(
  faults: readonly InjectedFault[],
  chunk: readonly IssuedOperation[],
): InjectedFault[][] {
  const [first] = chunk;
  if (!first || chunk.some(({ process }) => process !== first.process)) return [[...faults]];
  const { process } = first;
  const isOfLink = ({ entity }: InjectedFault) =>
    entity.startsWith(`${process}>`) || entity.endsWith(`>${process}`);
  const isCrash = ({ kind }: InjectedFault) => kind === "crash";
  const moved = (isMoved: (it: InjectedFault) => boolean) =>
    faults.map((it) => (isMoved(it) ? { ...it, count: it.count - chunk.length } : it));
  return [[...faults], moved((it) => isOfLink(it) || isCrash(it)), moved(isOfLink), moved(isCrash)].filter(
    (list) => list.every(({ count }) => count >= 0),
  );
}
