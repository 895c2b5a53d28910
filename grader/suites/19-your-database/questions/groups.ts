/* Questions on what a group remembers, and when it can answer. */

import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Command, Reply } from "#protocol/14-distributed-sql";
import type { Exercise, MoveReplica } from "#protocol/19-your-database";
import { oneGroup, threeGroups, threeNodes, withSpares } from "../scenarios/layouts.ts";
import { DatabaseRun } from "./database-run.ts";

const formatSet = (items: readonly string[]) => [...items].sort().join(", ") || "none";
const listSubsets = (items: readonly string[]) =>
  Array.from({ length: 2 ** items.length }, (_, bits) => formatSet(items.filter((_, i) => bits & (1 << i))));
const createRead = (key: string, startTs = 1): Command => ({ type: "Get", key, startTs });

function formatCommand(command: Command): string {
  const text = `T${command.startTs} ${command.type} ${command.key}`;
  if (command.type === "Prewrite") return `${text} = ${command.row?.balance}`;
  return command.type === "Commit" ? `${text} at ${command.commitTs}` : text;
}

function formatReply(reply: Reply | undefined): string {
  return reply?.type === "Value" ? `Value ${reply.row?.balance ?? "null"}` : (reply?.type ?? "no reply");
}

const snapshotLessons: { readonly [type in Reply["type"]]: string } = {
  Value: "The snapshot has every version, and no lock is old enough to hide the one that this reader needs.",
  Locked: "A lock affects replies, so the snapshot must hold it until its transaction commits or aborts.",
  Prewritten:
    "The restored shard has no other lock, newer version or rollback record that would reject this write.",
  WriteConflict: "The snapshot keeps commit timestamps, so the first committer still wins.",
  Committed:
    "Locks and outcomes are both in the snapshot, so a restart changes neither what can commit nor what has.",
  Aborted: "A rollback record is part of the snapshot, even if there was no lock to remove.",
};

/** Asks for the reply of a shard that has been restored from a snapshot. */
export const restoredShard: QuestionTemplate<Exercise> = {
  name: "19.1/restored-shard",
  make(work, draw) {
    const { random } = draw;
    const nodes = [...threeNodes.nodes];
    const run = new DatabaseRun(work, draw, { ...threeNodes, snapshotEntries: 3 });
    const transactions = [10, 20, 30].slice(0, random.between(2, 3)).map((startTs, i, { length }) => {
      const txn = { key: "A", startTs };
      const row = { balance: 100 * (i + 1) };
      const prewrite: Command = { type: "Prewrite", ...txn, priorityTs: startTs, primary: "A", row };
      const commit: Command = { type: "Commit", ...txn, commitTs: startTs + 5 };
      const rollback: Command = { type: "Rollback", ...txn };
      if (i === length - 1 && random.chance(0.5)) return { before: [prewrite], later: commit };
      return random.pick([
        { before: [prewrite, commit], later: rollback },
        { before: [prewrite, rollback], later: commit },
        { before: [rollback], later: prewrite },
      ]);
    });
    const exchange = (command: Command) =>
      `${formatCommand(command).padEnd(22)} → ${formatReply(run.call(command, nodes))}`;
    const lines = transactions.flatMap(({ before }): Command[] => before).map(exchange);
    for (let startTs = 1; startTs <= 4; startTs++) run.call({ type: "Rollback", key: "Z", startTs }, nodes);
    run.restartAll();
    run.stop();
    const command = random.chance(0.6)
      ? createRead("A", random.pick([17, 22, 27, 32, 37]))
      : random.pick(transactions).later;
    const reply = run.call(command, nodes);
    return {
      setting:
        "A group of three replicates a shard, which starts empty. T10 is the transaction with start timestamp 10, and so on.",
      run: [...lines, "every replica compacts these commands into a snapshot, and restarts"],
      question: `The next command is ${formatCommand(command)}. What is the reply?`,
      answer: formatReply(reply),
      distractors:
        command.type === "Get"
          ? ["Locked", "Value null", "Value 100", "Value 200"]
          : ["Aborted", "Committed", "Prewritten", "Locked"],
      next: [],
      explanation: reply ? snapshotLessons[reply.type] : "",
    };
  },
};

