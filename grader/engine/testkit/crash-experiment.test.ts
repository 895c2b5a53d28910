import { expect, test } from "vitest";
import { confirmDurability, type DurabilityWatcher } from "#lib/harness";
import { run, scenario } from "#lib/nemesis";
import { type Context, type Node, violationOf } from "#lib/sim";
import { Trace } from "#lib/trace";
import { NodeDriver } from "./node-driver.ts";

type Message = { type: "Put" | "Value"; value: number } | { type: "Ok" | "Get" };
type Step = "write" | "sync" | "reply";

const anomaly = violationOf("an acknowledged value must survive a crash");

/** Returns a register that handles a Put with these steps, and answers a Get from a timer. */
function createRegister(steps: readonly Step[], onRestart = () => {}): Node<Message, string> {
  return {
    onStart(ctx: Context<Message, string>) {
      if (ctx.disk.get("hasStarted")) onRestart();
      ctx.disk.set("hasStarted", true);
      ctx.disk.sync();
    },
    onMessage(ctx, from, message) {
      if (message.type !== "Put") return ctx.setTimer(from, 5);
      for (const step of steps) {
        if (step === "write") ctx.disk.set("value", message.value);
        else if (step === "sync") ctx.disk.sync();
        else ctx.send(from, { type: "Ok" });
      }
    },
    onTimer: (ctx, to) => ctx.send(to, { type: "Value", value: ctx.disk.get<number>("value") ?? 0 }),
  };
}

/** Suspects every acknowledgment, so only the experiment can tell the registers apart. */
const watcher: DurabilityWatcher<Message> = {
  onStart() {},
  onReceive() {},
  onEffect: (effect) =>
    effect.effect === "send" && (effect.message as Message).type === "Ok"
      ? [
          {
            anomaly,
            action: "n1 acknowledged 7",
            describeLoss(node) {
              const answer = node.ask("c1", { type: "Get" }, { type: "Value" });
              return answer?.type === "Value" && answer.value !== 7
                ? `it returned ${answer.value}`
                : undefined;
            },
          },
        ]
      : undefined,
};

function runAlone(createNode: () => Node<Message, string>, trace: Trace): string | undefined {
  const node = new NodeDriver<Message>();
  const model = { self: "n1", peers: ["c1"], timeScaleMs: 10, events: {}, watcher, createNode, onSend() {} };
  node.start(model, { seed: 1, clockMs: 0 }, trace);
  try {
    node.deliver("c1", { type: "Put", value: 7 });
  } catch (error) {
    return `${(error as Error).message}.`;
  }
  return undefined;
}

function runInCluster(createNode: () => Node<Message, string>, recorder: Trace): string | undefined {
  const putting = scenario<undefined>({
    name: "00/put",
    faultsMs: 100,
    healMs: 0,
    build: () => ({
      nodes: { n1: createNode },
      applications: { c1: { onStart: (ctx) => ctx.send("n1", { type: "Put", value: 7 }), onMessage() {} } },
      invariants: [confirmDurability(anomaly, new Map([["n1", watcher]]), ["c1"])],
      completed: () => 1,
    }),
  });
  return run(putting, undefined, { seed: 1, recorder }).failure?.message;
}

const runners = [
  ["alone", runAlone],
  ["in a cluster", runInCluster],
] as const;

function listKinds(trace: Trace): string[] {
  return [...trace.rows()].filter(({ actor }) => actor === "n1").map(({ kind }) => kind);
}

test.each(runners)("a false suspicion leaves no mark on the run of a node %s", (_, runNode) => {
  const trace = new Trace();
  expect(runNode(() => createRegister(["write", "sync", "reply"]), trace)).toBeUndefined();
  expect(listKinds(trace).join(" ")).toBe("start write sync message write sync send");
});

test.each(runners)("a node %s that syncs after its reply is crashed between the two", (_, runNode) => {
  const trace = new Trace();
  expect(runNode(() => createRegister(["write", "reply", "sync"]), trace)).toBe(
    "n1 acknowledged 7. The test crashed it right then, losing its unsynced write of value. After the restart, it returned 0.",
  );
  expect(listKinds(trace).join(" ")).toBe(
    "start write sync message write send crash restart write sync message timer send",
  );
  const times = [...trace.rows()].map(({ ms }) => ms);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
});

test.each(runners)("a node %s that can't restart isn't excused", (_, runNode) => {
  const refuse = () => {
    throw new RangeError("no value");
  };
  expect(runNode(() => createRegister(["reply"], refuse), new Trace())).toContain(
    "it threw RangeError: no value",
  );
});
