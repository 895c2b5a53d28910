import { randomBytes } from "node:crypto";
import { app, type Json, type NodeId } from "#lib/sim";
import { explainError } from "../../runner/worker/explain-error.ts";
import { libModules } from "../../runner/worker/lib-modules.ts";
import { loadBundle } from "../../runner/worker/load-script.ts";
import { instantiateSubmission, loadSubmission } from "../../runner/worker/module-loader.ts";
import { DiskFile } from "../file-disk.ts";
import { NodeRuntime } from "../node-runtime.ts";
import type { ClientRequest } from "./api/listener.ts";
import type { Standing } from "./composite-node.ts";
import type { StoreOrder } from "./node-protocol.ts";
import type { Confirmation } from "./operator.ts";
import { storeOf } from "./stores/registry.ts";
import type { Reply, Works } from "./stores/store.ts";

export type HostAnswer =
  | { readonly output: Json }
  /** Nothing has happened. Ask this node, or any if it is null. */
  | { readonly leader: NodeId | null }
  | { readonly unknown: string };

export interface HostOptions {
  readonly order: StoreOrder;
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  /** The file that is the node's disk. */
  readonly disk: string;
  /** To another node. */
  readonly send: (to: NodeId, message: unknown) => void;
  readonly onStanding: (standing: Standing) => void;
  /** What a gateway of chapter 18 tells the operator. */
  readonly onConfirmation?: (confirmation: Confirmation) => void;
  /** The learner's code can't go on. */
  readonly onFault: (why: string, isNotStarted: boolean) => void;
}

const patienceMs = { keys: 2_000, SQL: 20_000, nothing: 0 };

/** A node of a store in this process, with its clients. How messages get to it and away from it is up to its owner. */
export class NodeHost {
  readonly machine: NodeRuntime;
  readonly disk: DiskFile;
  readonly #patienceMs: number;
  readonly #waiting = new Map<string, (reply: Reply) => void>();

  private constructor(works: Works, options: HostOptions) {
    const { order, self, members, disk, send, onStanding, onConfirmation, onFault } = options;
    const store = storeOf(order.slug);
    const written = new Set(order.written);
    const has = (part: string) => written.has(part);
    this.disk = new DiskFile(disk);
    this.#patienceMs = patienceMs[store.speaks];
    this.machine = new NodeRuntime({
      self,
      peers: members,
      newLife: async () => () => store.node({ works, self, members, electionMs: order.electionMs, has }),
      disk: this.disk,
      sharesSyncs: true,
      send: (to, message) => {
        if (to !== app) return send(to, message);
        const heard = message as Reply | Standing | Confirmation;
        if (heard.type === "Standing") onStanding(heard);
        else if ("step" in heard) onConfirmation?.(heard);
        else this.#waiting.get(heard.client)?.(heard);
      },
      onFault({ message, error }) {
        const thrown = error instanceof Error ? error : { name: "AssertionFailure", message };
        const { message: sentence, where, status } = explainError(thrown);
        if (status === "not-started") onFault(sentence, true);
        else onFault(where === undefined ? message : `${sentence} (${where})`, false);
      },
    });
  }

  static async start(options: HostOptions): Promise<NodeHost> {
    const host = new NodeHost(await worksFrom(options.order), options);
    await host.machine.start();
    return host;
  }

  /** One client. If it has given up on a request, it goes on under another name, because the answer may still come. */
  newClient(): (wish: ClientRequest) => Promise<HostAnswer> {
    const newName = () => randomBytes(6).toString("hex");
    let [client, seq] = [newName(), 0];
    return (input) =>
      new Promise((done) => {
        const finish = (answer: HostAnswer) => {
          clearTimeout(timer);
          this.#waiting.delete(client);
          if ("unknown" in answer) [client, seq] = [newName(), 0];
          done(answer);
        };
        const giveUp = (why: string) =>
          finish({ unknown: `${why}: it may have happened, or may happen still` });
        const timer = setTimeout(
          () => giveUp(`no answer within ${this.#patienceMs / 1_000} s`),
          this.#patienceMs,
        );
        this.#waiting.set(client, (reply) => {
          if (reply.type === "Done") finish({ output: reply.output });
          else if (reply.type === "NotHere") finish({ leader: reply.leader });
          else giveUp("too few nodes have answered");
        });
        this.machine.receive(app, { type: "Ask", client, seq: ++seq, input });
      });
  }
}

/** Brings the chapters to life, each with module variables of its own. */
async function worksFrom({ works, protocols }: StoreOrder): Promise<Works> {
  const exports: { [slug: string]: unknown } = {};
  for (const work of works) {
    const protocol = loadBundle(protocols[work.slug]!, (name) => libModules[name]);
    await loadSubmission(work, { ...libModules, [`#protocol/${work.slug}`]: protocol });
    // A store can't import a protocol's functions, because a handout may lack the chapter.
    exports[work.slug] = Object.assign({}, await instantiateSubmission(work.slug), protocol);
  }
  return exports;
}
