/* Events in the same instant, requests that overlap, and messages that arrive again long after their operation. */
import { jsonEquals } from "#lib/check";
import { app, type NodeId, type SimEvent } from "#lib/sim";
import type { Command } from "#protocol/14-distributed-sql";
import type { CallResult } from "#protocol/19-your-database";
import { anomalies } from "#suites/19-your-database/rules.ts";
import type { Received } from "../driver.ts";
import { crash, findLeader, forceLeader, type Plan } from "../faults.ts";
import type { Load } from "../load.ts";
import {
  checkWellFormed,
  describeCommand,
  describeReply,
  type ReplySummary,
  summarize,
} from "../shard-workload.ts";
import type { Task } from "../tasks.ts";
import { split } from "./split.ts";

type CreateCommand = (key: string) => Command;

const prewrite =
  (startTs: number): CreateCommand =>
  (key) => ({ type: "Prewrite", key, startTs, priorityTs: startTs, primary: key, row: { by: startTs } });
const rollback =
  (startTs: number): CreateCommand =>
  (key) => ({ type: "Rollback", key, startTs });
const get = (key: string, startTs = 9): Command => ({ type: "Get", key, startTs });

const prewritten = { type: "Prewritten" } as const;
const aborted = { type: "Aborted" } as const;
const lockedBy = (by: number): ReplySummary => ({ type: "Locked", by });
const committedAt = (commitTs: number): ReplySummary => ({ type: "Committed", commitTs });
const noRow = { type: "Value", row: null } as const;

/** Two commands for one key. Each outcome lists their replies, and then that of a later Get. */
interface Race {
  readonly setUp?: CreateCommand;
  readonly commands: readonly CreateCommand[];
  readonly outcomes: readonly (readonly ReplySummary[])[];
}

/** Each race gets two new timestamps, because a transaction can't commit in one race and abort in another. */
const races: readonly ((firstTs: number, secondTs: number) => Race)[] = [
  (firstTs, secondTs) => ({
    commands: [prewrite(firstTs), prewrite(secondTs)],
    outcomes: [
      [prewritten, lockedBy(firstTs), lockedBy(firstTs)],
      [lockedBy(secondTs), prewritten, lockedBy(secondTs)],
    ],
  }),
  (startTs, commitTs) => ({
    setUp: prewrite(startTs),
    commands: [(key) => ({ type: "Commit", key, startTs, commitTs }), rollback(startTs)],
    outcomes: [
      [committedAt(commitTs), committedAt(commitTs), { type: "Value", row: { by: startTs } }],
      [aborted, aborted, noRow],
    ],
  }),
  (startTs) => ({
    commands: [prewrite(startTs), rollback(startTs)],
    outcomes: [
      [prewritten, aborted, noRow],
      [aborted, aborted, noRow],
    ],
  }),
];

function* call(load: Load, command: Command, node?: NodeId): Task<Received<CallResult>> {
  const { driver } = load;
  const requestId = driver.createRequestId();
  const received = yield* load.connect("c1", node).request<CallResult>({ type: "Call", requestId, command });
  yield* checkWellFormed(driver, received);
  return received;
}

const describeReplies = (replies: readonly ReplySummary[]) => `(${replies.map(describeReply).join(", ")})`;

function* runRace(
  load: Load,
  race: Race,
  key: string,
  nodes: readonly NodeId[],
  order: readonly number[],
): Task {
  const { driver } = load;
  const commands = race.commands.map((create) => create(key));
  const replies: Received<CallResult>[] = [];
  function* send(i: number): Task {
    replies[i] = yield* call(load, commands[i]!, nodes[i]);
  }
  if (race.setUp) yield* call(load, race.setUp(key));
  yield* driver.spawn(...order.map(send));
  replies.push(yield* call(load, get(key, driver.issueTimestamp())));
  const outcome = replies.map(({ reply }) => summarize(reply.reply));
  if (race.outcomes.some((allowed) => jsonEquals(allowed, outcome))) return;
  yield* driver.fail(
    anomalies.wrongReply.of(...replies.map(({ reply }) => reply.requestId)),
    `${commands.map(describeCommand).join(" and ")} were sent at the same instant, and a Get followed. ` +
      `Expected the replies ${race.outcomes.map(describeReplies).join(" or ")}, got ${describeReplies(outcome)}.`,
    ...replies.slice(0, -1),
  );
}

/** Sends each pair of commands at the same instant, in both orders, through one node and through two. */
export function* raceCommands(load: Load): Task {
  const { driver } = load;
  const leader = yield* findLeader(driver, "s1");
  const last = driver.config.nodes.at(-1)!;
  const placements = [
    [leader, leader],
    [last, last],
    [last, driver.config.nodes.at(-2)!],
  ];
  let keyCount = 0;
  for (const nodes of placements)
    for (const [i, createRace] of races.entries())
      for (const order of [
        [0, 1],
        [1, 0],
      ]) {
        const key = `accounts/R${++keyCount}`;
        const race = createRace(driver.issueTimestamp(), driver.issueTimestamp());
        if (driver.context.shouldIssue(`race ${i}`, keyCount)) yield* runRace(load, race, key, nodes, order);
      }
}

