/*
 * The program in a sandbox: it brings the work to life and does what the fork asks for, one thing at a time. Nothing that it says is
 * believed: see ../fork/apart.ts.
 */

import * as check from "#lib/check";
import * as exercise from "#lib/exercise";
import * as explore from "#lib/explore";
import * as history from "#lib/history";
import * as log from "#lib/log";
import * as nemesis from "#lib/nemesis";
import * as query from "#lib/query";
import * as random from "#lib/random";
import * as sim from "#lib/sim";
import * as sql from "#lib/sql";
import * as trace from "#lib/trace";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import { countOmittedLines, resetOutput, setOutputListener } from "../worker/console.ts";
import { evaluate } from "../worker/evaluate.ts";
import { getLoadErrors, loadSubmission, setLoadingListener } from "../worker/module-loader.ts";
import {
  type Birth,
  decodeValue,
  encodeValue,
  type Kept,
  methodsOf,
  type Reply,
  type Request,
  type Given as Values,
  Wire,
} from "../worker/sandbox-protocol.ts";
import { setSettings } from "../worker/settings.ts";
import { harden, removeNodeGlobals } from "./harden.ts";

const lib = { check, exercise, explore, history, log, nemesis, query, random, sim, sql, trace };
const libraries = Object.fromEntries(
  Object.entries(lib).map(([name, library]) => [`#lib/${name}`, { ...library }]),
);

const wire = new Wire(0, 1, Number.POSITIVE_INFINITY);
const { argv, exit } = process;
const { parse, stringify } = JSON;

type Callable = (...values: unknown[]) => unknown;
type Actor = ReturnType<typeof sim.createActor>;
type Fault = Extract<sim.HandlerResult, { failure: unknown }>["failure"];
type Reported = { -readonly [field in keyof Reply]: Reply[field] };

let work: { readonly [name: string]: unknown } = {};
/** Objects with methods that the fork holds on to, and nodes. */
const kept = new Map<number, object>();
const actors = new Map<number, Actor>();
let keptCount = 0;
let printed: string[] = [];
/** Where a node first sent something to each other node. An error makes the text of its stack only if it is asked for that. */
const places = new Map<string, Error>();

/** Asks the fork, which waits for an answer, something in between. */
function ask(question: object): unknown {
  if (!wire.send(stringify(question))) exit(0);
  const answer = wire.receive();
  return answer === undefined ? exit(0) : parse(answer);
}

const drawsOf = new Map<number, readonly number[]>();
let draws: readonly number[] = [];
let drawn = 0;

/** Random numbers come from the fork one by one: their source would tell what the network will do. */
class Given extends random.Stream {
  override next(): number {
    return draws[drawn++] ?? (ask({ question: "random" }) as number);
  }
}

function keep(object: object): Kept {
  // The fork numbers those that it makes upwards.
  kept.set(--keptCount, object);
  return { id: keptCount, methods: methodsOf(object) };
}

async function load(request: Extract<Request, { ask: "load" }>): Promise<unknown> {
  const compiled = request.work as CompiledSubmission;
  setSettings({ seed: 0, runs: 0, unloadableFiles: request.unloadableFiles });
  const protocol = {};
  const given = (id: string) => libraries[id];
  (evaluate(`(function (exports, require) { ${request.protocol}\n})`, "protocol.ts") as Callable)(
    protocol,
    given,
  );
  const modules: { [id: string]: unknown } = { ...libraries, [`#protocol/${compiled.slug}`]: protocol };
  setLoadingListener((file) => file !== undefined && ask({ question: "loading", file }));
  work = await loadSubmission(
    compiled,
    Object.fromEntries(compiled.libraries.map((id) => [id, modules[id]])),
  );
  return getLoadErrors(compiled.slug);
}

function valuesOf(given: readonly Values[]): unknown[] {
  return given.map(([value, isFrozen]) => {
    const found = decodeValue(value, () => undefined);
    return isFrozen ? frozen(found) : found;
  });
}

function frozen(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  for (const item of Array.isArray(value) ? value : Object.values(value)) frozen(item);
  return Object.freeze(value);
}

function call({ name, on, given }: Extract<Request, { ask: "call" }>, reply: Reported): void {
  const values = valuesOf(given);
  const holder = on === undefined ? work : (kept.get(on) as { [name: string]: unknown });
  reply.value = encodeValue(
    Reflect.apply(holder[name] as Callable, on === undefined ? undefined : holder, values),
    keep,
  );
  const changed = given.flatMap(([before, isFrozen], place) => {
    if (isFrozen || typeof before !== "object" || before === null) return [];
    const now = encodeValue(values[place]);
    return stringify(now) === stringify(before) ? [] : [[place, now] as const];
  });
  if (changed.length > 0) reply.changed = changed;
}

/** Gives back the names of its methods. */
function make({ name, id, given }: Extract<Request, { ask: "make" }>): string[] {
  const made = Reflect.construct(work[name] as Callable, valuesOf(given)) as object;
  kept.set(id, made);
  return methodsOf(made);
}

/** What the node has read in this event, if the suite counts that. */
let read: (string | null)[] | undefined;

class Cells extends Map<string, sim.Json> {
  override get(cell: string): sim.Json | undefined {
    read?.push(cell);
    return super.get(cell);
  }
}

