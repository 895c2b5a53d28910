import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, NodeId, Violation } from "#lib/sim";
import type { Exercise, FailoverDone } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { FailoverChecker } from "./failover-checker.ts";
import { CoordinationService, Server, type ServerMessage, servers } from "./server.ts";

export interface FailoverClusterOptions {
  readonly syncFollowers: number;
  readonly allowLoss: boolean;
  /**
   * Each failover manager, with its operator's delay before each request, counted from the previous reply.
   */
  readonly managers: { readonly [id: NodeId]: readonly number[] };
  /**
   * How many orders each server's application places. It uses its own server, whether or not that is the
   * leader.
   */
  readonly orderCounts: { readonly [server: NodeId]: number };
  /** The maximum pause between two orders. */
  readonly thinkMs: number;
  readonly phaseTimeoutMs: number;
}

/**
 * Builds three reference servers with their applications, a coordination service, and the learner's managers.
 */
export function createFailoverCluster(
  setting: ScenarioContext,
  plan: FailoverClusterOptions,
): Cluster<Exercise> {
  const history = new History<number, number>();
  const clients = Object.entries(plan.orderCounts).map(
    ([id, orders]) => [id, createClient(id, orders, plan, history, setting)] as const,
  );
  const operators = Object.entries(plan.managers).map(
    ([id, pauses]) => [id, new Operator(id, pauses, (index) => setting.shouldIssue(id, index))] as const,
  );
  const checker = new FailoverChecker(plan);
  const { syncFollowers, allowLoss, phaseTimeoutMs } = plan;
  const config = { coordinationService: "a", servers, syncFollowers, allowLoss, phaseTimeoutMs, retryMs: 80 };
  return {
    nodes: {
      ...Object.fromEntries(
        servers.map((id) => [id, () => new Server({ servers, syncFollowers, pollMs: 60 }) as never]),
      ),
      ...Object.fromEntries(
        operators.map(([id]) => [id, (work: Exercise) => new work.FailoverManager(config) as never]),
      ),
      a: () => new CoordinationService() as never,
    },
    applications: Object.fromEntries([...clients, ...operators]) as never,
    invariants: checker.invariants,
    eventually: [
      {
        anomaly: anomalies.stalledFailover,
        check: () =>
          operators.map(([, operator]) => operator.checkDone()).find((result) => result !== true) ?? true,
      },
      {
        anomaly: anomalies.strandedServer,
        check: () => {
          const isBusy = clients.some(([, client]) => !client.isDone);
          return isBusy ? "an application still has orders to place." : checker.checkConverged();
        },
      },
    ],
    history: history as never,
    completed: () =>
      history.count("ok") + operators.reduce((sum, [, operator]) => sum + operator.reports.length, 0),
  };
}

function createClient(
  id: NodeId,
  orders: number,
  { thinkMs }: FailoverClusterOptions,
  history: History<number, number>,
  setting: ScenarioContext,
): SequentialClient<number, number, ServerMessage> {
  return new SequentialClient<number, number, ServerMessage>({
    process: id,
    history,
    random: setting.random(id),
    thinkMs,
    timeoutMs: 400,
    shouldIssue: (index) => setting.shouldIssue(id, index),
    next: (index) => (index < orders ? index + 1 : undefined),
    request: (operation) => ({ to: id, message: { type: "Order", id: operation.id + 1 } }),
    response(message, operation) {
      if (!("id" in message) || message.id !== operation.id + 1) return undefined;
      return message.type === "Accepted" ? { outcome: "ok", output: message.epoch } : { outcome: "fail" };
    },
  });
}

/** Requests a series of failovers, retransmitting each request until it is answered. */
class Operator implements Application<ServerMessage, "retry"> {
  readonly reports: FailoverDone[] = [];
  readonly #self: NodeId;
  readonly #pauses: readonly number[];
  readonly #shouldIssue: (index: number) => boolean;
  #index = 0;
  #isPending = false;

  constructor(self: NodeId, pauses: readonly number[], shouldIssue: (index: number) => boolean) {
    this.#self = self;
    this.#pauses = pauses;
    this.#shouldIssue = shouldIssue;
  }

  checkDone(): true | Violation {
    if (this.#index === this.#pauses.length) return true;
    return {
      text: `the operator of ${this.#self} sent StartFailover, but never got FailoverDone.`,
      about: [this.#self],
    };
  }

  onStart(ctx: Context<ServerMessage, "retry">): void {
    while (this.#index < this.#pauses.length && !this.#shouldIssue(this.#index)) this.#index++;
    const pauseMs = this.#pauses[this.#index];
    if (pauseMs !== undefined) ctx.setTimer("retry", pauseMs);
  }

  onTimer(ctx: Context<ServerMessage, "retry">): void {
    this.#isPending = true;
    ctx.send(this.#self, { type: "StartFailover" });
    ctx.setTimer("retry", 400);
  }

  onMessage(ctx: Context<ServerMessage, "retry">, _from: NodeId, message: ServerMessage): void {
    if (message.type !== "FailoverDone" || !this.#isPending) return;
    this.reports.push(message);
    this.#isPending = false;
    this.#index++;
    ctx.cancelTimer("retry");
    this.onStart(ctx);
  }
}
