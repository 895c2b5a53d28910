import { assertThat, fail } from "#engine/testkit/index.ts";
import type { Json, NodeId } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Command, NotLeader, Reply, Request, ServerConfig } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import type { ModelClients } from "./clients.ts";
import { describeCommand, isEqual } from "./kv-state.ts";
import type { ModelLog } from "./log.ts";
import { type Exchange, ReadContract } from "./reads.ts";
import { type ServerView, self } from "./server-view.ts";

/** The rules for one incarnation's responses to clients. */
export class RequestContract {
  readonly reads: ReadContract;
  readonly #log: ModelLog;
  readonly #view: ServerView;
  readonly #config: ServerConfig;
  readonly #exchanges = new Map<string, Exchange>();
  readonly #clients: ModelClients;
  readonly #gradesFastReads: boolean;

  constructor(log: ModelLog, clients: ModelClients, config: ServerConfig, gradesFastReads: boolean) {
    this.#gradesFastReads = gradesFastReads;
    this.#log = log;
    this.#view = log.view;
    this.#clients = clients;
    this.#config = config;
    this.reads = new ReadContract(log, config);
  }

  /** Returns the exchange for a request that the server has just received, from the client or from the log. */
  #open(command: Request | Command): Exchange {
    const { client, seq } = command;
    const exchange: Exchange = this.#exchanges.get(`${client} ${seq}`) ?? {
      command,
      responses: [],
      isAnswered: () =>
        this.#clients.hasMovedOn(command) || exchange.responses.some(({ type }) => type === "Reply"),
    };
    this.#exchanges.set(`${client} ${seq}`, exchange);
    return exchange;
  }

  #bypassesLog({ operation }: Request | Command): boolean {
    return operation.op === "get" && this.#config.reads !== "log";
  }

  onRequest(request: Request): void {
    const view = this.#view;
    const exchange = this.#open(request);
    const { current } = view;
    exchange.responses = [];
    if (this.#bypassesLog(request)) this.reads.onGet(exchange, this.#gradesFastReads);
    if (!view.isSettled) return;
    if (current.leader !== self) return this.#expectRedirect(exchange);
    if (this.#bypassesLog(request)) return;
    view.node.expectWithin(
      0,
      () => !view.isLeading(current) || exchange.isAnswered() || this.#isInFlight(request),
      anomalies.droppedRequest.of(request.client),
      () =>
        `n1 leads term ${current.term} and got ${describeCommand(request)}, ` +
        "of which it has no proposal in flight in this term. Expected a Propose, got none",
    );
  }

  #isInFlight({ client, seq }: Request): boolean {
    const { current, applied } = this.#view;
    const proposal = this.#log.proposals.findLast(
      ({ entry }) => entry.type === "Command" && entry.client === client && entry.seq === seq,
    );
    return proposal?.leadership === current && (proposal.index ?? Number.POSITIVE_INFINITY) > applied.index;
  }

  #expectRedirect(exchange: Exchange): void {
    const { current, node } = this.#view;
    const listNamed = () =>
      exchange.responses.flatMap((sent) => (sent.type === "NotLeader" ? [sent.leader] : []));
    const belief = current.leader
      ? `${current.leader} leads term ${current.term}, the highest that n1 knows of`
      : "n1 knows of no leader";
    node.expectWithin(
      0,
      () => this.#view.current !== current || exchange.isAnswered() || listNamed().includes(current.leader),
      anomalies.wrongRedirect.of(exchange.command.client),
      () =>
        `${belief}, and n1 got ${describeCommand(exchange.command)}. Expected NotLeader with leader ` +
        `= ${current.leader}, got ${listNamed().length > 0 ? `leader = ${listNamed()[0]}` : "none"}`,
    );
  }

  onApply(command: Command): void {
    const view = this.#view;
    const exchange = this.#open(command);
    const { current } = view;
    if (!view.isSettled) return;
    view.node.expectWithin(
      0,
      () => !view.isLeading(current) || exchange.isAnswered(),
      anomalies.missingReply.of(command.client),
      () =>
        `n1 leads term ${current.term}, and has applied ${describeCommand(command)}. Expected a Reply, got none`,
    );
  }

  onRefused(command: Command): void {
    const exchange = this.#open(command);
    this.#view.node.expectWithin(
      0,
      () => exchange.responses.length > 0 || exchange.isAnswered(),
      anomalies.wrongRedirect.of(command.client),
      () => `the log refused ${describeCommand(command)}. Expected n1 to send NotLeader, got nothing`,
    );
  }

  checkProposal(entry: Command): void {
    const exchange = this.#exchanges.get(`${entry.client} ${entry.seq}`);
    if (!exchange || !isEqual(exchange.command.operation, entry.operation))
      fail(
        anomalies.alteredCommand.of(entry.client),
        `n1 proposed ${formatValue(entry, 200)}. Expected a Command with the client, seq and operation of a request`,
      );
    exchange.isProposed = true;
    if (this.#gradesFastReads && this.#bypassesLog(entry))
      fail(
        anomalies.loggedRead.of(entry.client),
        `n1 proposed ${describeCommand(entry)}. Expected gets to bypass the log, because config.reads is "${this.#config.reads}"`,
      );
  }

  checkResponse(client: NodeId, response: Reply | NotLeader): void {
    const exchange = this.#exchanges.get(`${client} ${response.seq}`);
    exchange?.responses.push(response);
    if (response.type === "NotLeader") {
      assertThat(
        response.leader !== self,
        anomalies.wrongRedirect.of(client),
        `n1's NotLeader to ${client} names n1. Expected another server or null`,
      );
    } else this.#checkReply(client, response, exchange);
  }

  #checkReply(client: NodeId, { seq, result }: Reply, exchange: Exchange | undefined): void {
    const { records, state } = this.#log;
    const view = this.#view;
    const record = records.find(
      ({ entry }) => entry.type === "Command" && entry.client === client && entry.seq === seq,
    );
    if (!record || record.index > view.applied.index) {
      if (exchange && this.#bypassesLog(exchange.command)) return this.reads.checkReply(exchange, result);
      const request = exchange ? describeCommand(exchange.command) : `${client}'s request ${seq}`;
      fail(
        anomalies.earlyAcknowledgment.of(client),
        `n1 replied to ${request}. Expected no Reply until it has applied that command`,
      );
    }
    const command = record.entry as Command;
    if (this.#config.reads === "lease" && record.term === view.current.term && !view.mayBelieveIn(self))
      fail(
        anomalies.possibleStaleRead.of(client),
        `n1 replied to ${describeCommand(command)} while ${view.current.leader} leads, ` +
          "and may not have applied it. With leases, expected only the leader to reply",
      );
    if (isEqual(result, record.result) || this.#clients.hasMovedOn(command)) return;
    const { op, key } = command.operation;
    const later: Json[] = view.progress
      .filter(({ index }) => index > record.index)
      .map(({ revision }) => state.read(key, revision));
    // A get is still linearizable if it reads the key again later.
    if (op === "get" && later.some((value) => isEqual(value, result))) return;
    const before = state.read(key, records[records.indexOf(record) - 1]?.revision ?? 0);
    fail(
      anomalies.wrongResult.of(client, key, typeof before === "string" ? before : undefined),
      `${describeCommand(command)} committed at index ${record.index}, when ${formatValue(key)} was ` +
        `${formatValue(before)}. Expected n1 to reply ${formatComparison(result, record.result)}`,
    );
  }
}