/**
 * Gives a node a request while the reply to an identical one is on its way there, and something has changed in between.
 * The two must not share that reply.
 */
export function* overlapRequests(load: Load): Task {
  const { driver } = load;
  const { sim, config } = driver;
  const node = config.nodes.at(-1)!;
  const key = "accounts/R";
  yield* load.audit(node);
  yield* call(load, get(key), node);
  sim.slowDown(node, 300);
  driver.injectedFault = `At ${sim.now} ms, ${node} got an earlier request of the same kind, whose reply the grader delayed by 300 ms.`;
  load.poke(node);
  driver.send(node, { type: "Call", requestId: driver.createRequestId(), command: get(key) });
  yield* driver.sleep(50);
  const locking = driver.spawn(load.run(1, { node: "n1", thinkMs: 0 }));
  const lock = yield* call(load, prewrite(5)(key), "n1");
  yield* locking;
  // A router may never accept a reply that takes longer than its timeout.
  sim.at(sim.now + 300, () => sim.slowDown(node, 0));
  const auditing = load.audit(node);
  const read = yield* call(load, get(key), node);
  const actual = summarize(read.reply.reply);
  if (!jsonEquals(actual, lockedBy(5))) {
    const text =
      `${node} answered a Get of ${key} that was sent after n1 had acknowledged transaction 5's Prewrite. ` +
      `Expected Locked by 5, got ${describeReply(actual)}.`;
    yield* driver.fail(anomalies.staleRead.of(read.reply.requestId, lock.reply.requestId), text, lock);
  }
  yield* auditing;
}

/** Crashes the node that got a transaction first, at the instant that another node acknowledges it. */
export function* crashRivalGateway(load: Load): Task {
  const { driver } = load;
  const [rival, node] = driver.config.nodes.slice(-2) as [NodeId, NodeId];
  for (let i = 0; i < 4; i++) {
    yield* load.run(1, { node, thinkMs: 0 });
    driver.injectedFault =
      `${rival} and ${node} both got the request. At ${driver.sim.now} ms, ` +
      `when ${node} acknowledged it, the grader restarted ${rival}.`;
    crash(driver, rival)();
    yield* load.audit(node);
  }
}

/** Has a client finish a transaction elsewhere while its node is paused, and give that node the next one as it resumes. */
export function* overtakeGateway(load: Load): Task {
  const { driver } = load;
  const { sim } = driver;
  const node = driver.config.nodes.at(-1)!;
  yield* load.run(1, { node });
  for (const delayMs of [20, 110, 160]) {
    yield* driver.sleep(70);
    const running = load.run(1, { node, thinkMs: 0 });
    yield* driver.sleep(delayMs);
    driver.setCondition(node, "paused");
    sim.pause(node);
    yield* running;
    driver.injectedFault =
      `${node} was paused ${delayMs} ms into a transaction, which the client finished elsewhere. ` +
      `It resumed at ${sim.now} ms, and got the client's next one.`;
    sim.resume(node);
    driver.setCondition(node);
    yield* load.run(1, { node, thinkMs: 0 });
    yield* load.audit();
  }
}

/** Requests a split in the same instant as other commands, either just ahead of them or just behind. */
export function splitAmongCommands(position: "ahead" | "behind"): Plan {
  return function* (load) {
    const { driver } = load;
    const node = yield* findLeader(driver, "s1");
    yield* load.run(1, { node });
    function* splitSoon(): Task {
      // A client also yields once before it sends anything.
      yield* driver.sleep(0);
      driver.injectedFault =
        `At ${driver.sim.now} ms, ${node} got the split just ` +
        `${position === "ahead" ? "before" : "after"} other commands, in the same instant.`;
      yield* split(load, { node });
    }
    function* runClients(): Task {
      yield* load.run(1, { node, thinkMs: 0 });
    }
    const tasks = position === "ahead" ? [splitSoon(), runClients()] : [runClients(), splitSoon()];
    for (const task of tasks.map((each) => driver.spawn(each))) yield* task;
  };
}

/** Delivers every message of an operation again, once later writes have made it obsolete. */
export function redeliverLater(name: string, operation: Plan, members: readonly NodeId[]): Plan {
  return function* (load) {
    const { driver } = load;
    const { sim } = driver;
    const delivered: Pick<SimEvent, "node" | "from" | "message">[] = [];
    const record = ({ kind, node, inApp, from, message }: SimEvent) => {
      if (kind === "message" && !inApp && from !== app && from !== node)
        delivered.push({ node, from, message });
    };
    yield* load.run(1);
    driver.observers.add(record);
    yield* operation(load);
    driver.observers.delete(record);
    yield* load.run(1);
    // A message may have an effect only on a leader.
    for (const leader of members) {
      const rivals = members.filter((id) => id !== leader);
      yield* forceLeader(driver, leader, rivals, ["s1", ...driver.splits.keys()]);
      yield* driver.sleep(70);
      driver.injectedFault =
        `At ${sim.now} ms, the network delivered duplicates of the ` +
        `messages that the nodes had exchanged during ${name}.`;
      sim.note("", `the network duplicates the messages of ${name}`);
      for (const { node, from, message } of delivered) sim.redeliver(from!, node, message);
      yield* driver.sleep(200);
      yield* load.audit(leader);
    }
  };
}
