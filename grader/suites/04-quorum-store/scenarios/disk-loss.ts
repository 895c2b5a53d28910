import { History } from "#lib/history";
import { type Cluster, type Scenario, scenario } from "#lib/nemesis";
import type { NodeId, Simulation, Violation } from "#lib/sim";
import type { Exercise, Message, ReplicaConfig } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { always, Client, getScriptedKey } from "./clients.ts";
import { InvariantMonitor } from "./invariant-monitor.ts";
import {
  type Action,
  type ClientResult,
  formatAction,
  formatOutcome,
  formatValueOrNull,
  type KeyHistory,
} from "./key-history.ts";
import { baseConfig, fiveReplicas } from "./rows.ts";

interface DiskLoss {
  readonly config: ReplicaConfig;
  /** The replicas that miss n1's writes. */
  readonly missed: readonly NodeId[];
  /** The replicas that fail permanently, losing their disks, once the writes are acknowledged. */
  readonly lost: readonly NodeId[];
}

/**
 * n1 writes x and y to exactly W replicas, and W − 1 of those lose their disks. Then n6, a non-replica,
 * reads.
 */
function diskLossScenario({ config, missed, lost }: DiskLoss): Scenario<Exercise> {
  return scenario<Exercise>({
    name: `04/lose-${lost.join("-")}-of-${config.replicas.filter((id) => !missed.includes(id)).join("-")}`,
    faultsMs: 0,
    healMs: 5_000,
    build(scenarioCtx) {
      const history: KeyHistory = new History<Action, ClientResult>();
      const keys = [getScriptedKey(scenarioCtx), "y"];
      const clientOptions = (name: string) => ({
        random: scenarioCtx.random(name),
        thinkMs: 0,
        timeoutMs: 2_000,
        shouldIssue: always,
      });
      const puts = keys.map((key) => ({ action: { op: "put", key, value: `${key}.1` } as const }));
      const writer = new Client("n1", puts, history, clientOptions("n1"));
      let isLost = false;
      const after = () => isLost;
      const gets = keys.map((key) => ({ action: { op: "get", key, value: null } as const, after }));
      const reader = new Client("n6", gets, history, clientOptions("n6"));
      return {
        nodes: Object.fromEntries(
          [...config.replicas, "n6"].map((id) => [id, (work) => new work.Replica(config)]),
        ),
        applications: { n1: writer, n6: reader } as never,
        invariants: new InvariantMonitor(config, history).invariants(),
        shouldDrop: (_from, to, message) =>
          !isLost && missed.includes(to) && (message as Message).type === "ReplicaWrite",
        script(sim) {
          if (isLost || history.count("ok") < 2) return;
          isLost = true;
          for (const id of lost) loseDisk(sim, id);
        },
        eventually: [{ anomaly: anomalies.stalledOperation, check: () => checkDurability(history, lost) }],
        history: history as never,
        completed: () => history.count("ok"),
      } satisfies Cluster<Exercise>;
    },
  });
}

/** Crashes a node and erases its disk. */
function loseDisk(sim: Simulation, id: NodeId): void {
  sim.crash(id);
  const disk = sim.disk(id);
  disk.records.clear();
  disk.entries = [];
  sim.note(id, `${id} fails permanently and loses its disk`);
}

function checkDurability(history: KeyHistory, lost: readonly NodeId[]): true | Violation {
  const [first] = history.operations;
  const unknown = history.operations.find(({ outcome }) => outcome !== "ok");
  if (unknown) {
    const text = `expected ${unknown.process}'s ${formatAction(unknown.input)} to succeed, got ${formatOutcome(unknown)}.`;
    return { anomaly: anomalies.stalledOperation.of(unknown.input.key), text, operations: [unknown.id] };
  }
  if (!first || history.operations.length < 4) return "fewer than 4 operations ran.";
  for (const { id, input, output } of history.operations.slice(2)) {
    if (output?.value === `${input.key}.1`) continue;
    const text =
      `n1 acknowledged put ${input.key} = ${input.key}.1. After the disk loss at ${lost.join(" and ")}, ` +
      `n6's get ${input.key} returned ${formatValueOrNull(output?.value ?? null)}.`;
    return { anomaly: anomalies.writeWithoutQuorum.of(input.key, ...lost), text, operations: [id - 2, id] };
  }
  return true;
}

const losses: readonly DiskLoss[] = [
  ...["n2", "n3"].flatMap((missed) =>
    baseConfig.replicas
      .filter((id) => id !== missed)
      .map((lost) => ({ config: baseConfig, missed: [missed], lost: [lost] })),
  ),
  ...[
    ["n4", "n5"],
    ["n2", "n3"],
  ].flatMap((missed) => {
    const holders = fiveReplicas.replicas.filter((id) => !missed.includes(id));
    return holders.map((survivor) => ({
      config: fiveReplicas,
      missed,
      lost: holders.filter((id) => id !== survivor),
    }));
  }),
];

export const diskLossScenarios: readonly Scenario<Exercise>[] = losses.map(diskLossScenario);
