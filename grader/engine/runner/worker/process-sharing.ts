import type { CompiledSubmission } from "#engine/compiler/submission.ts";

/**
 * The exports of lib that keep nothing from one call to the next, and that never catch an exception without throwing
 * one. Check both before you add a name. An argument can be a fake that keeps whatever is passed to its methods, so even
 * a module constant that is only read must be frozen.
 */
const statelessExports: { readonly [library: string]: readonly string[] } = {
  "#lib/component": ["Component"],
  "#lib/exercise": ["todo"],
  "#lib/query": ["compareCells", "compareRowsBy", "select", "toSql"],
  "#lib/random": ["hashString", "Stream"],
  "#lib/sim": ["app", "canonical", "copyAndFreeze", "MisuseError", "timerKey"],
  "#lib/sql": ["parse"],
};

/**
 * Returns whether the nodes of a submission are isolated from each other in one process, until one catches an exception.
 *
 * They share no mutable object, but they do share a stack limit, a memory limit and a JIT compiler. Code that survives a
 * stack overflow or a failed allocation could measure how much is left, and the bits of a NaN show what V8 has optimized.
 */
export function canShareProcess({ files }: CompiledSubmission): boolean {
  return files.every(
    ({ hasFloatArrays, imports }) =>
      !hasFloatArrays &&
      imports.every(
        ({ from, names }) =>
          !from.startsWith("#lib/") || names.every(([name]) => statelessExports[from]?.includes(name)),
      ),
  );
}