/** Asks which groups a node can use when some others are down or cut off. */
export const reachableGroups: QuestionTemplate<Exercise> = {
  name: "19.2/reachable-groups",
  make(work, draw) {
    const { random } = draw;
    const servers = threeGroups.nodes.slice(0, -1);
    const shards = [
      ["", "s1"],
      ["h", "s2"],
      ["p", "s3"],
    ] as const;
    const names = shards.map(([, group]) => group);
    const groups = Object.fromEntries(names.map((group) => [group, random.shuffle(servers).slice(0, 3)]));
    const run = new DatabaseRun(work, draw, { ...threeGroups, groups, shards, oracle: "s1" });
    const listServed = () =>
      shards.filter(([first]) => run.call(createRead(`${first}a`))).map(([, group]) => group);
    listServed();
    const victims = random.shuffle(servers).slice(0, random.between(2, 3));
    const faults = victims.map((node) => {
      const isCrash = random.chance(0.5);
      if (isCrash) run.sim.crash(node);
      else run.partition([node]);
      return `${node} ${isCrash ? "crashes" : "is cut off from every other node"}`;
    });
    run.stopAndSettle();
    return {
      setting:
        "Three groups share five nodes. A sixth, n6, has no replicas, and has recently used all three groups.",
      run: [...names.map((group) => `${group} is on ${formatSet(groups[group]!)}`), ...faults],
      question:
        "The faults persist. Several seconds later, a client on n6 keeps sending a Get for a key in each group. Which groups answer?",
      answer: formatSet(listServed()),
      distractors: random.shuffle(listSubsets(names)),
      next: names.map(
        (group) =>
          `reachable members of ${group}: ${formatSet(groups[group]!.filter((node) => !victims.includes(node)))}`,
      ),
      explanation:
        "Each group needs two of its own three members, whichever of them used to lead, and whatever happens to the other groups.",
    };
  },
};

/** Asks which nodes can get a timestamp during a partition. */
export const partitionedOracle: QuestionTemplate<Exercise> = {
  name: "19.3/partitioned-oracle",
  make(work, draw) {
    const { random } = draw;
    const run = new DatabaseRun(work, draw, oneGroup);
    const order = random.shuffle(oneGroup.nodes);
    const down = order.splice(0, random.int(2));
    const asked = random.shuffle(order).slice(0, 3);
    const side = order.splice(0, random.between(1, 2));
    run.getTimestamp();
    const leader = run.findLeader("tso");
    run.partition(side);
    for (const node of down) run.sim.crash(node);
    run.stopAndSettle();
    return {
      setting: "The oracle's group is on n1, n2, n3. The other nodes have no replicas.",
      run: [
        `${leader} is elected, and issues a timestamp`,
        ...down.map((node) => `${node} crashes`),
        `a partition separates ${formatSet(side)} from ${formatSet(order)}`,
      ],
      question:
        `Several seconds later, clients on ${formatSet(asked)} ask their own nodes for a timestamp. ` +
        "Which get one while the faults last?",
      answer: formatSet(asked.filter((node) => run.getTimestamp([node]) !== undefined)),
      distractors: random.shuffle(listSubsets(asked)),
      next: [],
      explanation:
        "Only a side with two live members of the group can issue timestamps, " +
        "because a leader on its own can't rule out a successor that has issued higher ones.",
    };
  },
};

