import type { KvInput } from "#lib/check";
import type { AnyNode, Json, NodeId } from "#lib/sim";

/** Client → store. A client has one request open at a time, and numbers its requests 1, 2, 3 and so on. */
export interface StoreRequest {
  readonly type: "StoreRequest";
  readonly client: string;
  readonly seq: number;
  /** A text is SQL. If it ends with ROLLBACK, nothing changes, and the results are those that there would be. */
  readonly input: KvInput | string;
}

/** Store → client: it is done. The output is that of `kv` in #lib/check, or for SQL the results of the statements. */
export interface StoreSuccess {
  readonly type: "Done";
  readonly client: string;
  readonly output: Json;
}

/** Store → client: nothing has happened. Ask this node, or any node if it is null. */
export interface StoreRedirect {
  readonly type: "Redirect";
  readonly client: string;
  readonly leader: NodeId | null;
}

/** Store → client: it may have happened, or may happen still. */
export interface StoreUnknownOutcome {
  readonly type: "Unknown";
  readonly client: string;
}

export type StoreReply = StoreSuccess | StoreRedirect | StoreUnknownOutcome;

/** What works and their protocols export, by their chapters: "12-raft". A chapter that the learner has skipped is missing. */
export interface ChapterModules {
  readonly [slug: string]: unknown;
}

export interface StoreConfig {
  readonly modules: ChapterModules;
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  /** The shortest election timeout. The longest is twice as long, and there are five heartbeats in it. */
  readonly electionMs: number;
  /** Whether a part of a chapter is written: "12.7". A store does without what only makes it better. */
  isImplemented(part: string): boolean;
}

/** The database of a chapter: the node that each machine runs. Its application sends it an `Ask`, and gets a `Reply`. */
export interface StoreDefinition {
  readonly slug: string;
  /** What its clients speak. Some nodes have no clients. */
  readonly language: "keys" | "SQL" | "none";
  /** How many machines it usually has, if not five. */
  readonly nodeCount?: number;
  /** The chapters whose work it runs, and the parts that it needs of each. It must have a stand-in for each chapter but its own. */
  readonly requires: { readonly [slug: string]: readonly string[] };
  createNode(config: StoreConfig): AnyNode;
}
