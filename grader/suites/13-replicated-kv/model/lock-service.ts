import {
  assertThat,
  type Choices,
  drawKeys,
  drawNodeIds,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type { Exercise, LockConfig, LockMessage } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { tearWrites } from "./torn-writes.ts";

type Granted = Extract<LockMessage, { type: "Granted" }>;

/** A lease may end less than this late. */
const maxLateMs = 100;

/** One delivery of an Acquire. */
interface Attempt {
  readonly worker: NodeId;
  readonly id: number;
  readonly atMs: number;
  /** Whether the lock may have been someone else's when it arrived. */
  readonly mayBeBusy: boolean;
  /** The number of grants that had been revealed when it arrived. */
  readonly grantCount: number;
  isAnswered?: boolean;
}

interface Grant {
  readonly worker: NodeId;
  readonly id: number;
  readonly token: number;
}

/** What is known about one lock. Between `heldUntilMs` and `freeFromMs`, it may be either held or free. */
class LockFacts {
  readonly grants: Grant[] = [];
  /** The attempts that are recent enough to be answered. */
  attempts: Attempt[] = [];
  heldUntilMs = 0;
  freeFromMs = 0;
  isReleased = false;
  /** Whether a crash may have swallowed the reply to a grant, so that the holder is unknown. */
  mayHaveUnknownHolder = false;
  /** What last happened to the lease, for failure messages. */
  history = "it has never been granted";
  /** The latest restart since then. */
  restartMs: number | undefined;

  record(history: string): void {
    this.history = history;
    this.restartMs = undefined;
  }

  isHolder(worker: NodeId, id: number): boolean {
    const latest = this.grants.at(-1);
    return latest?.worker === worker && latest.id === id;
  }

  /** Returns whether a token repeats a grant that was still the latest when the attempt arrived, but no longer is. */
  isOvertaken({ worker, id, grantCount }: Attempt, token: number): boolean {
    return this.grants
      .slice(Math.max(0, grantCount - 1), -1)
      .some((grant) => grant.worker === worker && grant.id === id && grant.token === token);
  }

  mayBeBusyFor(worker: NodeId, id: number, atMs: number): boolean {
    return atMs < this.freeFromMs && (this.mayHaveUnknownHolder || !this.isHolder(worker, id));
  }
}

/** The contract of the lock service. */
export class LockServiceModel extends ModelBase<Exercise, LockMessage> implements NodeModel<LockMessage> {
  readonly self = "locks";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly events = {
    acquire: { weight: 4, run: () => this.#acquireAny(this.#pickKey()) },
    retry: { weight: 1, run: () => this.#sendForGrant("Acquire") },
    renew: { weight: 2, run: () => this.#sendForGrant("Renew") },
    release: { weight: 2, run: () => this.#sendForGrant("Release") },
    probe: { weight: 2, run: () => this.probe(this.#pickKey(), this.random.pick(["held", "free"])) },
    tornGrant: {
      weight: 0.5,
      isEnabled: (): boolean => this.faultWeights.crash > 0,
      run: () => this.#tearGrant(),
    },
  };
  readonly faultWeights;
  readonly config: LockConfig;
  readonly #keys: readonly string[];
  readonly #locks = new Map<string, LockFacts>();

  constructor(work: Exercise, random: Choices, node: NodeDriver<LockMessage>, hasCrashes: boolean) {
    super(work, random, node);
    this.faultWeights = { crash: hasCrashes ? 12 : 0, crashInHandler: hasCrashes ? 12 : 0, outage: 0.5 };
    this.peers = drawNodeIds(random, 2, "w");
    const leaseMs = random.pick([400, 250, 1_500]);
    this.config = { service: this.self, store: "store", leaseMs, retryMs: 50 };
    this.timeScaleMs = leaseMs / 5;
    this.#keys = drawKeys(random, random.between(1, 2), { allowUnusual: true });
  }

  createNode() {
    return new this.work.LockService(this.config);
  }

  #pickKey(): string {
    return this.random.pick(this.#keys);
  }

  #getLock(key: string): LockFacts {
    if (!this.#locks.has(key)) this.#locks.set(key, new LockFacts());
    return this.#locks.get(key) as LockFacts;
  }

  #acquireAny(key: string): void {
    const id = this.random.pick([1, 2, 0, 11]);
    this.node.deliver(this.random.pick(this.peers), { type: "Acquire", key, id });
  }

  #sendForGrant(type: "Acquire" | "Renew" | "Release"): void {
    this.sendAsHolder(type, this.#pickKey(), this.random.pick([0, 0, 0, 1, 1, 2]));
  }

  /** Interrupts the grant of a free lock, and then retries the Acquire. */
  #tearGrant(): void {
    const key = this.#pickKey();
    const { freeFromMs, grants } = this.#getLock(key);
    const worker = this.random.pick(this.peers);
    const id = 200 + grants.length;
    const acquire = () => this.node.deliver(worker, { type: "Acquire", key, id });
    this.node.advance(Math.max(0, freeFromMs - this.node.nowMs));
    tearWrites(this.random, this.node, acquire);
    acquire();
  }

  /** Sends a message from the key's latest holder, or from the one that came `age` grants earlier. */
  sendAsHolder(type: "Acquire" | "Renew" | "Release", key: string, age = 0): void {
    const grant = this.#getLock(key).grants.at(-1 - age);
    if (!grant) return;
    const { worker, id, token } = grant;
    this.node.deliver(worker, type === "Acquire" ? { type, key, id } : { type, key, token });
  }

  /** Asks for a lock at the last moment at which it must be held, or the first at which it must be free. */
  probe(key: string, moment: "held" | "free"): void {
    const { heldUntilMs, freeFromMs, grants } = this.#getLock(key);
    this.node.advance(Math.max(0, (moment === "held" ? heldUntilMs - 1 : freeFromMs) - this.node.nowMs));
    this.node.deliver(this.random.pick(this.peers), { type: "Acquire", key, id: 100 + grants.length });
  }

  onStart(): void {
    const { nowMs } = this.node;
    for (const lock of this.#locks.values()) {
      lock.mayHaveUnknownHolder ||= lock.attempts.some(({ isAnswered }) => !isAnswered);
      lock.attempts = [];
      if (lock.grants.length === 0 && !lock.mayHaveUnknownHolder) continue;
      lock.isReleased = false;
      lock.freeFromMs = nowMs + this.config.leaseMs + maxLateMs;
      lock.restartMs = nowMs;
    }
  }

  onDeliver(worker: NodeId, message: LockMessage): void {
    const lock = this.#getLock(message.key);
    const { nowMs } = this.node;
    if (message.type === "Acquire") {
      const { id } = message;
      const attempt: Attempt = {
        worker,
        id,
        atMs: nowMs,
        mayBeBusy: lock.mayBeBusyFor(worker, id, nowMs),
        grantCount: lock.grants.length,
      };
      lock.attempts = [...lock.attempts.filter(({ atMs }) => atMs + maxBatchMs >= nowMs), attempt];
      this.node.expectWithin(
        0,
        () => attempt.isAnswered === true,
        anomalies.unansweredRequest.of(message.key, worker),
        () => `the service got ${formatMessage(message)} from ${worker}. Expected a reply, got none`,
      );
      return;
    }
    const { token } = message as { token: number };
    if (token !== lock.grants.at(-1)?.token || lock.isReleased || nowMs >= lock.freeFromMs) return;
    if (message.type === "Renew") {
      // A batched Renew may lose the race with the end of its lease.
      if (nowMs + maxBatchMs < lock.heldUntilMs) lock.heldUntilMs = nowMs + this.config.leaseMs;
      lock.freeFromMs = nowMs + maxBatchMs + this.config.leaseMs + maxLateMs;
      lock.record(`token ${token} was renewed at ${nowMs} ms`);
      return;
    }
    lock.heldUntilMs = 0;
    lock.isReleased = true;
    if (lock.mayHaveUnknownHolder) return;
    lock.freeFromMs = nowMs + maxBatchMs;
    lock.record(`token ${token} was released at ${nowMs} ms`);
  }

  onSend(to: NodeId, reply: LockMessage): void {
    const lock = this.#getLock(reply.key);
    const isReply = reply.type === "Granted" || reply.type === "Busy";
    const candidates = lock.attempts.filter(
      ({ worker, id, atMs }) =>
        isReply && worker === to && id === reply.id && atMs + maxBatchMs >= this.node.nowMs,
    );
    const attempt = candidates.find(({ isAnswered }) => !isAnswered) ?? candidates[0];
    assertThat(
      attempt !== undefined,
      anomalies.strayMessage.of(reply.key, to),
      `the service sent ${to} ${formatMessage(reply)}, but has no such Acquire to answer. ` +
        "Expected only replies that repeat an Acquire's key and id",
    );
    for (const each of candidates) each.isAnswered = true;
    const summary = `${to} asked for ${formatValue(reply.key)} with id ${attempt.id} at ${attempt.atMs} ms`;
    const restart = lock.restartMs === undefined ? "" : `, and the service restarted at ${lock.restartMs} ms`;
    const context = `${lock.history}${restart}, with leaseMs = ${this.config.leaseMs}`;
    if (reply.type === "Granted" && lock.isOvertaken(candidates[0] as Attempt, reply.token)) return;
    if (reply.type === "Granted") return this.#checkGrant(attempt, reply, summary, context);
    const isPlausible =
      candidates.some(({ mayBeBusy }) => mayBeBusy) ||
      lock.mayBeBusyFor(to, attempt.id, attempt.atMs) ||
      // The replies in a batch may leave in any order.
      lock.attempts.some(({ isAnswered }) => !isAnswered);
    const problem =
      attempt.atMs < lock.freeFromMs && !lock.isReleased ? anomalies.retryRefused : anomalies.lockNotFreed;
    assertThat(
      isPlausible,
      problem.of(reply.key, to),
      `${summary}, and ${context}. Expected Granted, got Busy`,
    );
  }

  #checkGrant(attempt: Attempt, { key, token }: Granted, summary: string, context: string): void {
    const lock = this.#getLock(key);
    const { worker, id, atMs } = attempt;
    const { nowMs } = this.node;
    const latest = lock.grants.at(-1);
    const isHolder = lock.isHolder(worker, id);
    assertThat(
      Number.isSafeInteger(token) && token > 0,
      anomalies.malformedMessage.of(key, worker),
      `${summary}. Expected a positive integer as the token, got ${formatValue(token)}`,
    );
    if (isHolder && token === latest?.token) {
      // Nobody else has had the lock since, so the service is late at worst.
      assertThat(
        atMs < lock.freeFromMs,
        anomalies.lockNotFreed.of(key, worker),
        `${summary}, and ${context}. Expected a token above ${token}, got the same one`,
      );
      if (lock.isReleased) return;
    } else {
      assertThat(
        !latest || token > latest.token,
        anomalies.tokenReused.of(key, worker, latest?.worker),
        `${summary}. The latest grant was to ${latest?.worker} with id ${latest?.id}, and ${context}. ` +
          `Expected ${nowMs < lock.heldUntilMs && !isHolder ? "Busy" : `a token above ${latest?.token}`}, got token ${token}`,
      );
      assertThat(
        nowMs >= lock.heldUntilMs,
        anomalies.leaseCutShort.of(key, worker),
        `${summary}, but ${context}. Expected ${isHolder ? "the same token" : "Busy"}, got token ${token}`,
      );
      lock.grants.push({ worker, id, token });
    }
    lock.isReleased = false;
    lock.mayHaveUnknownHolder = false;
    lock.heldUntilMs = Math.max(lock.heldUntilMs, atMs + this.config.leaseMs);
    lock.freeFromMs = nowMs + this.config.leaseMs + maxLateMs;
    lock.record(`token ${token} was granted at ${nowMs} ms`);
  }

  /** Checks that every lease lasts, and then ends. */
  finish(): void {
    if (this.faultWeights.crash > 0 && this.random.chance(0.5)) this.node.crash();
    for (const moment of ["held", "free"] as const) {
      for (const key of this.#keys) {
        this.probe(key, moment);
        this.node.settle();
      }
    }
  }
}
