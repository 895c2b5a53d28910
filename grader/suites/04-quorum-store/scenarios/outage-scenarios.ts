import { History } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { NodeId } from "#lib/sim";
import type { Exercise, Message, ReplicaConfig } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { always, Client, getScriptedKey } from "./clients.ts";
import { assumeBoundedDelay } from "./grace-period.ts";
import { InvariantMonitor } from "./invariant-monitor.ts";
import {
  type Action,
  type ClientResult,
  formatAction,
  formatOutcome,
  type KeyHistory,
} from "./key-history.ts";
import { Prober } from "./prober.ts";
import { baseConfig, formatRow } from "./rows.ts";

const graceMs = 6_000;

const nodesOf = (config: ReplicaConfig) =>
  Object.fromEntries(
    [...config.replicas, ...config.fallbacks].map((id) => [id, (work: Exercise) => new work.Replica(config)]),
  );

/**
 * n3 is partitioned while n1 deletes x, and rejoins after every grace period has ended. Then x is read. Any
 * fallback nodes may take hints for n3, but become permanently unreachable soon after the delete.
 */
export function missedDelete(
  scenarioCtx: ScenarioContext,
  fallbacks: readonly NodeId[] = [],
): Cluster<Exercise> {
  const config = { ...baseConfig, graceMs, fallbacks };
  const key = getScriptedKey(scenarioCtx);
  const history: KeyHistory = new History<Action, ClientResult>();
  const done = () => history.count("ok");
  const isPartitioned = () => done() >= 1;
  const client = (self: string, steps: readonly [Action["op"], string | null, () => boolean][]) =>
    new Client(
      self,
      steps.map(([op, value, after]) => ({ action: { op, key, value }, after })),
      history,
      { random: scenarioCtx.random(self), thinkMs: 0, timeoutMs: 2_000, shouldIssue: always },
    );
  let nowMs = 0;
  let deletedMs = Number.POSITIVE_INFINITY;
  const isHealed = () => nowMs > deletedMs + 2 * graceMs;
  const clients = {
    n1: client("n1", [
      ["put", "a", () => true],
      ["delete", null, () => nowMs > 500],
    ]),
    n2: client("n2", [["get", null, isHealed]]),
    n3: client("n3", [
      ["get", null, () => isHealed() && done() >= 3],
      ["get", null, () => done() >= 4],
    ]),
  };
  return {
    nodes: nodesOf(config),
    applications: clients as never,
    invariants: new InvariantMonitor(config, history).invariants(),
    timingAssumption: assumeBoundedDelay(config),
    shouldDrop(from, to) {
      if (isPartitioned() && !isHealed() && (from === "n3" || to === "n3")) return true;
      return nowMs > deletedMs + config.timeoutMs && fallbacks.some((id) => id === from || id === to);
    },
    script(sim) {
      nowMs = sim.now;
      if (done() === 2) deletedMs = Math.min(deletedMs, nowMs);
    },
    eventually: [
      {
        anomaly: anomalies.stalledOperation,
        check: () => {
          const failed = history.operations.find(({ outcome }) => outcome !== "ok");
          if (failed)
            return {
              text: `expected ${failed.process}'s ${formatAction(failed.input)} to succeed, got ${formatOutcome(failed)}.`,
              operations: [failed.id],
            };
          return done() === 5 || `only ${done()} of 5 operations completed.`;
        },
      },
    ],
    history: history as never,
    completed: done,
  };
}

/**
 * n3 briefly misses a put, and n4 stores a hint for it. n4 is then partitioned while x is deleted on every
 * replica and the grace period passes. Finally, n4 rejoins and hands off its stale hint.
 */