class Image extends sim.DiskImage {
  override readonly records = new Cells();

  override apply(change: sim.DiskWrite): void {
    read?.push(null);
    super.apply(change);
  }
}

function born(id: number, { self, cells, first, entries }: Birth): Actor {
  const image = new Image();
  for (const [cell, value] of cells) image.records.set(cell, frozen(value) as sim.Json);
  image.first = first;
  image.entries = entries.map((entry) => frozen(entry) as sim.Json);
  const known = new Set<string>();
  // Only the fork knows which nodes there are. If there is no such node, it wants to tell where the message was sent.
  const knows = (to: string) => {
    if (!known.has(to)) {
      known.add(to);
      places.set(String(to), new Error());
    }
    return true;
  };
  const actor = sim.createActor(self, 0, () => kept.get(id) as sim.AnyNode);
  actor.ctx = new sim.RecordingContext(self, new Given(0), image, knows);
  actors.set(id, actor);
  return actor;
}

function happen(request: Extract<Request, { ask: "event" }>, reply: Reported): void {
  const { id, kind, now, error, from, value } = request;
  const actor = request.born ? born(id, request.born) : (actors.get(id) as Actor);
  const pending: sim.PendingEvent = {
    kind,
    node: actor.id,
    inApp: false,
    from,
    message: kind === "message" ? frozen(value) : undefined,
    timer: kind === "timer" ? frozen(value) : undefined,
  };
  if (request.draws) drawsOf.set(id, request.draws);
  draws = drawsOf.get(id) ?? [];
  drawn = 0;
  read = request.isMetered && [];
  const handled = sim.runHandler(actor, pending, now, error);
  if (read?.some((cell) => cell !== null)) reply.read = read;
  read = undefined;
  if (drawn > 0) reply.drawn = drawn;
  if ("effects" in handled) reply.effects = handled.effects.map(bare);
  else fail(handled.failure, reply);
}

/** An effect without what the fork works out again anyway, because each field takes its time to cross. */
function bare(made: sim.Effect): NonNullable<Reply["effects"]>[number] {
  const { effect } = made;
  switch (effect) {
    case "send":
      return { effect, to: made.to, message: made.message };
    case "setTimer":
      return { effect, timer: made.timer, delayMs: made.delayMs };
    case "write":
      return { effect, change: made.change };
    default:
      return made;
  }
}

function fail(fault: Fault, reply: Reported): void {
  if (fault.error !== undefined) reply.thrown = thrown(fault.error, fault);
  else if (fault.kind === "misuse") reply.isPromise = true;
  // The simulator has asked already whether a loop was stopped, and won't be told again.
  const [, where] = /\bloop at (.+) had to be stopped/.exec(fault.message) ?? [];
  const runaway = fault.error instanceof exercise.RunawayLoop ? fault.error.where : where;
  if (runaway !== undefined) reply.stopped = runaway;
}

function thrown(error: unknown, fault?: Fault): NonNullable<Reply["thrown"]> {
  const kind = fault?.kind === "misuse" ? { kind: "misuse" as const } : {};
  if (!(error instanceof Error)) return { name: "", message: String(error), stack: "", ...kind };
  return { name: String(error.name), message: String(error.message), stack: String(error.stack), ...kind };
}

function state(id: number, reply: Reported): void {
  const { fields } = sim.inspectState(kept.get(id) as object);
  reply.value = fields;
}

/** How many rounds the fork knows of. What the work does between two requests counts with the next one. */
let toldRounds = 0;

async function answer(request: Request): Promise<Reply> {
  const reply: Reported = {};
  for (const id of request.free ?? []) {
    kept.delete(id);
    actors.delete(id);
    drawsOf.delete(id);
  }
  exercise.resetStepBudget();
  try {
    if (request.ask === "event") happen(request, reply);
    else if (request.ask === "call") call(request, reply);
    else if (request.ask === "make") reply.value = make(request);
    else if (request.ask === "state") state(request.id, reply);
    else if (request.ask === "place") reply.value = places.get(request.to)?.stack;
    else reply.value = await load(request);
  } catch (error) {
    reply.thrown = thrown(error);
  }
  const rounds = exercise.getStepCount() - toldRounds;
  toldRounds += rounds;
  if (rounds > 0) reply.rounds = rounds;
  const todos = exercise.getReachedTodos();
  if (todos.length > 0) {
    reply.todos = todos;
    exercise.clearReachedTodos();
  }
  const stopped = exercise.takeRunawayLocation();
  if (stopped !== undefined) reply.stopped = stopped;
  if (printed.length > 0) {
    reply.printed = printed;
    reply.morePrinted = countOmittedLines();
    listen();
  }
  return reply;
}

function listen(): void {
  printed = [];
  resetOutput();
  setOutputListener((line) => printed.push(line));
}

async function serve(): Promise<void> {
  for (let line = wire.receive(); line !== undefined; line = wire.receive()) {
    if (!wire.send(stringify(await answer(parse(line))))) break;
  }
  exit(0);
}

sim.installTraps();
harden();
// The tests leave it open, so that hostile work comes as far as the other walls.
if (argv[2] !== "unlocked") removeNodeGlobals();
listen();
void serve();
