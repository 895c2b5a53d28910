import {
  type AnyNode,
  app,
  type Context,
  type Disk,
  DiskImage,
  DiskView,
  type DiskWrite,
  type Json,
  type Node,
  type NodeId,
} from "#lib/sim";

/** From a part of one machine to a part of another one. */
export interface ForPart {
  readonly type: "ForPart";
  readonly part: string;
  /** The name by which that part knows the sender, if it isn't the name of the sender's machine. */
  readonly sender?: NodeId;
  readonly message: unknown;
}

/** A timer of a part. */
export interface PartTimer {
  readonly part: string;
  readonly timer: unknown;
}

export type MachineContext = Context<unknown, PartTimer>;

export interface PartOptions {
  readonly name: string;
  readonly self: NodeId;
  /** The machines that have this part, too. */
  readonly peers: readonly NodeId[];
  readonly image: DiskImage;
  /** What the part sends to anyone but its peers, when its handler has returned. */
  readonly hear: (ctx: MachineContext, message: unknown, to: NodeId) => void;
}

/**
 * A node inside of another node. This is how a chapter's class, which knows nothing of it, becomes a part of a larger program: it has its
 * own peers, timers and disk, while one machine runs all parts, and crashes with all of them.
 */
export class Part {
  readonly name: string;
  readonly #options: PartOptions;
  readonly #node: AnyNode;
  readonly #disk: Disk;
  #machine: MachineContext | undefined;
  #said: { readonly to: NodeId; readonly message: unknown }[] = [];

  constructor(node: AnyNode, options: PartOptions) {
    this.#node = node;
    this.#options = options;
    const { name, self, image } = options;
    this.name = name;
    this.#disk = new DiskView(self, image, (change) => {
      if (change === "sync") this.#machine?.disk.sync();
      else this.#machine?.disk.log.append({ part: name, change });
    });
  }

  start(machine: MachineContext): void {
    this.#run(machine, (ctx) => this.#node.onStart?.(ctx));
  }

  receive(machine: MachineContext, from: NodeId, message: unknown): void {
    this.#run(machine, (ctx) => this.#node.onMessage(ctx, from, message));
  }

  runOut(machine: MachineContext, timer: unknown): void {
    this.#run(machine, (ctx) => this.#node.onTimer?.(ctx, timer));
  }

  #run(machine: MachineContext, handler: (ctx: Context<unknown, unknown>) => void): void {
    this.#machine = machine;
    handler(this.#contextIn(machine));
    const { hear } = this.#options;
    // What is heard may call this part again, which then has more to say.
    for (let next = this.#said.shift(); next; next = this.#said.shift()) hear(machine, next.message, next.to);
  }

  #contextIn(machine: MachineContext): Context<unknown, unknown> {
    const { name, self, peers } = this.#options;
    return {
      self,
      now: machine.now,
      random: machine.random,
      disk: this.#disk,
      clock: () => machine.clock(),
      send: (to, message) => {
        if (peers.includes(to)) machine.send(to, { type: "ForPart", part: name, message } satisfies ForPart);
        else this.#said.push({ to, message });
      },
      setTimer: (timer, delayMs) => machine.setTimer({ part: name, timer }, delayMs),
      cancelTimer: (timer) => machine.cancelTimer({ part: name, timer }),
      log: (text) => machine.log(text),
    };
  }
}

/** An entry of the machine's log: a change, or all that a part has, which takes the place of the changes before. */
type Saved = { readonly part: string } & (
  | { readonly change: DiskWrite }
  | {
      readonly cells: readonly (readonly [string, Json])[];
      readonly entries: readonly Json[];
      readonly first: number;
    }
);

/** When a machine starts with more changes than that, it sums them up. */
const mostChanges = 5_000;

/**
 * What the parts of a machine have on their disks. All changes stand in the log of the machine's disk, in their order, so a crash loses the
 * last ones, whichever part they belong to.
 */
export function imagesOn(disk: Disk): (part: string) => DiskImage {
  const { log } = disk;
  const images = new Map<string, DiskImage>();
  const imageOf = (part: string) => {
    const image = images.get(part) ?? new DiskImage();
    images.set(part, image);
    return image;
  };
  const end = log.end;
  for (let index = log.first; index < end; index++) {
    const saved = log.get<Saved>(index)!;
    if ("change" in saved) imageOf(saved.part).apply(saved.change);
    else images.set(saved.part, imageFrom(saved));
  }
  if (end - log.first > mostChanges) {
    for (const [part, { records: cells, entries, first }] of images)
      log.append({ part, cells: [...cells], entries, first });
    // A crash before this leaves the changes, and the sums after them say the same.
    disk.sync();
    log.dropHead(end);
    disk.sync();
  }
  return imageOf;
}

function imageFrom({ cells, entries, first }: Exclude<Saved, { readonly change: DiskWrite }>): DiskImage {
  const image = new DiskImage();
  for (const [cell, value] of cells) image.records.set(cell, value);
  image.entries = [...entries];
  image.first = first;
  return image;
}

/** What one life of a machine runs. */
export interface Program {
  readonly parts: readonly Part[];
  /** What the machine is to the others now. Its application hears of each change. */
  readonly standing: Standing;
  /** A message from the application. */
  ask(ctx: MachineContext, message: unknown): void;
}

/** Machine → its application: what it is to the others now. */
export interface Standing {
  readonly type: "Standing";
  /** "leads, term 4" */
  readonly text: string;
  /** The machine with the highest one is the leader; 0 for those that don't lead. */
  readonly rank: number;
  /** Whether it knows all that it needs to serve clients. */
  readonly isReady: boolean;
}

/** The node that a machine runs: it gives each event to the part that the event is for. */
export function nodeOf(
  begin: (ctx: MachineContext, imageOf: (part: string) => DiskImage) => Program,
): AnyNode {
  let program: Program;
  let told: Standing | undefined;
  const partOf = (name: string) => program.parts.find((part) => part.name === name);
  const tell = (ctx: MachineContext) => {
    const { standing } = program;
    if (standing.text === told?.text && standing.isReady === told.isReady) return;
    told = standing;
    ctx.send(app, standing);
  };
  const node: Node<unknown, PartTimer> = {
    onStart(ctx) {
      program = begin(ctx, imagesOn(ctx.disk));
      for (const part of program.parts) part.start(ctx);
      tell(ctx);
    },
    onMessage(ctx, from, message) {
      const { part, sender = from, message: inner } = message as ForPart;
      if (from === app) program.ask(ctx, message);
      else partOf(part)?.receive(ctx, sender, inner);
      tell(ctx);
    },
    onTimer(ctx, { part, timer }) {
      partOf(part)?.runOut(ctx, timer);
      tell(ctx);
    },
  };
  return node as AnyNode;
}
