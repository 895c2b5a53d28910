/*
 * The program that runs inside a sandbox. It loads the submission and serves the worker's requests one at a time. It
 * shares a process with the submission, so the worker doesn't trust its responses; see worker/sandbox-client/sandbox-proxy.ts.
 *
 * Every node and other object gets its own instance of the submission's modules, or a frozen one. The program never returns to the event
 * loop, so a submission's code runs only during the requests that are meant for it.
 */

import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import { pauseMeter, setMeterEnabled, setMovesCharged } from "#engine/testkit/context/cost-meter.ts";
import { exportProbeHits, resetProbes } from "#engine/testkit/context/probe-counters.ts";
import { getSettings, setSettings } from "#engine/testkit/context/settings.ts";
import * as exercise from "#lib/exercise";
import * as random from "#lib/random";
import * as sim from "#lib/sim";
import { deepFreeze } from "../worker/call-arguments.ts";
import { countOmittedLines, resetOutput, setOutputListener, submissionConsole } from "../worker/console.ts";
import { installMeteredBuiltIns } from "../worker/metering/metered-built-ins.ts";
import { ModuleLoadError, setLoadingListener } from "../worker/module-loader.ts";
import { canShareProcess } from "../worker/process-sharing.ts";
import type {
  EncodedEffect,
  EventRequest,
  MutableResponse,
  NodeInit,
  ProbedRequest,
  SandboxRequest,
  SandboxResponse,
} from "../worker/sandbox-client/sandbox-protocol.ts";
import { freezeTransitively, harden, simplifyStackTraceHeaders } from "./harden.ts";
import { getUncountedSteps, loadInstances, sharedWithSubmission, takeHasCaught } from "./instances.ts";
import { call, construct, getObject } from "./objects.ts";
import { channel, exit, queryWorker } from "./worker-link.ts";

const { argv } = process;
const { parse, stringify } = JSON;

type Actor = ReturnType<typeof sim.createActor>;
type HandlerFailure = Extract<sim.HandlerResult, { failure: unknown }>["failure"];

let output: string[] = [];
let isMuted = false;

/** What the sandbox keeps for a node, from its first event until the node is dropped. */
interface HostedNode {
  readonly actor: Actor;
  /** The stack of the first `send` to each recipient. Storing the Error is cheap, as V8 formats stacks lazily. */
  readonly sendStacks: ReadonlyMap<string, Error>;
  draws: readonly number[];
}

const nodes = new WeakMap<object, HostedNode>();
let draws: readonly number[] = [];
let drawn = 0;

/** A random stream that is fed by the worker. The seed stays there, because it would reveal which faults are coming. */
class WorkerRandom extends random.Stream {
  override next(): number {
    return draws[drawn++] ?? (queryWorker({ query: "random" }) as number);
  }
}

let isHardened = false;

function load(request: Extract<SandboxRequest, { type: "load" }>): unknown {
  const submission = request.submission as CompiledSubmission;
  if (!isHardened) {
    if (canShareProcess(submission)) simplifyStackTraceHeaders();
    if (request.isCostTest) {
      installMeteredBuiltIns();
      setMeterEnabled(true);
      setMovesCharged(request.chargesMoves === true);
    }
    // The exploit tests pass "unlocked" to keep Node's globals, so that their attacks reach the defenses behind this one.
    harden(argv[2] === "unlocked", !canShareProcess(submission));
    // A node can reach the classes of its context and of all that the context holds.
    const context = new sim.RecordingContext("", new WorkerRandom(0), new MeteredDisk(), () => true);
    freezeTransitively([context, submissionConsole, sharedWithSubmission]);
    isHardened = true;
  }
  setSettings({ ...getSettings(), unloadableFiles: request.unloadableFiles });
  setLoadingListener((file) => file !== undefined && queryWorker({ query: "loading", file }));
  const loadErrors = loadInstances(submission, request.protocol);
  setLoadingListener(() => {});
  return loadErrors;
}

/** The keys read during the current event, with a null for each write. It is undefined unless reads are metered. */
let read: (string | null)[] | undefined;

class MeteredRecords extends Map<string, sim.Json> {
  override get(key: string): sim.Json | undefined {
    read?.push(key);
    return super.get(key);
  }
}

class MeteredDisk extends sim.DiskImage {
  override readonly records = new MeteredRecords();

  override apply(change: sim.DiskWrite): void {
    read?.push(null);
    super.apply(change);
  }
}

function hostNode(node: object, { self, records, first, entries }: NodeInit): HostedNode {
  const image = new MeteredDisk();
  for (const [key, value] of records) image.records.set(key, deepFreeze(value) as sim.Json);
  image.first = first;
  image.entries = entries.map((entry) => deepFreeze(entry) as sim.Json);
  const sendStacks = new Map<string, Error>();
  // Only the worker knows which nodes exist. Accept every recipient, and keep the stack in case the worker rejects it.
  const isKnownNode = (to: string) => {
    if (!sendStacks.has(String(to))) sendStacks.set(String(to), new Error());
    return true;
  };
  const actor = sim.createActor(self, 0, () => node as sim.AnyNode);
  actor.ctx = new sim.RecordingContext(self, new WorkerRandom(0), image, isKnownNode);
  const hosted = { actor, sendStacks, draws: [] };
  nodes.set(node, hosted);
  return hosted;
}

