import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Json } from "#lib/sim";
import type { Exercise, Revision, RevisionId } from "#protocol/16-nosql-models";
import type { Doing } from "../node-runtime.ts";
import type { EventLog } from "../suite/event-log.ts";
import { Broken } from "../suite/result.ts";

interface Reply {
  readonly status?: number;
  readonly value: unknown;
}

type Body = { readonly [field: string]: unknown };

/** A revision as CouchDB writes it: the fields of the document, and names that begin with "_". */
interface Written extends Body {
  readonly _id: string;
  readonly _deleted?: boolean;
  readonly _revisions: { readonly start: number; readonly ids: readonly string[] };
}

/**
 * A server that replicates as CouchDB does: https://docs.couchdb.org/en/stable/replication/protocol.html. The learner's `merge` and `winner`
 * decide what becomes of the documents.
 */
export class ReplicaEndpoint {
  /** What the learner's code has thrown. PouchDB only hears that the server has failed. */
  fault: Broken | undefined;
  readonly #work: Exercise;
  readonly #story: EventLog;
  readonly #doing: Doing;
  readonly #leaves = new Map<string, readonly Revision[]>();
  /** The ids of the documents, in the order of their changes. */
  readonly #changed: string[] = [];
  readonly #checkpoints = new Map<string, Body>();
  readonly #server: Server;

  constructor(work: Exercise, story: EventLog, doing: Doing) {
    this.#work = work;
    this.#story = story;
    this.#doing = doing;
    this.#server = createServer(async (request, response) => {
      const { status = 200, value } = await this.#answer(request);
      response.writeHead(status, { "content-type": "application/json" });
      response.end(JSON.stringify(value));
    });
  }

  async open(): Promise<string> {
    await new Promise<void>((done) => this.#server.listen(0, "127.0.0.1", done));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/documents`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  leaves(id: string): readonly Revision[] {
    return this.#leaves.get(id) ?? [];
  }

  /** Calls one of the learner's functions. */
  decide<Result>(name: string, call: (work: Exercise) => Result): Result {
    this.#doing(name);
    try {
      return call(this.#work);
    } catch (error) {
      this.fault ??= Broken.by(error as Error);
      throw this.fault;
    } finally {
      this.#doing(undefined);
    }
  }

  async #answer(request: IncomingMessage): Promise<Reply> {
    let text = "";
    for await (const piece of request) text += piece;
    const url = new URL(request.url ?? "/", "http://hub");
    const path = url.pathname.split("/").slice(2).map(decodeURIComponent).join("/");
    try {
      return this.#handle(path, url.searchParams, (text === "" ? undefined : JSON.parse(text)) as never);
    } catch (error) {
      return { status: 500, value: { error: String(error) } };
    }
  }

  #handle(path: string, words: URLSearchParams, body: never): Reply {
    if (path === "") return { value: { db_name: "documents", update_seq: this.#changed.length } };
    if (path === "_changes") return { value: this.#changesFrom(Number(words.get("since") ?? 0)) };
    if (path === "_revs_diff") return { value: this.#missing(body) };
    if (path === "_bulk_docs") return this.#take(body);
    if (path === "_bulk_get") return { value: this.#give(body) };
    const checkpoint = this.#checkpoints.get(path);
    if (body !== undefined) {
      this.#checkpoints.set(path, { ...(body as Body), _rev: "0-1" });
      return { status: 201, value: { ok: true, id: path, rev: "0-1" } };
    }
    return checkpoint ? { value: checkpoint } : { status: 404, value: { error: "not_found" } };
  }

  #changesFrom(since: number): unknown {
    const results = this.#changed.flatMap((id, i) => {
      const isLast = this.#changed.lastIndexOf(id) === i;
      const changes = this.leaves(id).map(({ line }) => ({ rev: line[0] }));
      return i >= since && isLast ? [{ seq: i + 1, id, changes }] : [];
    });
    return { results, last_seq: this.#changed.length };
  }

  #missing(asked: { readonly [id: string]: readonly RevisionId[] }): unknown {
    const missing = Object.entries(asked).map(([id, revisions]) => {
      const isKnown = (revision: RevisionId) => this.leaves(id).some(({ line }) => line.includes(revision));
      return [id, { missing: revisions.filter((revision) => !isKnown(revision)) }] as const;
    });
    return Object.fromEntries(missing.filter(([, it]) => it.missing.length > 0));
  }

  #take({ docs }: { readonly docs: readonly Written[] }): Reply {
    for (const { _id: id, _rev, _revisions, _deleted, ...body } of docs) {
      const line = _revisions.ids.map((hash, i) => `${_revisions.start - i}-${hash}`);
      const revision: Revision = { line, isDeleted: _deleted === true, body: body as Json };
      const leaves = this.decide("merge", ({ merge }) => merge(this.leaves(id), revision));
      this.#story.add(
        `${id}: ${line[0]} arrives, and the leaves are ${leaves.map((it) => it.line[0]).join(", ")}`,
      );
      this.#leaves.set(id, leaves);
      this.#changed.push(id);
    }
    return { status: 201, value: [] };
  }

  #give({ docs }: { readonly docs: readonly { readonly id: string; readonly rev: string }[] }): unknown {
    const results = docs.map(({ id, rev }) => {
      const leaf = this.leaves(id).find(({ line }) => line[0] === rev);
      if (!leaf) return { id, docs: [{ error: { id, rev, error: "not_found", reason: "missing" } }] };
      const ids = leaf.line.map((it) => it.slice(it.indexOf("-") + 1));
      const ok = {
        ...(leaf.body as Body),
        _id: id,
        _rev: rev,
        ...(leaf.isDeleted && { _deleted: true }),
        _revisions: { start: Number.parseInt(rev, 10), ids },
      };
      return { id, docs: [{ ok }] };
    });
    return { results };
  }
}