export function staleHint(scenarioCtx: ScenarioContext): Cluster<Exercise> {
  const config = { ...baseConfig, graceMs, fallbacks: ["n4"] };
  const key = getScriptedKey(scenarioCtx);
  const history: KeyHistory = new History<Action, ClientResult>();
  const done = () => history.count("ok");
  let nowMs = 0;
  let hintedMs = Number.POSITIVE_INFINITY;
  let deletedMs = Number.POSITIVE_INFINITY;
  const isHealed = () => nowMs > deletedMs + 2 * graceMs;
  const client = (self: string, steps: readonly [Action["op"], string | null, () => boolean][]) =>
    new Client(
      self,
      steps.map(([op, value, after]) => ({ action: { op, key, value }, after })),
      history,
      { random: scenarioCtx.random(self), thinkMs: 0, timeoutMs: 2_000, shouldIssue: always },
    );
  return {
    nodes: nodesOf(config),
    applications: {
      n1: client("n1", [
        ["put", "a", always],
        ["delete", null, () => nowMs > 1_000],
      ]),
      n3: client("n3", [["get", null, () => nowMs > deletedMs + 2 * graceMs + 10 * config.handoffMs]]),
    } as never,
    invariants: new InvariantMonitor(config, history).invariants(),
    shouldDrop(from, to) {
      const isHinted = nowMs > hintedMs;
      return isHinted ? !isHealed() && (from === "n4" || to === "n4") : from === "n3" || to === "n3";
    },
    script(sim, event) {
      nowMs = sim.now;
      const isHint = event.effects.some(
        (effect) => effect.effect === "send" && (effect.message as Message).type === "HintAck",
      );
      // Move on even if no hint was stored before the put's timeout, in which case nothing can be
      // resurrected.
      if (isHint || nowMs > config.timeoutMs - 2 * config.retryMs) hintedMs = Math.min(hintedMs, nowMs);
      if (done() === 2) deletedMs = Math.min(deletedMs, nowMs);
    },
    eventually: [
      {
        anomaly: anomalies.stalledOperation,
        check: () => {
          const failed = history.operations.find(({ outcome }) => outcome !== "ok");
          if (failed)
            return {
              text: `expected ${failed.process}'s ${formatAction(failed.input)} to succeed, got ${formatOutcome(failed)}.`,
              operations: [failed.id],
            };
          return done() === 3 || `only ${done()} of 3 operations completed.`;
        },
      },
    ],
    history: history as never,
    completed: done,
  };
}

/** n3 misses a put, and then coordinates a read in which it can reach n1 but not n2. */
export function missedWrite(scenarioCtx: ScenarioContext): Cluster<Exercise> {
  const config = { ...baseConfig, readRepair: true };
  const key = getScriptedKey(scenarioCtx);
  const history: KeyHistory = new History<Action, ClientResult>();
  const done = () => history.count("ok");
  const client = (self: string, op: Action["op"], values: readonly (string | null)[], after: () => boolean) =>
    new Client(
      self,
      values.map((value) => ({ action: { op, key, value }, after })),
      history,
      { random: scenarioCtx.random(self), thinkMs: 0, timeoutMs: 2_000, shouldIssue: always },
    );
  const prober = new Prober(["n3"], [key], () => done() >= 3);
  let nowMs = 0;
  let healMs = Number.POSITIVE_INFINITY;
  return {
    nodes: Object.fromEntries(
      baseConfig.replicas.map((id) => [id, (work: Exercise) => new work.Replica(config)]),
    ),
    applications: {
      n1: client("n1", "put", ["v1", "v2"], () => true),
      n3: client("n3", "get", [null], () => nowMs >= healMs),
      p: prober,
    } as never,
    invariants: new InvariantMonitor(config, history).invariants(),
    shouldDrop(from, to) {
      if (done() >= 1 && nowMs < healMs) return from === "n3" || to === "n3";
      return nowMs >= healMs && done() < 3 && [from, to].includes("n2") && [from, to].includes("n3");
    },
    script(sim) {
      nowMs = sim.now;
      if (done() === 2) healMs = Math.min(healMs, nowMs + 2 * config.timeoutMs);
    },
    eventually: [
      {
        anomaly: anomalies.missingRepair,
        check: () => {
          const failed = history.operations.find(({ outcome }) => outcome !== "ok");
          if (failed)
            return {
              text: `expected ${failed.process}'s ${formatAction(failed.input)} to succeed, got ${formatOutcome(failed)}.`,
              operations: [failed.id],
            };
          const row = prober.lastRowOf("n3", key);
          if (row?.value === "v2") return done() === 3 || `only ${done()} of 3 operations completed.`;
          return `n3 missed put ${key} = v2, and then read ${key} from n1 and itself. Expected it to have v2, got ${formatRow(row)}.`;
        },
      },
    ],
    history: history as never,
    completed: done,
  };
}
