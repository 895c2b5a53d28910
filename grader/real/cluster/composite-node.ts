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
export interface ComponentMessage {
  readonly type: "ComponentMessage";
  readonly component: string;
  /** The name by which that part knows the sender, if it isn't the name of the sender's machine. */
  readonly sender?: NodeId;
  readonly message: unknown;
}

/** A timer of a part. */
export interface ComponentTimer {
  readonly component: string;
  readonly timer: unknown;
}

export type CompositeContext = Context<unknown, ComponentTimer>;

export interface ComponentOptions {
  readonly name: string;
  readonly self: NodeId;
  /** The machines that have this part, too. */
  readonly peers: readonly NodeId[];
  readonly image: DiskImage;
  /** What the part sends to anyone but its peers, when its handler has returned. */
  readonly onOutput: (ctx: CompositeContext, message: unknown, to: NodeId) => void;
}

/**
 * A node inside of another node. This is how a chapter's class, which knows nothing of it, becomes a part of a larger program: it has its
 * own peers, timers and disk, while one machine runs all parts, and crashes with all of them.
 */
export class NodeComponent {
  readonly name: string;
  readonly #options: ComponentOptions;
  readonly #node: AnyNode;
  readonly #disk: Disk;
  #outer: CompositeContext | undefined;
  #outbox: { readonly to: NodeId; readonly message: unknown }[] = [];

  constructor(node: AnyNode, options: ComponentOptions) {
    this.#node = node;
    this.#options = options;
    const { name, self, image } = options;
    this.name = name;
    this.#disk = new DiskView(self, image, (change) => {
      if (change === "sync") this.#outer?.disk.sync();
      else this.#outer?.disk.log.append({ component: name, change });
    });
  }

  start(outer: CompositeContext): void {
    this.#run(outer, (ctx) => this.#node.onStart?.(ctx));
  }

  receive(outer: CompositeContext, from: NodeId, message: unknown): void {
    this.#run(outer, (ctx) => this.#node.onMessage(ctx, from, message));
  }

  fireTimer(outer: CompositeContext, timer: unknown): void {
    this.#run(outer, (ctx) => this.#node.onTimer?.(ctx, timer));
  }

  #run(outer: CompositeContext, handler: (ctx: Context<unknown, unknown>) => void): void {
    this.#outer = outer;
    handler(this.#createContext(outer));
    const { onOutput } = this.#options;
    // What is heard may call this part again, which then has more to say.
    for (let next = this.#outbox.shift(); next; next = this.#outbox.shift())
      onOutput(outer, next.message, next.to);
  }

  #createContext(outer: CompositeContext): Context<unknown, unknown> {
    const { name, self, peers } = this.#options;
    return {
      self,
      now: outer.now,
      random: outer.random,
      disk: this.#disk,
      clock: () => outer.clock(),
      send: (to, message) => {
        if (peers.includes(to))
          outer.send(to, { type: "ComponentMessage", component: name, message } satisfies ComponentMessage);
        else this.#outbox.push({ to, message });
      },
      setTimer: (timer, delayMs) => outer.setTimer({ component: name, timer }, delayMs),
      cancelTimer: (timer) => outer.cancelTimer({ component: name, timer }),
      log: (text) => outer.log(text),
    };
  }
}

/** An entry of the machine's log: a change, or all that a part has, which takes the place of the changes before. */
type DiskRecord = { readonly component: string } & (
  | { readonly change: DiskWrite }
  | {
      readonly cells: readonly (readonly [string, Json])[];
      readonly entries: readonly Json[];
      readonly first: number;
    }
);

/** When a machine starts with more changes than that, it sums them up. */
const compactionThreshold = 5_000;

/**
 * What the parts of a machine have on their disks. All changes stand in the log of the machine's disk, in their order, so a crash loses the
 * last ones, whichever part they belong to.
 */
export function recoverImages(disk: Disk): (component: string) => DiskImage {
  const { log } = disk;
  const images = new Map<string, DiskImage>();
  const getImage = (component: string) => {
    const image = images.get(component) ?? new DiskImage();
    images.set(component, image);
    return image;
  };
  const end = log.end;
  for (let index = log.first; index < end; index++) {
    const record = log.get<DiskRecord>(index)!;
    if ("change" in record) getImage(record.component).apply(record.change);
    else images.set(record.component, restoreImage(record));
  }
  if (end - log.first > compactionThreshold) {
    for (const [component, { records: cells, entries, first }] of images)
      log.append({ component, cells: [...cells], entries, first });
    // A crash before this leaves the changes, and the sums after them say the same.
    disk.sync();
    log.dropHead(end);
    disk.sync();
  }
  return getImage;
}

function restoreImage({
  cells,
  entries,
  first,
}: Exclude<DiskRecord, { readonly change: DiskWrite }>): DiskImage {
  const image = new DiskImage();
  for (const [cell, value] of cells) image.records.set(cell, value);
  image.entries = [...entries];
  image.first = first;
  return image;
}

/** What one life of a machine runs. */
export interface CompositeProgram {
  readonly components: readonly NodeComponent[];
  /** What the machine is to the others now. Its application hears of each change. */
  readonly status: NodeStatus;
  /** A message from the application. */
  onRequest(ctx: CompositeContext, message: unknown): void;
}

/** Machine → its application: what it is to the others now. */
export interface NodeStatus {
  readonly type: "NodeStatus";
  /** "leads, term 4" */
  readonly text: string;
  /** The machine with the highest one is the leader; 0 for those that don't lead. */
  readonly rank: number;
  /** Whether it knows all that it needs to serve clients. */
  readonly isReady: boolean;
}

/** The node that a machine runs: it gives each event to the part that the event is for. */
export function createCompositeNode(
  createProgram: (ctx: CompositeContext, getImage: (component: string) => DiskImage) => CompositeProgram,
): AnyNode {
  let program: CompositeProgram;
  let reported: NodeStatus | undefined;
  const findComponent = (name: string) => program.components.find((component) => component.name === name);
  const reportStatus = (ctx: CompositeContext) => {
    const { status } = program;
    if (status.text === reported?.text && status.isReady === reported.isReady) return;
    reported = status;
    ctx.send(app, status);
  };
  const node: Node<unknown, ComponentTimer> = {
    onStart(ctx) {
      program = createProgram(ctx, recoverImages(ctx.disk));
      for (const component of program.components) component.start(ctx);
      reportStatus(ctx);
    },
    onMessage(ctx, from, message) {
      const { component, sender = from, message: inner } = message as ComponentMessage;
      if (from === app) program.onRequest(ctx, message);
      else findComponent(component)?.receive(ctx, sender, inner);
      reportStatus(ctx);
    },
    onTimer(ctx, { component, timer }) {
      findComponent(component)?.fireTimer(ctx, timer);
      reportStatus(ctx);
    },
  };
  return node as AnyNode;
}