/** Asks how many crashes a group survives after some moves, and their duplicates. */
export const movedGroup: QuestionTemplate<Exercise> = {
  name: "19.6/moved-group",
  make(work, draw) {
    const { random } = draw;
    const members = ["n1", "n2", "n3"];
    const run = new DatabaseRun(work, draw, { ...threeNodes, nodes: withSpares.nodes });
    const moves = ["n4", "n5", "n6"].slice(0, random.between(2, 3)).map((to): MoveReplica => {
      const [from] = members.splice(random.int(3), 1, to);
      return { type: "MoveReplica", requestId: run.createRequestId(), group: "s1", from: from!, to };
    });
    const duplicates = random.chance(0.6) ? [random.pick(moves.slice(0, -1))] : [];
    const lines = [...moves, ...duplicates].map((move, i) => {
      const text = `MoveReplica from ${move.from} to ${move.to}${i < moves.length ? "" : " (a late duplicate)"}`;
      return `${text.padEnd(44)} → ${run.request(move)?.type ?? "no reply"}`;
    });
    const victims = random.shuffle(withSpares.nodes.slice(0, 3 + moves.length));
    run.stop();
    const fatal = victims.find((node) => {
      run.sim.crash(node);
      return !run.call({ type: "Rollback", key: node, startTs: 1 });
    });
    return {
      setting: "A group starts on n1, n2, n3. A node that leaves it keeps running, with its data.",
      run: lines,
      question:
        `Nodes now crash for good, a few seconds apart: ${victims.join(", then ")}. ` +
        "Whose crash stops the group from accepting writes?",
      answer: fatal ?? "none",
      distractors: random.shuffle(victims.slice(1)),
      next: [`the members are ${formatSet(members)}`],
      explanation:
        "The group stops when it loses a second current member: a removed replica has no vote" +
        (duplicates.length > 0 ? ", and a duplicate of a finished move changes nothing." : "."),
    };
  },
};

export const hastyRepair: QuestionTemplate<Exercise> = {
  name: "19.9/hasty-repair",
  make(work, draw) {
    const { random } = draw;
    const members = withSpares.nodes.slice(0, random.pick([3, 5, 5]));
    const run = new DatabaseRun(work, draw, {
      ...threeNodes,
      nodes: withSpares.nodes,
      groups: { s1: members },
    });
    const dead = random.shuffle(members).slice(0, random.between(1, (members.length - 1) / 2));
    const move: MoveReplica = {
      type: "MoveReplica",
      requestId: run.createRequestId(),
      group: "s1",
      from: dead[0]!,
      to: "n6",
    };
    const down = random.chance(0.6) ? [...dead, move.to] : dead;
    const canWrite = (key: string) => run.call({ type: "Rollback", key, startTs: 1 }) !== undefined;
    if (!canWrite("A")) return undefined;
    for (const node of down) run.sim.crash(node);
    run.stop();
    run.request(move);
    const victims = random.shuffle([...members, move.to].filter((node) => !down.includes(node)));
    const stopped = "none: the move has already stopped it";
    const isServing = canWrite("B");
    const fatal = victims.find((node) => {
      run.sim.crash(node);
      return isServing && !canWrite(node);
    });
    const votes = `${victims.length} of its ${members.length + 1} members`;
    return {
      setting: `A group is on ${formatSet(members)}. A move adds the new member, which votes at once, and then removes the old one.`,
      run: [
        `Down for good: ${formatSet(down)}`,
        `A controller keeps sending MoveReplica from ${move.from} to ${move.to}`,
      ],
      question:
        `Later, more nodes crash for good, a few seconds apart: ${victims.join(", then ")}. ` +
        "Whose crash stops the group from accepting writes?",
      answer: fatal ?? stopped,
      distractors: [stopped, ...victims],
      next: [
        `with ${move.to} added, ${votes} are up, so the move ${isServing ? "finishes" : "never finishes"}`,
      ],
      explanation:
        "A new member raises the majority whether or not it is up. If the enlarged group has no majority, it can't even " +
        "remove the old member. Otherwise it shrinks again, and a spare that is down still counts as a failed member.",
    };
  },
};
