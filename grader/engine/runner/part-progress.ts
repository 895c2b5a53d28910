/* Works out how much of a part is written, and what to write next. The terminal, the book and class feedback share it. */
import { pluralize } from "#lib/text";
import { type PartRubric, sortTodos, type TodoCall } from "../course/rubric.ts";
import type { TestOutcome } from "./worker/journal.ts";

/** A function that still calls `todo`. */
export interface UnwrittenFunction {
  readonly part: string;
  /** Its name, such as "#commit". The class is included only where that is needed to identify it. */
  readonly name: string;
  /** The "path:line" of the call. */
  readonly where: string;
  /** A "stub" is unchanged. In a "partial" function some cases are written, and a "leftover" has code around its `todo`. */
  readonly state: "stub" | "partial" | "leftover";
}

/** How far the learner is with writing a part. */
export interface WritingProgress {
  /** The number of the stubs' functions that no longer call `todo`. It is absent if the learner has added stubs of their own. */
  readonly written?: number;
  /** The functions that do, in the order in which the chapter teaches them. */
  readonly remaining: readonly UnwrittenFunction[];
  /** The one to work on next. It belongs to another part if the tests are waiting for that one. */
  readonly next: UnwrittenFunction;
}

const isSameFunction = (a: TodoCall, b: TodoCall) => a.file === b.file && a.function === b.function;
const shorten = ({ function: name }: TodoCall) => name.slice(name.indexOf(".") + 1);
const locate = ({ path, line }: TodoCall) => `${path}:${line}`;

function keepOnePerFunction(calls: readonly TodoCall[]): TodoCall[] {
  return calls.filter((call) => calls.find((other) => isSameFunction(other, call)) === call);
}

/** Returns a part's calls of `todo`. One in an unused function counts only if the stubs ask for that function. */
function listOwnTodos(rubric: PartRubric, todos: readonly TodoCall[]): TodoCall[] {
  const isAssigned = (call: TodoCall) => rubric.todos?.some((stub) => isSameFunction(stub, call));
  const calls = todos.filter(({ part }) => part === rubric.part);
  const vacant = rubric.todos?.filter((stub) => !calls.some((call) => isSameFunction(stub, call))) ?? [];
  // Renaming a class doesn't write its methods.
  const own = calls.map((call) => {
    const stub = vacant.find((other) => other.file === call.file && shorten(other) === shorten(call));
    return stub && call.isReachable && !isAssigned(call) ? { ...call, function: stub.function } : call;
  });
  return sortTodos(
    rubric,
    own.filter((call) => call.isReachable || isAssigned(call)),
  );
}

/** In a function that several parts share, the code around a `todo` changes with the work on the other parts. */
function isUnchanged(stub: TodoCall, call: TodoCall): boolean {
  return isSameFunction(stub, call) && (stub.isShared || stub.fingerprint === call.fingerprint);
}

/** Returns whether all of a part's functions still do exactly what their stubs do. */
export function behavesLikeStubs(rubric: PartRubric, todos: readonly TodoCall[]): boolean {
  const own = listOwnTodos(rubric, todos);
  return rubric.todos?.every((stub) => own.some((call) => isUnchanged(stub, call))) ?? false;
}

function describeFunction({ todos: stubs = [] }: PartRubric, call: TodoCall): UnwrittenFunction {
  const isAmbiguous =
    shorten(call) === "constructor" ||
    stubs.some((other) => shorten(other) === shorten(call) && other.function !== call.function);
  const stub = stubs.find((other) => isSameFunction(other, call));
  const isEdited = stub !== undefined && !isUnchanged(stub, call);
  const isLeftover = call.hasCodeAfter || (isEdited && call.hasCodeBefore);
  return {
    part: call.part,
    name: isAmbiguous ? call.function : shorten(call),
    where: locate(call),
    state: isLeftover ? "leftover" : isEdited ? "partial" : "stub",
  };
}

/**
 * Compares a submission's calls of `todo` with those of a part's stubs.
 *
 * @param waiting The outcomes of the current step's tests that stopped at a `todo`.
 * @returns Undefined if there is nothing left to write.
 */
export function measureProgress(
  rubric: PartRubric,
  todos: readonly TodoCall[],
  waiting: readonly TestOutcome[],
): WritingProgress | undefined {
  const own = listOwnTodos(rubric, todos);
  const stubs = keepOnePerFunction(rubric.todos ?? []);
  const describe = (call: TodoCall) => describeFunction(rubric, call);
  const isReached = (call: TodoCall) => waiting.some(({ where }) => where === locate(call));
  const isWritten = (stub: TodoCall) => !own.some((call) => isSameFunction(stub, call));
  // A function that the learner has passed over may have no place in their design, so it waits until a test needs it.
  const skipped = stubs.slice(0, stubs.findLastIndex(isWritten) + 1);
  const isDue = (call: TodoCall) => isReached(call) || !skipped.some((stub) => isSameFunction(stub, call));
  const isBlocked = waiting.every(({ todo }) => todo !== rubric.part);
  const next =
    own.find((call) => describe(call).state === "leftover" && isDue(call)) ??
    todos.find((call) => isReached(call) && (isBlocked || call.part < rubric.part)) ??
    own.find((call) => isReached(call) && describe(call).state === "partial") ??
    own.find(isDue) ??
    own[0];
  const remaining = keepOnePerFunction(own).map(describe);
  const written = stubs.filter(isWritten).length;
  return (
    next && {
      ...(written + remaining.length === stubs.length && { written }),
      remaining,
      next: describe(next),
    }
  );
}

/** Formats a phrase such as "1 of 4 functions written", or returns undefined if the part has only one function. */
export function formatWritten({ written, remaining }: WritingProgress): string | undefined {
  if (written === 0 && remaining.length === 1) return undefined;
  if (written === undefined) return `${pluralize(remaining.length, "function")} left to write`;
  return `${written} of ${pluralize(written + remaining.length, "function")} written`;
}

/** Formats the instruction that follows "Next:" in a verdict on `part`, such as "write #commit, at PATH:96." */
export function formatNextFunction(part: string, { name, where, state, ...next }: UnwrittenFunction): string {
  if (state === "leftover") return `once ${name} is complete, delete its leftover todo, at ${where}.`;
  const reason = next.part === part ? "" : ` It belongs to ${next.part}, and the tests of ${part} need it.`;
  return `${state === "partial" ? "finish" : "write"} ${name}, at ${where}.${reason}`;
}

/** Returns a sentence about each leftover `todo`, and one that lists the functions which are still to be written. */
export function formatRemaining({ remaining }: WritingProgress): string[] {
  const unwritten = remaining.flatMap(({ name, state }) => (state === "leftover" ? [] : name));
  return [
    ...remaining
      .filter(({ state }) => state === "leftover")
      .map(
        ({ name, where }) =>
          `${name} has your code, but still calls todo at ${where}. Every test that reaches that line stops there.`,
      ),
    ...(unwritten.length > 0 ? [`Still to write: ${unwritten.join(", ")}.`] : []),
  ];
}
