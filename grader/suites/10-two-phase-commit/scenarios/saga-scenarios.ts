/* The clusters of 10.7: three services with one account each, and applications that start sagas. */

import { type Cluster, faultKinds, type ScenarioContext, scenario } from "#lib/nemesis";
import {
  type Application,
  type Context,
  canonical,
  type Invariant,
  type NodeId,
  type Violation,
} from "#lib/sim";
import type { Exercise, SagaResult, SagaStep, ServiceMessage } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";

const owners: { readonly [account: string]: NodeId } = { ann: "p1", cat: "p2", eve: "p3" };
const openingBalance = 100;
const pollMs = 250;

interface PlannedSaga {
  readonly sagaId: string;
  readonly steps: readonly SagaStep[];
  readonly atMs: number;
}

/** Returns a saga with one step per entry. An unknown account is looked for at p3. */
function planSaga(sagaId: string, atMs: number, amounts: { [account: string]: number }): PlannedSaga {
  const steps = Object.entries(amounts).map(([account, amount]) => {
    return { service: owners[account] ?? "p3", account, amount };
  });
  return { sagaId, atMs, steps };
}

/** The outcomes that the applications of one run have observed. */
class SagaLedger {
  readonly outcomes = new Map<string, SagaResult["outcome"]>();
  readonly balances = new Map<string, number>();
  readonly sagas: readonly PlannedSaga[];
  readonly #auditAtMs: number;

  constructor(sagas: readonly PlannedSaga[], auditAtMs: number) {
    this.sagas = sagas;
    this.#auditAtMs = auditAtMs;
  }

  /** Returns an application that repeats its sagas until they finish, and reads its account once all have. */
  createApplication(account: string): Application<ServiceMessage, number | "Poll"> {
    const own = this.sagas.filter(({ steps }) => steps[0]?.service === owners[account]);
    const started: PlannedSaga[] = [];
    const send = (ctx: Context<ServiceMessage, unknown>, { sagaId, steps }: PlannedSaga) =>
      ctx.send(ctx.self, { type: "StartSaga", sagaId, steps });
    let pollCount = 0;
    return {
      onStart(ctx) {
        for (const [i, { atMs }] of own.entries()) ctx.setTimer(i, atMs);
        ctx.setTimer("Poll", pollMs);
      },
      onTimer: (ctx, timer) => {
        if (timer !== "Poll") {
          started.push(own[timer] as PlannedSaga);
          return send(ctx, own[timer] as PlannedSaga);
        }
        const isAuditDue =
          ++pollCount * pollMs >= this.#auditAtMs || this.outcomes.size === this.sagas.length;
        if (this.balances.has(account)) return;
        if (isAuditDue) ctx.send(ctx.self, { type: "GetBalance", account });
        else for (const saga of started) if (!this.outcomes.has(saga.sagaId)) send(ctx, saga);
        ctx.setTimer("Poll", pollMs);
      },
      onMessage: (_ctx, _from, message) => {
        if (message.type === "SagaResult") this.outcomes.set(message.sagaId, message.outcome);
        if (message.type === "Balance") this.balances.set(message.account, message.balance);
      },
    };
  }

  /** Compares the final balances with the sagas that completed. */
  audit(accounts: readonly string[]): Violation | undefined {
    if (this.balances.size < accounts.length) return undefined;
    const total = [...this.balances.values()].reduce((sum, balance) => sum + balance, 0);
    const completed = this.sagas.filter(({ sagaId }) => this.outcomes.get(sagaId) === "completed");
    const computeExpected = (account: string) =>
      completed
        .flatMap((saga) => saga.steps)
        .filter((step) => step.account === account)
        .reduce((sum, { amount }) => sum + amount, openingBalance);
    const wrong = [...this.balances].find(([account, balance]) => balance !== computeExpected(account));
    const about = wrong ? [wrong[0]] : [];
    if (total !== accounts.length * openingBalance)
      return {
        text: `the accounts hold ${total} in all, but they opened with ${accounts.length * openingBalance}.`,
        about,
      };
    if (!wrong || this.outcomes.size < this.sagas.length) return undefined;
    const [account, balance] = wrong;
    const text = `the balance of ${account}, given the sagas that completed: expected ${computeExpected(account)}, got ${balance}.`;
    return { text, about };
  }
}

