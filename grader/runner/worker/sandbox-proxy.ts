/*
 * The work in sandboxes: the fork keeps the suites, the network, the clock and the score, and the work is somewhere else. What stands here
 * for a function, a class or an object of the work has the same shape, so that no suite knows the difference.
 */

import { readFileSync } from "node:fs";
import { addSteps, countIteration, maxSteps, todo } from "#lib/exercise";
import {
  type Context,
  type Disk,
  type DiskWrite,
  getCurrentRun,
  privateFields,
  reportMisuse,
} from "#lib/sim";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import { addOmittedLines, submissionConsole } from "./console.ts";
import { type SandboxCommand, SandboxPool, type SandboxProcess } from "./sandbox-pool.ts";
import {
  type Birth,
  decodeValue,
  encodeValue,
  type Given,
  isCallable,
  type Kept,
  own,
  plain,
  type Reply,
} from "./sandbox-protocol.ts";
import { getSettings } from "./settings.ts";
import type { LoadedSubmission, SubmissionExports } from "./submission-exports.ts";

type AnyContext = Context<unknown, unknown>;

let sandboxes: SandboxPool | undefined;
let current = "";

/** The work, with each life of each node in a process of its own. */
export async function createSandboxProxy(
  work: CompiledSubmission,
  protocol: string,
  launch: SandboxCommand,
): Promise<LoadedSubmission> {
  const load = JSON.stringify({
    ask: "load",
    work,
    protocol: readFileSync(protocol, "utf8"),
    // No other setting: a seed would tell what the network will do.
    unloadableFiles: getSettings().unloadableFiles ?? {},
  });
  // What a process has learned of one submission must not help another.
  if (load !== current) sandboxes?.close();
  if (load !== current || !sandboxes) sandboxes = new SandboxPool(launch, load);
  current = load;
  const { value, printed, morePrinted } = sandboxes.first(work.files.map(({ file }) => file));
  const exports: SubmissionExports = {};
  for (const name of Object.keys(work.exports)) exports[name] = standIn(name, sandboxes);
  return {
    loadErrors: new Set(Array.isArray(value) ? value.map(plain) : []),
    hasPath: (path) => work.files.some((file) => file.path === path),
    instantiate: async () => {
      // At home, each copy of the modules prints anew what they print as they load.
      finish({ ...(printed && { printed }), ...(morePrinted !== undefined && { morePrinted }) });
      return exports;
    },
  };
}

/** Called, it is a function of the work; after `new`, a node. */
function standIn(name: string, all: SandboxPool): unknown {
  function given(...values: unknown[]): unknown {
    return new.target ? new ApartNode(all, name, values) : called(all.forCall(name), name, values);
  }
  Object.defineProperty(given, "name", { value: name });
  given.prototype = Object.create(ApartNode.prototype, { constructor: { value: given } });
  return given;
}

function called(life: SandboxProcess, name: string, values: readonly unknown[], on?: number): unknown {
  const reply = life.ask({ ask: "call", name, given: values.map(give), ...(on !== undefined && { on }) });
  finish(reply);
  for (const [place, now] of reply.changed ?? []) {
    // "__proto__" would be the place of what all lists of the grader inherit.
    if (Number.isInteger(place))
      restore(
        values[place],
        decodeValue(now, () => undefined),
      );
  }
  return decodeValue(reply.value, (kept) => {
    sandboxes?.makes(name);
    return held(life, kept);
  });
}

function give(value: unknown): Given {
  const isFrozen = typeof value === "object" && value !== null && Object.isFrozen(value);
  return isFrozen ? [encodeValue(value), 1] : [encodeValue(value)];
}

/** A function that changes its arguments must be found out, so what it did there is done here. */
function restore(mine: unknown, now: unknown): void {
  if (typeof mine !== "object" || mine === null || typeof now !== "object" || now === null) return;
  if (Array.isArray(mine) && Array.isArray(now)) mine.splice(0, mine.length, ...now);
  else {
    for (const name of Object.keys(mine)) delete (mine as { [name: string]: unknown })[name];
    for (const [name, value] of Object.entries(now)) own(mine, name, value);
  }
}

/** An object with methods, such as a ring. */
function held(life: SandboxProcess, { id, methods }: Kept): object {
  const object: { [name: string]: unknown } = {};
  for (const name of methods.filter(isCallable)) {
    const method = (...values: unknown[]) => called(life, name, values, id);
    Object.defineProperty(object, name, { value: method, enumerable: true });
  }
  life.holds(object, id);
  return object;
}

/** One life of a node, or another object of a class of the work. */
class ApartNode {
  readonly #life: SandboxProcess;
  readonly #id: number;
  #isBorn = false;
  /** Random numbers that it may use next. It gets them with each event, because to ask for one takes as long as an event. */
  #draws: number[] = [];
  #hasDrawn = false;
  #firstDraw: number | undefined;
  /** Whether its random numbers begin anew with each event, as they do in an exploration. Known from the second event on. */
  #drawsAnew: boolean | undefined;

