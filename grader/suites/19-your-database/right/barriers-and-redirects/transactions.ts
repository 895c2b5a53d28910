import type { Component, HostContext } from "#lib/component";
import { app } from "#lib/sim";
import { parse, type Statement } from "#lib/sql";
import type { Executed, GatewayMessage, SerializationFailure, Timestamp } from "#protocol/14-distributed-sql";
import type { Transact } from "#protocol/19-your-database";

export type Outcome = Executed | SerializationFailure;

/** Without `startTs`, a step looks for the marker. With it, the step commits at that snapshot. */
interface Step {
  readonly request: Transact;
  readonly startTs?: Timestamp;
  readonly priorityTs?: Timestamp | undefined;
}

/** Each marker has its own table, so unrelated transactions don't contend for a catalog row. */
const markerTable = ({ client, seq }: Transact) => `$${client}_${seq}`;

/** Runs each `Transact` exactly once, by inserting a marker row in the same transaction. */
export class Transactions {
  readonly #gateway: Component<GatewayMessage>;
  readonly #steps = new Map<string, Step>();
  #incarnation = 0;
  #stepCount = 0;

  constructor(gateway: Component<GatewayMessage>) {
    this.#gateway = gateway;
  }

  start({ disk }: HostContext): void {
    this.#incarnation = (disk.get<number>("incarnation") ?? 0) + 1;
    disk.set("incarnation", this.#incarnation);
    disk.sync();
  }

  onTransact(ctx: HostContext, request: Transact): void {
    const table = markerTable(request);
    const isRunning = [...this.#steps.values()].some((step) => markerTable(step.request) === table);
    if (!isRunning) this.#run(ctx, { request });
  }

  onOutcome(ctx: HostContext, outcome: Outcome): void {
    const step = this.#steps.get(outcome.requestId);
    if (!step) return ctx.send(app, outcome);
    this.#steps.delete(outcome.requestId);
    const { request, priorityTs } = step;
    if (outcome.type === "SerializationFailure") return this.#run(ctx, { request, priorityTs });
    const [markers, _created, _inserted, ...results] = outcome.results;
    const reply = { type: "Transacted", client: request.client, seq: request.seq };
    if (step.startTs !== undefined) return ctx.send(app, { ...reply, results });
    if (Array.isArray(markers) && markers.length > 0) return ctx.send(app, { ...reply, results: null });
    this.#run(ctx, { request, startTs: outcome.startTs!, priorityTs: priorityTs ?? outcome.startTs });
  }

  #run(ctx: HostContext, step: Step): void {
    const { request, startTs, priorityTs } = step;
    const table = markerTable(request);
    const id = "done";
    const sql: Statement[] = [{ type: "Select", table, id }];
    if (startTs !== undefined) {
      sql.push({ type: "CreateTable", table }, { type: "Insert", table, id, row: { id } });
      sql.push(...(typeof request.sql === "string" ? parse(request.sql) : request.sql));
    }
    const snapshot = startTs === undefined ? {} : { startTs, priorityTs: priorityTs! };
    const interactive = { isolation: "serializable", ...snapshot } as const;
    const requestId = `$${ctx.self}.${this.#incarnation}.${++this.#stepCount}`;
    this.#steps.set(requestId, step);
    this.#gateway.receive(ctx, app, { type: "Execute", requestId, sql, interactive });
  }
}