/** Checks that a number always stands for the same event. */
function stableNumbers(): Invariant {
  const published = new Map<string, string>();
  return {
    anomaly: anomalies.reusedNumber,
    onEvent({ node, effects }) {
      for (const effect of effects) {
        if (effect.effect !== "send") continue;
        const message = effect.message as ServiceMessage;
        if (message.type !== "SagaEvent") continue;
        const key = canonical([node, effect.to, message.seq]);
        const earlier = published.get(key);
        const contents = `${message.action} ${message.sagaId}`;
        if (earlier !== undefined && earlier !== contents)
          return {
            text: `event ${message.seq} from ${node} to ${effect.to} was ${earlier}, and is now ${contents}.`,
            anomaly: anomalies.reusedNumber.citing({
              sender: node,
              receiver: effect.to,
              type: "SagaEvent",
              seq: message.seq,
            }),
          };
        published.set(key, contents);
      }
      return undefined;
    },
  };
}

/** Builds a service for each account. The audit waits for every saga to finish, but no longer than `auditAtMs`. */
function sagaCluster(
  accounts: readonly string[],
  sagas: readonly PlannedSaga[],
  auditAtMs = Infinity,
): Cluster<Exercise> {
  const ledger = new SagaLedger(sagas, auditAtMs);
  const byService = <T>(create: (account: string) => T) =>
    Object.fromEntries(accounts.map((account) => [owners[account], create(account)]));
  return {
    nodes: byService(
      (account) => (work: Exercise) =>
        new work.Service({ accounts: { [account]: openingBalance }, retryMs: 150 }),
    ),
    applications: byService((account) => ledger.createApplication(account)),
    invariants: [
      stableNumbers(),
      {
        anomaly: anomalies.brokenSaga,
        onEvent: () => ledger.audit(accounts),
      },
    ],
    eventually: [
      {
        anomaly: anomalies.stuckSaga,
        check() {
          const stuck = sagas.find(({ sagaId }) => !ledger.outcomes.has(sagaId));
          if (stuck)
            return {
              text: `saga ${stuck.sagaId} never finished, although its application kept asking.`,
              about: [stuck.sagaId],
            };
          return ledger.balances.size === accounts.length || "a service didn't answer GetBalance.";
        },
      },
    ],
    completed: () => ledger.outcomes.size,
  };
}

/** Draws transfers through two or three services, whose debits are often too large. */
function drawSagas(setting: ScenarioContext): PlannedSaga[] {
  const random = setting.random("sagas");
  const sagas = Array.from({ length: 4 }, (_, i) => {
    const remaining = Object.keys(owners);
    const [a = "", b = "", c = ""] = [3, 2, 1].map((count) => remaining.splice(random.int(count), 1)[0]);
    const amount = random.pick([1, -1]) * 10 * random.between(1, 8);
    const amounts = random.chance(0.3)
      ? { [a]: amount, [b]: -amount }
      : { [a]: amount, [b]: amount, [c]: -2 * amount };
    return planSaga(`s${i + 1}`, random.int(400), amounts);
  });
  return sagas.filter((_, i) => setting.shouldIssue("sagas", i));
}

const transfer = planSaga("s1", 0, { ann: -60, cat: 60 });

export const sagaScenarios = {
  /** p1 debits ann, its first event is lost, and it crashes before it can retry. */
  lostEvent: scenario<Exercise>({
    name: "10/lost-event",
    noTakeover: "Its audit comes at a fixed time, so any delay would leave a saga half done.",
    faultsMs: 0,
    healMs: 2_000,
    build: () => ({
      ...sagaCluster(["ann", "cat"], [transfer], 750),
      shouldDrop: (from, _to, _message, n) => from === "p1" && n === 0,
      script(sim, { kind, node, inApp }) {
        if (kind !== "start" || node !== "p1" || inApp) return;
        sim.at(40, () => sim.crash("p1"));
        sim.at(80, () => sim.restart("p1"));
      },
    }),
  }),
  /** The last step names an account that doesn't exist. */
  compensation: scenario<Exercise>({
    name: "10/compensation",
    faultsMs: 0,
    healMs: 2_000,
    build: () => sagaCluster(Object.keys(owners), [planSaga("s1", 0, { ann: -60, cat: 50, zoe: 10 })]),
  }),
  /** A fault-free transfer for the figure, to which the reader adds faults. */
  sagaTransfer: scenario<Exercise>({
    name: "10/saga-transfer",
    faultsMs: 5_000,
    healMs: 0,
    build: () => sagaCluster(["ann", "cat"], [transfer]),
  }),
  sagas: scenario<Exercise>({
    name: "10/sagas",
    faults: faultKinds,
    faultsMs: 600,
    healMs: 20_000,
    build: (setting) => sagaCluster(Object.keys(owners), drawSagas(setting)),
  }),
};
