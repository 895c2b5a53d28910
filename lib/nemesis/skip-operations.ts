import { type InjectedFault, isSkip } from "./decisions.ts";
import type { RunResult } from "./run.ts";

/** An operation that a client issued, identified by its index in that client's workload. */
export interface IssuedOperation {
  readonly process: string;
  readonly index: number;
}

/**
 * The number of extra operations to skip after a client's last one. A client rarely has time for more than
 * this.
 */
const skipMargin = 40;

/** Returns all operations that the clients issued during a run. */
export function listIssuedOperations({ issued }: RunResult): IssuedOperation[] {
  return [...issued].flatMap(([process, indices]) => [...indices].map((index) => ({ process, index })));
}

/**
 * Returns the skips that remove `chunk` from a run. They also cover the operations that the run never
 * reached, which would otherwise take the place of the removed ones.
 */
export function buildSkips(result: RunResult, chunk: readonly IssuedOperation[]): InjectedFault[] {
  const issued = listIssuedOperations(result);
  const kept = new Set(issued.map(operationKey));
  for (const operation of chunk) kept.delete(operationKey(operation));
  const lastIndexes = new Map<string, number>();
  const skipped = (result.injectedFaults ?? []).filter(isSkip);
  const previouslySkipped = skipped.map(({ entity, count }) => ({ process: entity, index: count }));
  for (const { process, index } of [...issued, ...previouslySkipped]) {
    lastIndexes.set(process, Math.max(index, lastIndexes.get(process) ?? 0));
  }
  return [...lastIndexes].flatMap(([process, end]) =>
    Array.from({ length: end + 1 + skipMargin }, (_, index) => ({ process, index }))
      .filter((operation) => !kept.has(operationKey(operation)))
      .map(({ index }) => ({ kind: "skip", entity: process, count: index, value: 1 })),
  );
}

function operationKey({ process, index }: IssuedOperation): string {
  return `${process} ${index}`;
}

/**
 * Returns candidate fault lists for a run from which `chunk` has been removed. Faults refer to messages and
 * handler calls by number, and removing operations shifts those numbers. The first candidate is the unchanged
 * list, and the others shift the faults on the client's links, the crashes, or both.
 */
export function retargetFaults(
  faults: readonly InjectedFault[],
  chunk: readonly IssuedOperation[],
): InjectedFault[][] {
  const [first] = chunk;
  if (!first || chunk.some(({ process }) => process !== first.process)) return [[...faults]];
  const { process } = first;
  const isOnClientLink = ({ entity }: InjectedFault) =>
    entity.startsWith(`${process}>`) || entity.endsWith(`>${process}`);
  const isCrash = ({ kind }: InjectedFault) => kind === "crash";
  const shift = (shouldShift: (fault: InjectedFault) => boolean) =>
    faults.map((fault) => (shouldShift(fault) ? { ...fault, count: fault.count - chunk.length } : fault));
  return [
    [...faults],
    shift((fault) => isOnClientLink(fault) || isCrash(fault)),
    shift(isOnClientLink),
    shift(isCrash),
  ].filter((list) => list.every(({ count }) => count >= 0));
}