  constructor(all: SandboxPool, name: string, values: readonly unknown[]) {
    this.#life = all.forNode(getCurrentRun());
    this.#id = this.#life.nextId();
    const reply = this.#life.ask({ ask: "make", name, id: this.#id, given: values.map(give) });
    this.#life.holds(this, this.#id);
    finish(reply);
    // Those of a node are below.
    const others = (reply.value as string[]).filter((method) => isCallable(method) && !(method in this));
    for (const method of others) {
      const value = (...given: unknown[]) => called(this.#life, method, given, this.#id);
      Object.defineProperty(this, method, { value });
    }
  }

  onStart(ctx: AnyContext): unknown {
    return this.#happens(ctx, "start");
  }

  onMessage(ctx: AnyContext, from: string, message: unknown): unknown {
    return this.#happens(ctx, "message", message, from);
  }

  onTimer(ctx: AnyContext, timer: unknown): unknown {
    return this.#happens(ctx, "timer", timer);
  }

  /** For pictures and the explorer. No verdict rests on it. */
  [privateFields](): unknown {
    return this.#life.ask({ ask: "state", id: this.#id }).value;
  }

  /** The random numbers for the next event, or undefined if the node has them already. */
  #draw({ random }: AnyContext): readonly number[] | undefined {
    if (this.#drawsAnew === false && !this.#hasDrawn) return undefined;
    if (this.#firstDraw !== undefined && this.#drawsAnew !== false) {
      const next = random.next();
      this.#drawsAnew ??= next === this.#firstDraw;
      if (this.#drawsAnew) this.#draws = [];
      this.#draws.push(next);
    }
    while (this.#draws.length < mostDrawn) this.#draws.push(random.next());
    this.#firstDraw ??= this.#draws[0];
    return this.#draws;
  }

  #happens(ctx: AnyContext, kind: "start" | "message" | "timer", value?: unknown, from?: string): unknown {
    const { now } = ctx;
    const reply = this.#life.ask(
      {
        ask: "event",
        id: this.#id,
        kind,
        now,
        error: ctx.clock().latest - now,
        from,
        value,
        draws: this.#draw(ctx),
        // A suite that counts puts a method of its own before the disk's.
        isMetered: Object.hasOwn(ctx.disk, "get") || undefined,
        born: this.#isBorn ? undefined : birthOf(ctx),
      },
      () => ctx.random.next(),
    );
    this.#hasDrawn = Boolean(reply.drawn);
    if (reply.drawn) {
      this.#draws.splice(0, Number(reply.drawn));
      mostDrawn = Math.max(mostDrawn, Math.min(Number(reply.drawn), 10));
    }
    if (!this.#isBorn) this.#life.isNow(ctx.self);
    this.#isBorn = true;
    const read = [...(reply.read ?? [])];
    readAgain(ctx, read);
    for (const effect of reply.effects ?? []) {
      make(ctx, effect, this.#life);
      if (effect.effect === "write") readAgain(ctx, read);
    }
    finish(reply);
    return reply.isPromise ? Promise.resolve() : undefined;
  }
}

/** So many random numbers has a node used in one event; 10, if there were more. */
let mostDrawn = 1;

function birthOf(ctx: AnyContext): Birth {
  const { self } = ctx;
  // A suite may count what the node reads, and this is no read of the node's.
  const { uncounted: disk = ctx.disk } = ctx.disk as Disk & { readonly uncounted?: Disk };
  const { first, end } = disk.log;
  return {
    self,
    cells: disk.keys().map((cell) => [cell, disk.get(cell)] as const),
    first,
    entries: Array.from({ length: end - first }, (_, i) => disk.log.get(first + i)),
  };
}

/** Asks the node's own context for what the sandbox says that the node did: there each value is checked and copied, as it always is. */
function make(ctx: AnyContext, effect: { readonly [field: string]: unknown }, life: SandboxProcess): void {
  switch (effect.effect) {
    case "send":
      try {
        return ctx.send(String(effect.to), effect.message);
      } catch (error) {
        (error as Error).stack = plain(life.ask({ ask: "place", to: String(effect.to) }).value);
        throw error;
      }
    case "setTimer":
      return ctx.setTimer(effect.timer, Number(effect.delayMs));
    case "cancelTimer":
      return ctx.cancelTimer(effect.timer);
    case "log":
      return ctx.log(String(effect.text));
    case "sync":
      return ctx.disk.sync();
    default:
      write(ctx, effect.change as DiskWrite);
  }
}

/** Reads what the node has read before its next write, so that the suite can count it. */
function readAgain({ disk }: AnyContext, read: (string | null)[]): void {
  for (let cell = read.shift(); typeof cell === "string"; cell = read.shift()) disk.get(cell);
}

function write({ disk }: AnyContext, change: DiskWrite): void {
  switch (change?.write) {
    case "set":
      return disk.set(change.records);
    case "delete":
      return disk.set({
        ...change.set,
        ...Object.fromEntries(change.records.map((cell) => [cell, undefined])),
      });
    case "append":
      return disk.log.append(change.entry);
    case "truncate":
      return disk.log.truncate(change.index);
    case "dropHead":
      return disk.log.dropHead(change.index);
  }
}

/** What else a call did there is noted here, and what it threw is thrown. */
function finish({ thrown, todos, stopped, rounds, printed, morePrinted }: Reply): void {
  if (Number(rounds) > 0) addSteps(Math.min(Number(rounds), maxSteps));
  for (const line of printed ?? []) submissionConsole.log("%s", plain(line));
  if (morePrinted) addOmittedLines(Number(morePrinted));
  for (const part of todos ?? []) noted(() => todo(plain(part)));
  if (stopped !== undefined) noted(() => countIteration(plain(stopped), Number.POSITIVE_INFINITY));
  if (!thrown) return;
  const { name, message, stack, kind } = thrown;
  if (name === "") throw plain(message);
  const error = kind === "misuse" ? reportMisuse(plain(message)) : new Error(plain(message));
  throw Object.assign(error, { stack: plain(stack) }, kind !== "misuse" && { name: plain(name) });
}

function noted(note: () => void): void {
  try {
    note();
  } catch {
    // It is noted all the same.
  }
}
