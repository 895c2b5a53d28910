import { RunawayLoop } from "#lib/exercise";
import type { TestOutcome } from "./journal.ts";
import { toSubmissionLocation } from "./module-loader.ts";

/** An error as vitest hands it on: plain data with the fields that it had. */
export interface SerializedError {
  readonly name?: string | undefined;
  readonly message?: string | undefined;
  readonly stack?: string | undefined;
  readonly invariant?: unknown;
  readonly replay?: unknown;
  readonly error?: unknown;
  readonly cause?: unknown;
}

const ourOwn = new Set(["NotLoaded", "MisuseError", "RunawayLoop"]);

/** What a learner is told about an error: one sentence, and where to look. Never a stack. */
export function explainError(thrown: SerializedError): TestOutcome {
  const name = thrown.name ?? "Error";
  const message = (thrown.message ?? String(thrown)).trim();
  const behind = name === "AssertionFailure" ? behindRun(message) : { name, message };
  // The frame on top of a stack that overflowed is where the function begins; the one below is the call.
  const where = findErrorLocation(thrown, isOverflow(behind) ? 1 : 0);
  const failed = (sentence: string): TestOutcome => ({
    status: "failed",
    kind: name,
    message: sentence,
    ...located(sentence, where),
  });

  if (name === "NotImplemented") return { status: "not-started", kind: name, message };
  if (name === "UndecidedError") return { status: "error", kind: name, message };
  const known = behind && knownCause(behind);
  if (name === "AssertionFailure") {
    // What does not load does so in every run: there is no story to tell.
    if (behind?.name === "NotLoaded") return failed(behind.message);
    return {
      ...failed(known ?? message),
      ...(typeof thrown.invariant === "string" ? { invariant: thrown.invariant } : {}),
      ...(typeof thrown.replay === "string" ? { replay: thrown.replay } : {}),
    };
  }
  if (known !== undefined) return failed(known);
  const exit = /process\.exit unexpectedly called/.test(message);
  if (exit) return failed("Your code called process.exit, which also ends the grader: return instead.");
  if (/timed out in/.test(message))
    return failed("The test did not end in time, because it waited for something that never came.");
  if (name === "AssertionError") return failed(message.split("\n")[0] ?? message);
  if (where) return failed(`Your code threw ${name}: ${message}`);
  return failed(
    `The test could not use a value that your code returned (${message}): does every function return what protocol.ts says?`,
  );
}

interface Cause {
  readonly name: string;
  readonly message: string;
}

/** What was thrown in a run, if the sentence that ended the run says so. */
function behindRun(sentence: string): Cause | undefined {
  const [, name, message] = /^on(?:Start|Message|Timer)\b.*? threw (\w+): (.*)$/s.exec(sentence) ?? [];
  if (name !== undefined && message !== undefined) return { name, message };
  const [, place] = /^A loop at (.+) had to be stopped, on \S+$/.exec(sentence) ?? [];
  return place === undefined ? undefined : new RunawayLoop(place);
}

/** Causes that have one sentence of their own wherever they are met: in a rule, in a run, as a file is loaded. */
function knownCause(cause: Cause): string | undefined {
  if (ourOwn.has(cause.name)) return cause.message;
  if (isOverflow(cause))
    return "A function calls itself without end: which call should be the last one, and does your code ever reach it?";
  if (cause.name === "TypeError" && frozen.test(cause.message)) {
    const copy = /array|length|^\d|property '?\d+\b/i.test(cause.message)
      ? "[...items]"
      : "{ ...message, … }";
    return `Messages and values from the disk are frozen, so change a copy: ${copy}.`;
  }
  return undefined;
}

/** What Node and Chromium say about changing a frozen object or array, and below it what Firefox says. */
const frozen = new RegExp(
  [
    "^Cannot (assign to read only property .+ of object '(#<Object>|\\[object Array\\])'|delete property .+ of (#<Object>|\\[object Array\\])|add property .+, object is not extensible|add/remove sealed array elements)$",
    '^("\\w+"|\\d+) is read-only$|^property .+ is non-configurable and can\'t be deleted$',
    "^can't define (array index property past the end of an array with non-writable length|property .+: Object is not extensible)$",
  ].join("|"),
);

function isOverflow(cause: Cause | undefined): boolean {
  return /^Maximum call stack|^too much recursion/.test(cause?.message ?? "");
}

function located(sentence: string, where: string | undefined): { where?: string } {
  return where === undefined || sentence.includes(where) ? {} : { where };
}

/** The first place in the learner's files that an error, or the error behind it, went through. */
export function findErrorLocation(error: unknown, skipped = 0): string | undefined {
  for (let thrown = error as SerializedError | undefined, depth = 0; thrown && depth < 5; depth++) {
    const places = placesIn(thrown.stack);
    const found = places[skipped] ?? places[0];
    if (found) return found;
    thrown = (thrown.error ?? thrown.cause) as SerializedError | undefined;
  }
  return undefined;
}

/** Node and Chromium write "at f (path:1:2)", and Firefox "f@path:1:2". */
function placesIn(stack: string | undefined): string[] {
  return (stack ?? "").split("\n").flatMap((line) => {
    const frame = /(?:\(|at |async |@)((?:file:\/\/)?[^()]+):(\d+):(\d+)\)?$/.exec(line);
    if (!frame) return [];
    const path = (frame[1] as string).replace(/^async /, "").replace(/^file:\/\//, "");
    return toSubmissionLocation(path, Number(frame[2])) ?? [];
  });
}
