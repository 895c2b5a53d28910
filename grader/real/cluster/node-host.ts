import { randomBytes } from "node:crypto";
import { app, type Json, type NodeId } from "#lib/sim";
import { explainError } from "../../runner/worker/explain-error.ts";
import { libModules } from "../../runner/worker/lib-modules.ts";
import { loadBundle } from "../../runner/worker/load-script.ts";
import { instantiateSubmission, loadSubmission } from "../../runner/worker/module-loader.ts";
import { FileDisk } from "../file-disk.ts";
import { NodeRuntime } from "../node-runtime.ts";
import type { ClientRequest } from "./api/store-client.ts";
import type { NodeStatus } from "./composite-node.ts";
import type { StoreProcessConfig } from "./node-protocol.ts";
import type { GatewayConfirmation } from "./operator.ts";
import { getStore } from "./stores/registry.ts";
import type { ChapterModules, StoreReply } from "./stores/store.ts";

export type HostResponse =
  | { readonly output: Json }
  /** Nothing has happened. Ask this node, or any if it is null. */
  | { readonly leader: NodeId | null }
  | { readonly unknown: string };

export interface NodeHostOptions {
  readonly config: StoreProcessConfig;
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  /** The file that is the node's disk. */
  readonly disk: string;
  /** To another node. */
  readonly send: (to: NodeId, message: unknown) => void;
  readonly onStatus: (status: NodeStatus) => void;
  /** What a gateway of chapter 18 tells the operator. */
  readonly onConfirmation?: (confirmation: GatewayConfirmation) => void;
  /** The learner's code can't go on. */
  readonly onFault: (reason: string, isNotStarted: boolean) => void;
}

const timeoutMs = { keys: 2_000, SQL: 20_000, none: 0 };

/** A node of a store in this process, with its clients. How messages get to it and away from it is up to its owner. */
export class NodeHost {
  readonly runtime: NodeRuntime;
  readonly disk: FileDisk;
  readonly #timeoutMs: number;
  readonly #waiting = new Map<string, (reply: StoreReply) => void>();

  private constructor(modules: ChapterModules, options: NodeHostOptions) {
    const { config, self, members, disk, send, onStatus, onConfirmation, onFault } = options;
    const store = getStore(config.slug);
    const implementedParts = new Set(config.implemented);
    const isImplemented = (part: string) => implementedParts.has(part);
    this.disk = new FileDisk(disk);
    this.#timeoutMs = timeoutMs[store.language];
    this.runtime = new NodeRuntime({
      self,
      peers: members,
      loadNode: async () => () =>
        store.createNode({ modules, self, members, electionMs: config.electionMs, isImplemented }),
      disk: this.disk,
      groupCommit: true,
      send: (to, message) => {
        if (to !== app) return send(to, message);
        const output = message as StoreReply | NodeStatus | GatewayConfirmation;
        if (output.type === "NodeStatus") onStatus(output);
        else if ("step" in output) onConfirmation?.(output);
        else this.#waiting.get(output.client)?.(output);
      },
      onFault({ message, error }) {
        const thrown = error instanceof Error ? error : { name: "AssertionFailure", message };
        const { message: explanation, where, status } = explainError(thrown);
        if (status === "not-started") onFault(explanation, true);
        else onFault(where === undefined ? message : `${explanation} (${where})`, false);
      },
    });
  }

  static async start(options: NodeHostOptions): Promise<NodeHost> {
    const host = new NodeHost(await instantiateChapters(options.config), options);
    await host.runtime.start();
    return host;
  }

  /** One client. If it has given up on a request, it goes on under another name, because the answer may still come. */
  createClient(): (request: ClientRequest) => Promise<HostResponse> {
    const createClientId = () => randomBytes(6).toString("hex");
    let [client, seq] = [createClientId(), 0];
    return (input) =>
      new Promise((resolve) => {
        const finish = (response: HostResponse) => {
          clearTimeout(timer);
          this.#waiting.delete(client);
          if ("unknown" in response) [client, seq] = [createClientId(), 0];
          resolve(response);
        };
        const giveUp = (reason: string) =>
          finish({ unknown: `${reason}: it may have happened, or may happen still` });
        const timer = setTimeout(
          () => giveUp(`no answer within ${this.#timeoutMs / 1_000} s`),
          this.#timeoutMs,
        );
        this.#waiting.set(client, (reply) => {
          if (reply.type === "Done") finish({ output: reply.output });
          else if (reply.type === "Redirect") finish({ leader: reply.leader });
          else giveUp("too few nodes have answered");
        });
        this.runtime.receive(app, { type: "StoreRequest", client, seq: ++seq, input });
      });
  }
}

/** Brings the chapters to life, each with module variables of its own. */
async function instantiateChapters({ submissions, protocols }: StoreProcessConfig): Promise<ChapterModules> {
  const exports: { [slug: string]: unknown } = {};
  for (const submission of submissions) {
    const protocol = loadBundle(protocols[submission.slug]!, (name) => libModules[name]);
    await loadSubmission(submission, { ...libModules, [`#protocol/${submission.slug}`]: protocol });
    // A store can't import a protocol's functions, because a handout may lack the chapter.
    exports[submission.slug] = Object.assign({}, await instantiateSubmission(submission.slug), protocol);
  }
  return exports;
}
