import {
  buildCluster,
  createKvClient,
  createNodeIds,
  linearizabilityInvariant,
  pickHotKeyOperation,
  times,
} from "#cluster/stores/scenarios.ts";
import type { ChapterModules } from "#cluster/stores/store.ts";
import type { KvInput } from "#lib/check";
import { History } from "#lib/history";
import { type Scenario, scenario } from "#lib/nemesis";
import { type AnyApplication, type Json, type NodeId, violationOf } from "#lib/sim";
import { placeStore, store } from "./index.ts";
import {
  type GatewayConfirmation,
  MigrationOperator,
  type MigrationStep,
  resendIntervalMs,
} from "./operator.ts";
import { OrderGenerator } from "./orders.ts";

/**
 * Creates a migration scenario with one old store and three gateways. Clients run before, during and after the steps.
 */
export function createMigrationScenario(steps: readonly MigrationStep[]): Scenario<ChapterModules> {
  return scenario<ChapterModules>({
    name: "18/processes",
    ...times,
    faultsMs: 4_000,
    build(setting) {
      const count = 4;
      const history = new History<KvInput, Json>();
      const orders = new OrderGenerator();
      const operator = new MigrationOperator(placeStore("new", createNodeIds(count)));
      for (const step of steps) operator.schedule(step);
      const createWorkload = (self: NodeId) => {
        let remaining = 8;
        return createKvClient((index, random) => {
          if (!operator.currentStep && remaining-- === 0) return undefined;
          return orders.next(`${self}.${index}`, random) ?? pickHotKeyOperation(`${self}.${index}`, random);
        });
      };
      const wrapClient = (client: AnyApplication) =>
        withOperator(client, operator, () => history.count("ok") >= 12);
      const invariants = [linearizabilityInvariant(history)];
      const cluster = buildCluster({
        store,
        isImplemented: () => true,
        setting,
        count,
        history,
        createWorkload,
        invariants,
        wrapClient,
      });
      const isOver = () => !operator.currentStep || operator.status;
      return {
        ...cluster,
        eventually: [
          { anomaly: violationOf("after the faults, every step must be confirmed"), check: isOver },
          ...(cluster.eventually ?? []),
        ],
      };
    },
  });
}

/** Wraps a client so that it also relays messages between the migration operator and the local gateway. */
function withOperator(
  client: AnyApplication,
  operator: MigrationOperator,
  hasStarted: () => boolean,
): AnyApplication {
  return {
    onStart(ctx) {
      client.onStart?.(ctx);
      ctx.setTimer("repeat", resendIntervalMs);
    },
    onMessage(ctx, from, message) {
      if ("step" in (message as object)) operator.confirm(ctx.self, message as GatewayConfirmation);
      else client.onMessage(ctx, from, message);
    },
    onTimer(ctx, timer) {
      if (timer !== "repeat") return client.onTimer?.(ctx, timer);
      const instruction = operator.pendingInstruction(ctx.self);
      if (instruction && hasStarted()) ctx.send(ctx.self, instruction);
      if (operator.currentStep) ctx.setTimer("repeat", resendIntervalMs);
    },
    onCrash: (ctx) => client.onCrash?.(ctx),
  };
}
