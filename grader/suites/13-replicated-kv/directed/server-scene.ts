import { type DirectedRun, type RunContext, vary } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, Operation, Request, ServerMessage } from "#protocol/13-replicated-kv";
import { maxLateMs } from "../model/expiries.ts";
import type { ModelLog } from "../model/log.ts";
import { type ServerFeatures, ServerModel } from "../model/server.ts";
import { type ServerDriver, self } from "../model/server-view.ts";
import { listKeys, type WorkloadStep } from "./workload.ts";

/** The position of the first client that the workload doesn't use. */
const firstSpareClient = 4;

/** A server, and the moves that directed runs make around it. The model's rules judge them. */
export class ServerScene {
  readonly run: RunContext;
  readonly model: ServerModel;
  readonly node: ServerDriver;
  readonly log: ModelLog;
  readonly features: ServerFeatures;
  readonly keys = listKeys();
  /** The key that most requests are for. */
  readonly key = this.keys[0];
  #valueCount = 10;

  constructor(work: Exercise, features: ServerFeatures, run: RunContext) {
    const { model, node } = run.startNode<ServerMessage, ServerModel>(
      (random, driver) => new ServerModel(work, random, driver, features),
    );
    this.run = run;
    this.model = model;
    this.node = node;
    this.log = model.log;
    this.features = features;
    this.log.announce();
    this.settle();
  }

  /** Waits until the server must have acted on everything so far, and until that is strictly in the past. */
  settle(): void {
    this.node.settle();
    this.node.advance(1);
  }

  /** Starts a term, and tells the server. Its proposals are lost, but its ReadIndex requests can still be confirmed. */
  elect(leader: NodeId): void {
    this.log.elect(leader, this.model.grantedLeaseMs);
    this.log.announce();
  }

  createPut(ttlMs?: number, key = this.key): Operation {
    return { op: "put", key, value: vary(`v${++this.#valueCount}`), ...(ttlMs !== undefined && { ttlMs }) };
  }

  /** Sends a new request, from the client at `position` or the next one that is free. */
  send(operation: Operation, position = firstSpareClient): void {
    const request = this.model.clients.createRequest(operation, position) as Request;
    this.node.deliver(request.client, request);
  }

  get(key = this.key): void {
    this.send({ op: "get", key });
  }

  /** Has the client at `position` repeat its latest request, if it has made one. */
  retry(position: number): void {
    const { ids, latest } = this.model.clients;
    const request = latest.get(ids[position] as NodeId);
    if (request) this.node.deliver(request.client, request);
  }

  watch(position: number, prefix: string, fromRevision: number): void {
    this.node.deliver(this.model.clients.ids[position] as NodeId, { type: "Watch", prefix, fromRevision });
  }

  /** Has the server propose a request, and commits it. The server hasn't applied it yet. */
  commit(operation: Operation, position?: number): void {
    this.send(operation, position);
    this.settle();
    this.log.commit();
  }

  /** Has another leader commit these steps, and answer their clients. */
  commitElsewhere(...steps: WorkloadStep[]): void {
    const { clients } = this.model;
    for (const step of steps) {
      if ("expire" in step) {
        const revision = this.log.state.findChange(step.expire)?.revision as number;
        this.log.append({ type: "Expire", key: step.expire, revision });
        continue;
      }
      const request = clients.createRequest(step.operation, step.client) as Request;
      clients.serveElsewhere(request);
      clients.onReply(request.client, request.seq);
    }
  }

  /** Delivers up to `count` committed entries at once. */
  apply(count = Number.POSITIVE_INFINITY): void {
    for (let i = 0; i < count && this.log.nextRecord; i++) this.log.applyNext();
  }

  /** Skips up to `count` committed entries with a snapshot. */
  restore(count = Number.POSITIVE_INFINITY): void {
    const { records, view } = this.log;
    const target = records
      .filter(({ index }) => index > view.applied.index)
      .slice(0, count)
      .at(-1);
    if (target) this.log.restore(() => this.model.createNode(), target);
  }

  takeSnapshot(): void {
    this.node.deliver(app, { type: "TakeSnapshot" });
  }

  /** Confirms the oldest or the newest ReadIndex that is outstanding. */
  confirm(which: "oldest" | "newest" = "oldest"): void {
    const { log } = this;
    log.confirm(which === "oldest" ? 0 : log.confirmable.length - 1, this.model.grantedLeaseMs);
  }

  /** Has the log deliver what it owes the server, one message at a time, with the confirmations first. */
  drain(): void {
    const { log } = this;
    // A get may have to wait for one ReadIndex before the server sends its own.
    for (let round = 0; round < 2; round++) {
      this.settle();
      for (let count = log.confirmable.length; count > 0; count--) {
        this.confirm();
        this.settle();
      }
      log.commit();
      while (log.nextRecord) {
        log.applyNext();
        this.settle();
      }
    }
  }

  /** Makes the server the leader, and reads every key. */
  readAll(): void {
    if (this.log.leader !== self) this.elect(self);
    this.drain();
    for (const key of this.keys) this.get(key);
    this.drain();
  }

  /** Waits until a leader must have proposed an Expire for every TTL. */
  awaitExpiries(): void {
    const ttls = this.keys.map((key) => this.log.state.findChange(key)?.ttlMs ?? 0);
    this.node.advance(Math.max(...ttls) + maxLateMs);
  }
}

/** A starting state, or an event that takes no time unless it says so. */
export interface ServerStep {
  /** Describes the step for a failure message. */
  readonly text: string;
  run(scene: ServerScene): void;
}

/** The parts of a sweep. */
export interface ServerSweep {
  readonly starts: readonly ServerStep[];
  /** Each element lists events that happen in the same millisecond. */
  readonly bursts: readonly (readonly ServerStep[])[];
  readonly probe: ServerStep;
}

/** Returns every ordered pair of the events. */
export function listPairs(events: readonly ServerStep[]): ServerStep[][] {
  return events.flatMap((first) => events.map((second) => [first, second]));
}

/** Returns a script for each start and each burst. */
export function sweepServer(
  work: Exercise,
  features: ServerFeatures,
  { starts, bursts, probe }: ServerSweep,
): DirectedRun[] {
  return starts.flatMap((start) =>
    bursts.map(
      (burst): DirectedRun =>
        (run) => {
          const scene = new ServerScene(work, features, run);
          run.step(start.text);
          start.run(scene);
          scene.settle();
          for (const [i, event] of burst.entries()) {
            run.step(`${i > 0 ? "in the same millisecond, " : ""}${event.text}`);
            event.run(scene);
          }
          scene.settle();
          run.step(probe.text);
          probe.run(scene);
        },
    ),
  );
}
