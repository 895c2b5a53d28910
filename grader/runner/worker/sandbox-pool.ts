import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { closeSync, constants, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lastLocation } from "./last-location.ts";
import { reportLoading } from "./module-loader.ts";
import { type Question, type Reply, type Request, Wire } from "./sandbox-protocol.ts";

/** How a sandbox is started. It crosses into the forks, so it is data. */
export interface SandboxCommand {
  readonly command: string;
  readonly args: readonly string[];
  /** Read by the command as its descriptor 3. */
  readonly seccompFilter: string;
}

/** The most bytes of one answer. */
const mostBytes = 64e6;

/** A process in a sandbox, with the work in it. */
export class SandboxProcess {
  readonly #process: ChildProcess;
  readonly #wire: Wire;
  #free: number[] = [];
  #count = 0;
  readonly #gone = new FinalizationRegistry<number>((id) => this.#free.push(id));
  #isReady = false;
  /** The run for which it last had a node, and that node. */
  run: object | undefined;
  node: string | undefined;

  constructor({ command, args, seccompFilter: filter }: SandboxCommand) {
    const [request, reply] = pipes();
    const program = openSync(filter, "r");
    this.#process = spawn(command, args, {
      stdio: [request.from, reply.to, "ignore", program],
      env: {},
      cwd: "/",
    });
    this.#process.on("error", () => {});
    this.#process.unref();
    for (const file of [request.from, reply.to, program]) closeSync(file);
    this.#wire = new Wire(reply.from, request.to, mostBytes);
  }

  nextId(): number {
    return ++this.#count;
  }

  /** The sandbox forgets the object when the fork has. */
  holds(object: object, id: number): void {
    this.#gone.register(object, id);
  }

  /** The node that it hosts now. */
  isNow(node: string): void {
    this.node = node;
  }

  ask(request: Request, hear?: Listener): Reply {
    const free = this.#free;
    if (free.length > 0) this.#free = [];
    return this.say(JSON.stringify(free.length > 0 ? { ...request, free } : request), hear);
  }

  /** Waits for the answer. A fork whose sandbox dies, dies too, as it would have died with the work inside: the grader knows what to say. */
  say(text: string, hear: Listener = () => null): Reply {
    lastLocation[2] = this.#process.pid ?? 0;
    this.#wire.send(text);
    for (;;) {
      const message = parsed(this.#wire.receive());
      if (message === undefined) this.#lost();
      if (!("question" in message)) {
        lastLocation[2] = 0;
        this.#isReady = true;
        return message;
      }
      this.#wire.send(JSON.stringify(hear(message)));
    }
  }

  #lost(): never {
    if (!this.#isReady) throw new Error("the sandbox does not start: `npm run doctor` says why");
    process.kill(process.pid, "SIGKILL");
    throw new Error("the sandbox has died");
  }

  end(): void {
    this.#process.kill("SIGKILL");
  }
}

/** Answers what a sandbox asks while the fork waits for its answer. It may ask without end, so no question may leave anything behind. */
type Listener = (question: Question) => unknown;

function parsed(text: string | undefined): Reply | Question | undefined {
  try {
    const value = text === undefined ? undefined : JSON.parse(text);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}

interface Pipe {
  readonly from: number;
  readonly to: number;
}

/** Two pipes whose ends block. Node's own do not, so these have names for a moment. */
function pipes(): [Pipe, Pipe] {
  const folder = mkdtempSync(join(tmpdir(), "workbook-"));
  const paths = [join(folder, "request"), join(folder, "reply")] as const;
  const opened = (path: string): Pipe => {
    // To open one end alone would wait for the other.
    const both = openSync(path, constants.O_RDWR);
    const ends = { from: openSync(path, constants.O_RDONLY), to: openSync(path, constants.O_WRONLY) };
    closeSync(both);
    return ends;
  };
  try {
    execFileSync("mkfifo", ["-m", "600", ...paths]);
    return [opened(paths[0]), opened(paths[1])];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Outside of a run, so many take turns that a node seldom finds the process of another, or its own from before a crash. In a run it never
 * does.
 */
const leastCount = 6;
/** If a run needs more, those whose nodes have crashed make room for new ones. */
const mostCount = 24;

/** The sandboxes of one piece of work. */
export class SandboxPool {
  readonly #launch: SandboxCommand;
  readonly #load: string;
  /** Those for nodes and objects, the oldest first. */
  readonly #lives: SandboxProcess[] = [];
  #turn = 0;
  /** It starts while others are at work. */
  #spare: SandboxProcess | undefined;
  #functions: SandboxProcess | undefined;
  readonly #makers = new Set<string>();

  /** `load` is the request that brings the work to life. */
  constructor(launch: SandboxCommand, load: string) {
    this.#launch = launch;
    this.#load = load;
  }

  /** Loads the work where its functions are called. Each of its files is told when its turn comes. */
  first(files: readonly string[]): Reply {
    const waiting = new Set(files);
    this.#functions ??= new SandboxProcess(this.#launch);
    return this.#functions.say(this.#load, (question) => {
      if ("file" in question && waiting.delete(question.file)) reportLoading(question.file);
      return null;
    });
  }

  /** From now on, each call of this function has another process: it makes objects, which share nothing either. */
  makes(name: string): void {
    this.#makers.add(name);
  }

  forCall(name: string): SandboxProcess {
    return this.#makers.has(name) ? this.forNode(undefined) : (this.#functions as SandboxProcess);
  }

  /** A process that has not yet had a node in this run. Each run begins with the oldest ones, because V8 has compiled most of those. */
  forNode(run: object | undefined): SandboxProcess {
    const free = run ? this.#lives.find((it) => it.run !== run) : this.#lives[this.#turn++ % leastCount];
    const life = free ?? this.#added();
    life.run = run ?? life.run;
    life.node = undefined;
    return life;
  }

  close(): void {
    for (const life of [...this.#lives, this.#spare, this.#functions]) life?.end();
  }

  #added(): SandboxProcess {
    if (this.#lives.length >= mostCount) this.#endCrashed();
    const life = this.#spare ?? new SandboxProcess(this.#launch);
    // After those that take turns, few runs need another.
    this.#spare = this.#lives.length < leastCount - 1 ? new SandboxProcess(this.#launch) : undefined;
    life.say(this.#load);
    this.#lives.push(life);
    return life;
  }

  /** Ends the youngest whose node has begun another life since. */
  #endCrashed(): void {
    const crashed = this.#lives.findLastIndex(({ node }, i) =>
      this.#lives.some((other, j) => j > i && other.node === node),
    );
    if (crashed >= 0) this.#lives.splice(crashed, 1)[0]?.end();
  }
}
