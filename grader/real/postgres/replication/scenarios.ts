import type { Rule } from "#protocol/03-leader-follower";
import type { Doing } from "../../node-runtime.ts";
import { Broken, type SceneResult } from "../../suite/result.ts";
import type { Servers } from "../servers.ts";
import { type Decisions, Replicas } from "./harness.ts";

interface Scene {
  /** What should be so. */
  readonly title: string;
  readonly rule: Rule;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  play(replicas: Replicas): Promise<string>;
}

const anyOne: Rule = { wait: "any", count: 1, of: ["n2", "n3"], until: "flushed" };

const asynchronous: Scene = {
  title: "if n1 waits for no follower, acknowledged orders die with it",
  rule: { wait: "none" },
  async play(replicas) {
    await replicas.write(100);
    await replicas.caughtUp();
    await replicas.disconnect("n2");
    await replicas.disconnect("n3");
    await replicas.write(200);
    const { leader, lost } = await replicas.failOver();
    if (await replicas.promises()) {
      throw new Broken(
        `${lost.length} acknowledged orders are lost. Your promiseOf says that none can be (03.2).`,
      );
    }
    return `n1 acknowledged ${replicas.acknowledged.length} orders, the last 200 while no follower could reach it. ${leader} leads now, and ${lost.length} orders are lost.`;
  },
};

const synchronous: Scene = {
  title: "if n1 waits for one follower, no acknowledged order is lost",
  rule: anyOne,
  async play(replicas) {
    await replicas.write(100);
    await replicas.caughtUp();
    await replicas.disconnect("n2");
    await replicas.write(200);
    const { leader, lost } = await replicas.failOver();
    if (lost.length > 0) {
      throw new Broken(
        `${lost.length} of ${replicas.acknowledged.length} acknowledged orders are lost: your furthest chose ${leader}, and the other follower has more of n1's log (03.6, invariant 11).`,
      );
    }
    if (!(await replicas.promises())) {
      throw new Broken("No order is lost, and none could be. Your promiseOf says otherwise (03.2).");
    }
    return `n1 acknowledged ${replicas.acknowledged.length} orders, the last 200 while n2 could not reach it. ${leader} leads now, and no order is lost.`;
  },
};

const alone: Scene = {
  title: "if n1 waits for one follower and has none, it acknowledges nothing",
  rule: anyOne,
  async play(replicas) {
    await replicas.write(100);
    await replicas.caughtUp();
    await replicas.disconnect("n2");
    await replicas.disconnect("n3");
    await replicas.writeInVain();
    const { leader, lost } = await replicas.failOver();
    if (replicas.acknowledged.length > 100 || lost.length > 0) {
      throw new Broken(
        `n1 had no follower, and acknowledged ${replicas.acknowledged.length - 100} orders; ${lost.length} are lost.`,
      );
    }
    return `The next order waited until n1 was killed. ${leader} leads now, and has all ${replicas.acknowledged.length} acknowledged orders.`;
  },
};

export const replicaScenes: readonly Scene[] = [asynchronous, synchronous, alone];

/** Plays the scenes one after another, each on empty servers. What is not written yet is told once. */
export async function* playReplicas(
  servers: Servers,
  decisions: Decisions,
  doing: Doing = () => {},
  scenes = replicaScenes,
): AsyncGenerator<SceneResult> {
  for (const [i, { title, rule, play }] of scenes.entries()) {
    if (i > 0) await servers.killer?.renew();
    const replicas = new Replicas({ servers, decisions, doing, rule });
    const result = (status: SceneResult["status"], sentence: string, isLate = false): SceneResult => {
      return { title, status, sentence, isLate, story: replicas.story.lines };
    };
    try {
      await replicas.open();
      yield result("passed", await play(replicas));
    } catch (error) {
      if (!(error instanceof Broken)) throw error;
      yield result(error.kind === "todo" ? "not-started" : "failed", error.message, error.kind === "late");
      if (error.kind === "todo") return;
    }
  }
}
