import { historyInvariant, registerTransactions, toInvariants } from "#lib/check";
import { History } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Invariant, NodeId, SimEvent } from "#lib/sim";
import type { Exercise, Placement, TransactionId } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import {
  BankClients,
  type BankHistory,
  type BankRequest,
  type ClientPlan,
  type Observation,
} from "./bank-clients.ts";
import { atomicity, type Message, unanimityPerResult } from "./invariants.ts";

export const placement: Placement = { ann: "p1", bob: "p1", cat: "p2", dan: "p2", eve: "p3", fay: "p3" };
export const accountNames = Object.keys(placement);
export const initialBalance = 100;
export const timeouts = { retryMs: 200, voteTimeoutMs: 300 };

/** A client's plan, before the scenario supplies its randomness. */
export type ClientSpec = Omit<ClientPlan, "shouldIssue" | "random">;

export interface BankPlan {
  /** The clients of each coordinator. */
  readonly clients: { readonly [coordinator: NodeId]: readonly ClientSpec[] };
  readonly cooperativeTermination: boolean;
}

/** Builds a cluster of three participants with two accounts each, plus the plan's coordinators and clients. */
export function bankCluster(setting: ScenarioContext, plan: BankPlan): Cluster<Exercise> {
  const history: BankHistory = new History();
  const total = initialBalance * accountNames.length;
  const clientsByCoordinator = Object.entries(plan.clients).map(
    ([coordinator, plans]): [NodeId, BankClients] => {
      const all = plans.map((client) => ({
        ...client,
        shouldIssue: (index: number) =>
          client.retriesUntilCommit === true || setting.shouldIssue(client.name, index),
        random: setting.random(client.name),
      }));
      return [coordinator, new BankClients(all, placement, total, history)];
    },
  );
  const clients = clientsByCoordinator.map(([, application]) => application);
  const votes = new VoteTracker();
  const coordinators = clientsByCoordinator.map(
    ([id]) => [id, (work: Exercise) => new work.Coordinator(timeouts)] as const,
  );
  const participants = ["p1", "p2", "p3"].map((id) => {
    const accounts = Object.fromEntries(
      accountNames.filter((name) => placement[name] === id).map((name) => [name, initialBalance]),
    );
    const config = {
      accounts,
      retryMs: timeouts.retryMs,
      cooperativeTermination: plan.cooperativeTermination,
    };
    return [id, (work: Exercise) => new work.Participant(config)] as const;
  });
  return {
    nodes: Object.fromEntries([...coordinators, ...participants]) as Cluster<Exercise>["nodes"],
    applications: {
      ...Object.fromEntries(clientsByCoordinator),
      p1: silentApplication,
      p2: silentApplication,
      p3: silentApplication,
    } as never,
    history: history as History<unknown, unknown>,
    invariants: [
      votes,
      ...toInvariants([atomicity(), unanimityPerResult()], "messages").map(focusOnTransaction),
      conservation(clients),
      completeResults(clients),
      exactlyOnce(clients),
      historyInvariant(anomalies.unserializable, () =>
        registerTransactions(history.operations, "serializable"),
      ),
    ],
    eventually: [
      {
        anomaly: anomalies.stuckTransaction,
        check() {
          const missing = clients
            .map((group) => group.describeUnfinished())
            .find((text) => text !== undefined);
          if (missing === undefined) return true;
          if (!votes.lastNo) return `${missing} No participant has voted no.`;
          const { node, id } = votes.lastNo;
          const text =
            `${missing} The last no vote came from ${node}, on ${id}, ` +
            "so check whether it is still in doubt about an earlier transaction.";
          return { text, about: [node, ...votes.listUndecided(node).slice(0, 1)] };
        },
      },
    ],
    completed: () => clients.reduce((sum, { committed }) => sum + committed, 0),
  };
}

/** Makes the trace of a violation show the transactions that the offending event sent messages about. */
function focusOnTransaction(invariant: Invariant): Invariant {
  return {
    anomaly: invariant.anomaly,
    onEvent(event, sim) {
      const violation = invariant.onEvent?.(event, sim);
      if (!violation) return undefined;
      const messages = event.effects.flatMap((effect) =>
        effect.effect === "send" ? [effect.message as Message] : [],
      );
      const about = messages.flatMap((message) => ("id" in message ? [message.id] : []));
      return typeof violation === "string" ? { text: violation, about } : { about, ...violation };
    },
  };
}

/** Never fails. It remembers the last no vote and the undecided yes votes, to help explain a run that gets stuck. */
class VoteTracker implements Invariant {
  readonly anomaly = anomalies.stuckTransaction;
  lastNo: { readonly node: NodeId; readonly id: TransactionId } | undefined;
  readonly #undecided = new Map<NodeId, Set<TransactionId>>();

