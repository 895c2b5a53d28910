import type { Rule } from "#protocol/03-leader-follower";
import { ScenarioFailure, type ScenarioResult } from "../../lab/result.ts";
import type { ActivityListener } from "../../node-runtime.ts";
import type { LabServers } from "../servers.ts";
import { ReplicationHarness, type ReplicationPolicy } from "./harness.ts";

interface LabScenario {
  /** What should be so. */
  readonly title: string;
  readonly rule: Rule;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  run(harness: ReplicationHarness): Promise<string>;
}

const anyOne: Rule = { wait: "any", count: 1, of: ["n2", "n3"], until: "flushed" };

const asynchronous: LabScenario = {
  title: "if n1 waits for no follower, acknowledged orders die with it",
  rule: { wait: "none" },
  async run(harness) {
    await harness.write(100);
    await harness.waitForCatchUp();
    await harness.disconnect("n2");
    await harness.disconnect("n3");
    await harness.write(200);
    const { leader, lost } = await harness.failOver();
    if (await harness.guaranteesDurability()) {
      throw new ScenarioFailure(
        `${lost.length} acknowledged orders are lost. Your promiseOf says that none can be (03.2).`,
      );
    }
    return `n1 acknowledged ${harness.acknowledged.length} orders, the last 200 while no follower could reach it. ${leader} leads now, and ${lost.length} orders are lost.`;
  },
};

const synchronous: LabScenario = {
  title: "if n1 waits for one follower, no acknowledged order is lost",
  rule: anyOne,
  async run(harness) {
    await harness.write(100);
    await harness.waitForCatchUp();
    await harness.disconnect("n2");
    await harness.write(200);
    const { leader, lost } = await harness.failOver();
    if (lost.length > 0) {
      throw new ScenarioFailure(
        `${lost.length} of ${harness.acknowledged.length} acknowledged orders are lost: your furthest chose ${leader}, and the other follower has more of n1's log (03.6, invariant 11).`,
      );
    }
    if (!(await harness.guaranteesDurability())) {
      throw new ScenarioFailure("No order is lost, and none could be. Your promiseOf says otherwise (03.2).");
    }
    return `n1 acknowledged ${harness.acknowledged.length} orders, the last 200 while n2 could not reach it. ${leader} leads now, and no order is lost.`;
  },
};

const noFollowers: LabScenario = {
  title: "if n1 waits for one follower and has none, it acknowledges nothing",
  rule: anyOne,
  async run(harness) {
    await harness.write(100);
    await harness.waitForCatchUp();
    await harness.disconnect("n2");
    await harness.disconnect("n3");
    await harness.writeUnacknowledged();
    const { leader, lost } = await harness.failOver();
    if (harness.acknowledged.length > 100 || lost.length > 0) {
      throw new ScenarioFailure(
        `n1 had no follower, and acknowledged ${harness.acknowledged.length - 100} orders; ${lost.length} are lost.`,
      );
    }
    return `The next order waited until n1 was killed. ${leader} leads now, and has all ${harness.acknowledged.length} acknowledged orders.`;
  },
};

export const replicationScenarios: readonly LabScenario[] = [asynchronous, synchronous, noFollowers];

/** Plays the scenes one after another, each on empty servers. What is not written yet is told once. */
export async function* runReplicationLab(
  servers: LabServers,
  policy: ReplicationPolicy,
  onActivity: ActivityListener = () => {},
  scenarios = replicationScenarios,
): AsyncGenerator<ScenarioResult> {
  for (const [i, { title, rule, run }] of scenarios.entries()) {
    if (i > 0) await servers.controller?.recreate();
    const harness = new ReplicationHarness({ servers, policy, onActivity, rule });
    const result = (status: ScenarioResult["status"], message: string, timedOut = false): ScenarioResult => {
      return { title, status, message, timedOut, events: harness.events.lines };
    };
    try {
      await harness.open();
      yield result("passed", await run(harness));
    } catch (error) {
      if (!(error instanceof ScenarioFailure)) throw error;
      yield result(error.kind === "todo" ? "not-started" : "failed", error.message, error.kind === "timeout");
      if (error.kind === "todo") return;
    }
  }
}