function deliverEvent(request: EventRequest, response: MutableResponse): void {
  const [id, kind, now, clockError, monotonicNow, from, value, newDraws, options] = request;
  const object = getObject(id);
  const node = options?.init ? hostNode(object, options.init) : (nodes.get(object) as HostedNode);
  const { actor } = node;
  const pending: sim.PendingEvent = {
    kind,
    node: actor.id,
    inApp: false,
    from,
    message: kind === "message" ? deepFreeze(value) : undefined,
    timer: kind === "timer" ? deepFreeze(value) : undefined,
  };
  if (newDraws) node.draws = newDraws;
  draws = node.draws;
  drawn = 0;
  read = options?.isMetered ? [] : undefined;
  const handle = () => sim.runHandler(actor, pending, now, clockError, monotonicNow);
  const components: sim.ComponentEvent[] = [];
  const handled = options?.isTraced ? sim.collectComponentEvents(components, handle) : handle();
  if (components.length > 0) response.components = components;
  if (read?.some((key) => key !== null)) response.read = read;
  read = undefined;
  if (drawn > 0) response.drawn = drawn;
  if ("effects" in handled) response.effects = handled.effects.map(encodeEffect);
  else reportFailure(handled.failure, response);
}

function encodeEffect(effect: sim.Effect): EncodedEffect {
  const encoded = listOperands(effect);
  return effect.source ? [encoded[0], encoded[1], encoded[2], effect.source] : encoded;
}

function listOperands(effect: sim.Effect): EncodedEffect {
  switch (effect.effect) {
    case "send":
      return ["send", effect.to, effect.message];
    case "setTimer":
      return ["setTimer", effect.timer, effect.delayMs];
    case "cancelTimer":
      return ["cancelTimer", effect.timer];
    case "write":
      return ["write", effect.change];
    case "log":
      return ["log", effect.text];
    case "sync":
      return ["sync"];
  }
}

function reportFailure(failure: HandlerFailure, response: MutableResponse): void {
  if (failure.error !== undefined) response.thrown = serializeError(failure.error, failure);
  else if (failure.kind === "misuse") response.isPromise = true;
  // The simulator has already taken the runaway location, so recover it from the failure.
  if (failure.error instanceof exercise.RunawayLoop)
    response.runaway = { where: failure.error.where, limit: failure.error.limit };
}

function serializeError(error: unknown, failure?: HandlerFailure): NonNullable<SandboxResponse["thrown"]> {
  const kind = failure?.kind === "misuse" ? { kind: "misuse" as const } : {};
  if (!(error instanceof Error)) return { name: "", message: String(error), stack: "", ...kind };
  const file = error instanceof ModuleLoadError ? { file: String(error.file) } : {};
  return {
    name: String(error.name),
    message: String(error.message),
    stack: String(error.stack),
    ...kind,
    ...file,
  };
}

function inspectNode(id: number, response: MutableResponse): void {
  const { fields } = sim.inspectState(getObject(id));
  response.value = fields;
}

/** The number of steps reported so far. Steps executed between requests are charged to the next one. */
let reportedSteps = 0;

function handleRequest(request: SandboxRequest): SandboxResponse {
  const response: MutableResponse = {};
  // Leave nothing of the previous request, which may have been for another node.
  draws = [];
  sim.takeMisuse();
  exercise.resetStepBudget();
  try {
    if (!("type" in request)) deliverEvent(request, response);
    else if (request.type === "call") call(request, response);
    else if (request.type === "construct") response.value = construct(request);
    else if (request.type === "state") inspectNode(request.id, response);
    else if (request.type === "send-stack")
      response.value = nodes.get(getObject(request.id))?.sendStacks.get(request.to)?.stack;
    else if (request.type === "mute") captureOutput(request.isMuted);
    else response.value = load(request);
  } catch (error) {
    response.thrown = serializeError(error);
  }
  pauseMeter();
  const steps = exercise.getStepCount() - getUncountedSteps() - reportedSteps;
  reportedSteps += steps;
  if (steps > 0) response.steps = steps;
  const todos = exercise.getReachedTodos();
  if (todos.length > 0) {
    response.todos = todos;
    exercise.clearReachedTodos();
  }
  const runaway = exercise.takeRunaway();
  if (runaway !== undefined) response.runaway = runaway;
  if (takeHasCaught()) response.hasCaught = true;
  if (output.length > 0 || countOmittedLines() > 0) {
    response.output = output;
    response.omittedLines = countOmittedLines();
    captureOutput();
  }
  return response;
}

function respond(message: SandboxRequest | ProbedRequest): SandboxResponse {
  if (!("probes" in message)) return handleRequest(message);
  resetProbes(message.probes);
  const response = { ...handleRequest(message.request), probeHits: exportProbeHits() };
  // The next request may load a submission, and then it brings no settings.
  resetProbes();
  return response;
}

function captureOutput(mutes = isMuted): void {
  isMuted = mutes;
  output = [];
  resetOutput(isMuted ? 0 : undefined);
  setOutputListener((line) => output.push(line));
}

function serve(): void {
  for (let line = channel.receive(); line !== undefined; line = channel.receive()) {
    if (!channel.send(stringify(respond(parse(line))))) break;
  }
  exit(0);
}

captureOutput();
serve();