  /** Lists the transactions that a participant has voted yes on, and whose outcome it hasn't reported, oldest first. */
  listUndecided(node: NodeId): TransactionId[] {
    return [...(this.#undecided.get(node) ?? [])];
  }

  onEvent(event: SimEvent): undefined {
    for (const effect of event.inApp ? [] : event.effects) {
      if (effect.effect !== "send") continue;
      const message = effect.message as Message;
      if (message.type === "Decided") this.#undecided.get(event.node)?.delete(message.id);
      if (message.type !== "Vote") continue;
      if (message.yes)
        this.#undecided.set(event.node, (this.#undecided.get(event.node) ?? new Set()).add(message.id));
      else this.lastNo = { node: event.node, id: message.id };
    }
  }
}

/** A participant's application, which ignores its messages. */
export const silentApplication = { onMessage: () => {} };

/** Checks that every committed audit of all the accounts finds all the money. */
function conservation(clients: readonly BankClients[]): Invariant {
  return {
    anomaly: anomalies.wrongTotal,
    onEvent: () => clients.find(({ wrongTotal }) => wrongTotal !== undefined)?.wrongTotal,
  };
}

function completeResults(clients: readonly BankClients[]): Invariant {
  return {
    anomaly: anomalies.wrongResult,
    onEvent: () => clients.find(({ missingResult }) => missingResult !== undefined)?.missingResult,
  };
}

/** Checks that each balance equals the one that its writer read, plus the amount that it added. */
function exactlyOnce(clients: readonly BankClients[]): Invariant {
  return {
    anomaly: anomalies.wrongBalance,
    onEnd() {
      const all = clients.flatMap(({ observations }) => observations);
      const writes = new Map(
        all.flatMap((read) =>
          read.writeRef === undefined ? [] : [[`${read.account} by ${read.writeRef}`, read] as const],
        ),
      );
      for (const read of all) {
        const writer = writes.get(`${read.account} by ${read.ref}`);
        const expected =
          read.ref === null ? initialBalance : writer ? writer.balance + writer.amount : undefined;
        if (expected === undefined || expected === read.balance) continue;
        return {
          text: describeWrongBalance(read, writer, expected),
          anomaly: anomalies.wrongBalance.of(read.account),
          about: [read.account, placement[read.account], writer?.writeRef].filter(
            (name) => name !== undefined,
          ),
          operations: [...(writer ? [writer.operation.id] : []), read.operation.id],
        };
      }
      return undefined;
    },
  };
}

function describeWrongBalance(
  { account, balance, ref }: Observation,
  writer: Observation | undefined,
  expected: number,
): string {
  if (!writer) return `${account} was read before any write: expected ${initialBalance}, got ${balance}.`;
  const added = `${ref} read ${account} = ${writer.balance} and added ${writer.amount}`;
  return `${added}. The next transaction's read: expected ${expected}, got ${balance}.`;
}

/** Generates a transfer between two or three accounts or, every third time, an audit. */
export function generateRequest(index: number, random: Random): BankRequest {
  if (index % 3 === 2) return { audit: accountNames };
  const shuffled = [...accountNames];
  const chosen = Array.from({ length: random.chance(0.3) ? 3 : 2 }, () => {
    return shuffled.splice(random.int(shuffled.length), 1)[0] as string;
  });
  const amount = random.between(1, 40);
  const [from = "", to = "", third] = chosen;
  if (third === undefined) return { postings: toPostings({ [from]: -amount, [to]: amount }) };
  return { postings: toPostings({ [from]: -2 * amount, [to]: amount, [third]: amount }) };
}

export function toPostings(amounts: {
  readonly [account: string]: number;
}): { account: string; amount: number }[] {
  return Object.entries(amounts).map(([account, amount]) => ({ account, amount }));
}

/** Returns a client that starts at `fromMs`, and retries a full audit until it commits. */
export function finalAudit(fromMs: number): ClientSpec {
  return {
    name: "last",
    next: () => ({ audit: accountNames }),
    thinkMs: 200,
    fromMs,
    retriesUntilCommit: true,
  };
}

/** Returns a client that submits `count` random requests. */
export function randomClient(name: string, count: number, thinkMs: number): ClientSpec {
  return {
    name,
    thinkMs,
    next: (index, random) => (index < count ? generateRequest(index, random) : undefined),
  };
}

/** Returns a client that submits the given requests in order. */
export function scriptedClient(name: string, requests: readonly BankRequest[], fromMs = 0): ClientSpec {
  return { name, thinkMs: 0, fromMs, next: (index) => requests[index] };
}
