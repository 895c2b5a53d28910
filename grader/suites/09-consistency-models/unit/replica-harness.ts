import { app, type Json, NodeHarness, type NodeId } from "#lib/sim";
import type {
  Exercise,
  Post,
  Posts,
  ReplicaConfig,
  ReplicaMessage,
  Told,
  Vector,
} from "#protocol/09-consistency-models";
import { assertThat, type CrashPoint, crashPoints } from "../../../testkit/index.ts";

export type ReplicaClass = Exercise["Replica"];

export const config: ReplicaConfig = { replicas: ["n1", "n2", "n3"], shareMs: 100 };

/** A replica of the work, alone on a bench. The test plays its user and the other replicas. */
export class ReplicaBench {
  readonly solo: NodeHarness<ReplicaMessage, unknown>;
  readonly #make: () => InstanceType<ReplicaClass>;
  #id = 0;

  constructor(Replica: ReplicaClass, self = "n1") {
    this.#make = () => new Replica(config);
    const peers = config.replicas.filter((id) => id !== self);
    this.solo = new NodeHarness(this.#make(), { self, peers });
  }

  /** What the user sees for a key. */
  look(key: string): Json {
    return this.#ask({ type: "Look", id: ++this.#id, key }, `a Look for ${JSON.stringify(key)}`);
  }

  say(key: string, value: Json): void {
    this.#ask({ type: "Say", id: ++this.#id, key, value }, `a Say of ${JSON.stringify(value)}`);
  }

  #ask(message: ReplicaMessage, what: string): Json {
    const told = this.solo
      .receive(app, message)
      .flatMap((it) => (it.to === app && it.message.type === "Told" ? [it.message as Told] : []));
    assertThat(
      told.length === 1 && told[0]?.id === this.#id,
      `${this.solo.self} got ${what}, and told its application ${told.length === 0 ? "nothing" : "something else"}: each Look and each Say is answered once, and at once (invariant 10)`,
    );
    return told[0].value;
  }

  /** Posts arrive from another replica. */
  hear(posts: readonly Post[], shown: Vector = {}, from = "n2"): void {
    this.solo.receive(from, { type: "Posts", shown, posts });
  }

  /** What it tells another replica next: when the time has come, or when that one says what it shows. */
  share(to: NodeId, theirs: Vector = {}): { readonly shown: Vector; readonly posts: readonly Post[] } {
    this.solo.clearSent();
    this.solo.advance(config.shareMs + 1);
    this.hear([], theirs, to);
    const sent = this.solo.sent.flatMap((it) =>
      it.to === to && it.message.type === "Posts" ? [it.message as Posts] : [],
    );
    const last = sent.at(-1);
    assertThat(
      last !== undefined,
      `${config.shareMs} ms have passed, and ${this.solo.self} has sent no Posts to ${to} (invariant 9)`,
    );
    return { shown: last.shown, posts: sent.flatMap(({ posts }) => posts) };
  }

  /** Time passes, and the other replica gets what this one sends to it. */
  talkTo(other: ReplicaBench): void {
    this.solo.clearSent();
    this.solo.advance(config.shareMs + 1);
    for (const { to, message } of this.solo.sent) {
      if (to === other.solo.self) other.solo.receive(this.solo.self, message);
    }
  }

  /** The post that it made last. */
  lastPost(): Post {
    const mine = this.share("n2").posts.filter(({ name }) => name.node === this.solo.self);
    const last = mine.at(-1);
    assertThat(
      last !== undefined,
      `${this.solo.self} took a Say, and its Posts to n2 don't have the new post (invariant 9)`,
    );
    return last;
  }

  crash(): void {
    this.solo.crash();
    this.solo.restart(this.#make());
  }

  /** Every way in which it can crash when this message comes. It takes the message, so this bench is of no use after that. */
  crashesAt(from: NodeId, message: ReplicaMessage): CrashPoint[] {
    this.solo.receive(from, message);
    return crashPoints(this.solo.self, this.solo.effects);
  }

  /** A message comes, and the replica crashes in its handler and starts again. Says whether it had answered its user before. */
  receiveAndCrash(from: NodeId, message: ReplicaMessage, { count, kept }: CrashPoint): boolean {
    const sent = this.solo.receiveAndCrash(from, message, count, kept);
    this.solo.restart(this.#make());
    return sent.some(({ to }) => to === app);
  }
}

/** A post of another replica. */
export function post(
  node: NodeId,
  count: number,
  key: string,
  value: Json,
  more: Partial<Pick<Post, "time" | "after">> = {},
): Post {
  return { name: { node, count }, time: count, key, value, after: {}, ...more };
}
