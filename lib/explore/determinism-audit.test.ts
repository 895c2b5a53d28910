import { expect, test } from "vitest";
import { never } from "#lib/check";
import { type ExploreOptions, explore } from "#lib/explore";
import { app, type Context, type Node, type NodeId, privateFields } from "#lib/sim";

type Message = { type: "Add"; by: number } | { type: "Sum"; sum: number };
type Ctx = Context<Message, string>;

const requests = { n1: [1, 2, 4].map((by) => ({ type: "Add", by })) };

/** Checks, as the grader does, a system with one node of each given class, in which n1 receives the Add requests. */
function exploreClasses(
  nodes: { [id: NodeId]: new () => Node<Message, string> },
  options: Partial<ExploreOptions> = {},
) {
  const create = Object.entries(nodes).map(([id, Class]) => [id, () => new Class()]);
  return explore({ nodes: Object.fromEntries(create), requests, trustsFields: true, ...options });
}

class Adder implements Node<Message, string> {
  sum = 0;
  onMessage(ctx: Ctx, _from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    this.sum += message.by;
    ctx.send(app, { type: "Sum", sum: this.sum });
  }
}

const neverReports = (sum: number) =>
  never<Message>(`no node reports ${sum}`, (action) =>
    action.kind === "notify" && action.message.type === "Sum" && action.message.sum === sum
      ? `${action.node} reported ${sum}.`
      : undefined,
  );

/** A counter whose state the model checker can't see. */
class PrivateCounter implements Node<Message, string> {
  #sum = 0;
  onMessage(ctx: Ctx, _from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    this.#sum += message.by;
    if (this.#sum >= 3) ctx.send(app, { type: "Sum", sum: this.#sum });
  }
}

test("detects private state and falls back to merging by history", () => {
  const result = exploreClasses({ n1: PrivateCounter });
  expect(result).toMatchObject({ stopped: "complete", merging: "by history" });
  expect(result.hiddenState).toContain("PrivateCounter has state that the model checker can't see");
  expect(
    exploreClasses({ n1: PrivateCounter }, { invariants: [neverReports(7)] }).violation?.steps.length,
  ).toBe(3);
});

test("stops at maxStates when histories are unbounded", () => {
  class TickingCounter extends PrivateCounter {
    onStart(ctx: Ctx): void {
      ctx.setTimer("tick", 1);
    }
    onTimer(ctx: Ctx): void {
      ctx.setTimer("tick", 1);
    }
  }
  const result = exploreClasses({ n1: TickingCounter, n2: TickingCounter }, { maxStates: 3000 });
  expect(result).toMatchObject({ stopped: "state budget", merging: "by history" });
});

test("a class that holds functions is merged by history", () => {
  class ClosureHolder extends Adder {
    hook = () => this.sum;
  }
  const result = exploreClasses({ n1: ClosureHolder });
  expect(result).toMatchObject({ stopped: "complete", merging: "by history" });
  expect(result.hiddenState).toContain("an object of ClosureHolder holds a value that can't be compared");
});

let moduleCounter = 0;
test("stops without a verdict when state lives in a module variable", () => {
  class Leaky extends Adder {
    override onMessage(ctx: Ctx): void {
      ctx.send(app, { type: "Sum", sum: moduleCounter++ });
    }
  }
  const result = exploreClasses({ n1: Leaky });
  expect(result.stopped).toBe("hidden state");
  expect(result.summary).toContain("Leaky behaved differently after the same events");
});

test("a class whose state is all in public fields is merged by state", () => {
  class Deduplicator extends Adder {
    readonly seen = new Set<number>();
    override onMessage(ctx: Ctx, from: NodeId, message: Message): void {
      if (message.type === "Add" && !this.seen.has(message.by)) super.onMessage(ctx, from, message);
      if (message.type === "Add") this.seen.add(message.by);
    }
  }
  expect(exploreClasses({ n1: Deduplicator })).toMatchObject({ stopped: "complete", merging: "by state" });
});

test("a class that exposes its private fields, as the grader arranges, is merged by state", () => {
  class InspectableCounter implements Node<Message, string> {
    #sum = 0;
    [privateFields]() {
      return { "#sum": this.#sum };
    }
    onMessage(ctx: Ctx, _from: NodeId, message: Message): void {
      if (message.type === "Add") this.#sum += message.by;
      if (this.#sum >= 3) ctx.send(app, { type: "Sum", sum: this.#sum });
    }
  }
  expect(exploreClasses({ n1: InspectableCounter })).toMatchObject({
    stopped: "complete",
    merging: "by state",
  });
  expect(
    exploreClasses({ n1: InspectableCounter }, { invariants: [neverReports(7)] }).violation?.steps.length,
  ).toBe(3);
});
