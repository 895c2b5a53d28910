import type { Stream } from "#lib/random";
import { type DiskImage, DiskView } from "./disk.ts";
import type { Effect } from "./events.ts";
import { canonical, fingerprint, jsonCopy, NotJson, timerKey } from "./json.ts";
import { app, type Context, type NodeId } from "./node.ts";
import { reportMisuse } from "./nondeterminism-traps.ts";

/** How many effects one handler may have. */
const effectLimit = 100_000;

/** The context of one life of one node: it records effects while a handler runs. */
export class RecordingContext implements Context<unknown, unknown> {
  readonly self: NodeId;
  readonly random: Stream;
  readonly disk: DiskView;
  now = 0;
  /** The first `#effectCount` are this handler's. The list is reused, because a new one would have to grow again for each handler. */
  readonly #effects: Effect[] = [];
  #effectCount = 0;
  readonly #knows: (id: NodeId) => boolean;
  #trueMs = 0;
  #uncertaintyMs = 0;
  #open = false;

  constructor(self: NodeId, random: Stream, image: DiskImage, knows: (id: NodeId) => boolean) {
    this.self = self;
    this.random = random;
    this.#knows = knows;
    this.disk = new DiskView(self, image, (change) => {
      this.#check("wrote to its disk");
      if (change === "sync") return this.#add({ effect: "sync" });
      // If nothing was copied, the fingerprint belongs to an earlier copy, perhaps from another run.
      const print = "index" in change ? change.index : fingerprint;
      this.#add({ effect: "write", change, fingerprint: print });
    });
  }

  begin(clockMs: number, trueMs: number, uncertaintyMs: number): void {
    this.now = clockMs;
    this.#trueMs = trueMs;
    this.#uncertaintyMs = uncertaintyMs;
    this.#effectCount = 0;
    this.#open = true;
  }

  end(): readonly Effect[] {
    this.#open = false;
    return this.#effects.slice(0, this.#effectCount);
  }

  clock(): { readonly earliest: number; readonly latest: number } {
    // The interval must contain the true time, so it grows with the clock's error.
    const error = Math.max(this.#uncertaintyMs, Math.ceil(Math.abs(this.now - this.#trueMs)));
    return { earliest: this.now - error, latest: this.now + error };
  }

  send(to: NodeId, message: unknown): void {
    this.#check("sent a message");
    if (!this.#knows(to)) {
      const known = to === app ? "it has no application" : "there is no such node";
      throw reportMisuse(`${this.self} sent a message to ${canonical(to)}: ${known}`);
    }
    const copy = this.#copy(message, "sent", to);
    this.#add({ effect: "send", to, message: copy, fingerprint });
  }

  setTimer(timer: unknown, delayMs: number): void {
    this.#check("set a timer");
    if (!(delayMs >= 0 && delayMs < 1e12)) {
      throw reportMisuse(
        `${this.self} set a timer with a delay of ${delayMs}: a delay is a number of ms, 0 or more`,
      );
    }
    const copy = this.#copy(timer, "set a timer that is");
    this.#add({ effect: "setTimer", timer: copy, key: timerKey(copy), delayMs, fingerprint });
  }

  cancelTimer(timer: unknown): void {
    this.#check("cancelled a timer");
    this.#add({ effect: "cancelTimer", timer, key: timerKey(timer) });
  }

  log(text: string): void {
    this.#check("logged a line");
    this.#add({ effect: "log", text: String(text) });
  }

  #copy(value: unknown, did: string, to?: NodeId): unknown {
    try {
      return jsonCopy(value);
    } catch (error) {
      if (!(error instanceof NotJson)) throw error;
      throw reportMisuse(
        error.sentence(`${this.self} ${did}`, to === undefined ? "" : `to ${to}${typeOf(value)}`),
      );
    }
  }

  #add(effect: Effect): void {
    this.#effects[this.#effectCount++] = effect;
    if (this.#effectCount > effectLimit) {
      throw reportMisuse(
        `${this.self} asked for more than 100,000 effects in one handler: does a loop never end?`,
      );
    }
  }

  #check(what: string): void {
    if (this.#open) return;
    throw reportMisuse(
      `${this.self} ${what} outside of a handler: use the ctx that the handler was given, while it runs`,
    );
  }
}

function typeOf(message: unknown): string {
  const type =
    typeof message === "object" && message !== null ? (message as { type?: unknown }).type : undefined;
  return typeof type === "string" ? ` in "${type}"` : "";
}
