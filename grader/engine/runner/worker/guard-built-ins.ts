/*
 * A sandbox freezes the built-ins and lib/, and can't generate code. Other hosts share those objects with the grader, whose
 * cost tests must patch them. So there, a change is undone afterward, and fails the file or the test that made it, even if
 * the code has undone it itself.
 */

import { installTraps, MisuseError, RecordingContext } from "#lib/sim";
import { IntrinsicsSnapshot, listHiddenIntrinsics, listIntrinsics } from "./intrinsics-check.ts";
import { hideSimExports } from "./module-loader.ts";
import { deleteRemovedMembers, pinLocale } from "./safe-globals.ts";
import { deleteNewerMethods } from "./standard-methods.ts";
import { watchWrites } from "./write-target.ts";

let snapshot: IntrinsicsSnapshot | undefined;
let isPrepared = false;
let hasGeneratedCode = false;
/** The first write to a watched object since the last check. A call such as `Object.assign` has no one key. */
let write: { readonly key: unknown } | undefined;

/** Makes the grader's own changes to the built-ins, once. */
export function prepareBuiltIns(): void {
  if (isPrepared) return;
  isPrepared = true;
  deleteNewerMethods();
  installTraps();
  deleteRemovedMembers();
  pinLocale();
  for (const prototype of [Function.prototype, Object.getPrototypeOf(function* () {})]) {
    const generate = (target: FunctionConstructor, args: unknown[]) => {
      hasGeneratedCode = true;
      return Reflect.construct(target, args);
    };
    const value = new Proxy(prototype.constructor, {
      apply: (target, _, args) => generate(target, args),
      construct: generate,
    });
    Object.defineProperty(prototype, "constructor", { value });
  }
}

/** Starts watching the built-ins, and the modules of lib/ among a submission's imports. */
export function guardBuiltIns(libraries: { [name: string]: unknown }): void {
  prepareBuiltIns();
  hasGeneratedCode = false;
  const modules = Object.keys(libraries).filter((id) => id.startsWith("#lib/"));
  snapshot = new IntrinsicsSnapshot([
    ...modules.map((id) => hideSimExports(libraries[id] as object)),
    ...[...listIntrinsics(), ...listHiddenIntrinsics(), RecordingContext],
  ]);
  write = undefined;
  watchWrites(snapshot.recorded, (key) => {
    write ??= { key };
  });
}

/** Stops watching, for a process that goes on to other work. */
export function stopGuardingBuiltIns(): void {
  snapshot = undefined;
  watchWrites(undefined, () => {});
}

/**
 * Undoes any changes to the watched objects.
 *
 * @throws MisuseError if there were some, or if code was generated.
 */
export function assertBuiltInsUnchanged(): void {
  if (!snapshot) return;
  const key = snapshot.restore() ?? write?.key;
  const isChanged = key !== undefined || write !== undefined;
  write = undefined;
  const wasGenerated = hasGeneratedCode;
  hasGeneratedCode = false;
  if (wasGenerated)
    throw new MisuseError("Your code generated a function from a string. Write the code directly instead.");
  const property = key === undefined ? "a property" : `the property "${String(key)}"`;
  if (isChanged)
    throw new MisuseError(
      `Your code changed ${property} of a built-in or a library, which all nodes share. ` +
        'Write a function of your own instead. If the cause is a key such as "__proto__" or "constructor", use a Map.',
    );
}
