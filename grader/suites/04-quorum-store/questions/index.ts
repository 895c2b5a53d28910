import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import { combinations } from "#quiz/choices.ts";
import { baseConfig, formatVersion, makeRow } from "../scenarios/rows.ts";
import { createCluster, preloadRows, type RowsByNode, readFrom, replicaIds } from "./cluster.ts";
import { newOldInversion, writeOutcome } from "./runs.ts";

const formatCell = (row: Row | null) =>
  row === null
    ? "no row"
    : row.value === null
      ? `tombstone    ${formatVersion(row.version)}`
      : `x = ${row.value}        ${formatVersion(row.version)}`;
const formatTable = (rows: RowsByNode, down: readonly NodeId[] = []) =>
  [...rows].map(([id, row]) => `${id}  ${formatCell(row)}${down.includes(id) ? "   down" : ""}`);

const formatAlternatives = (responses: ReadonlySet<string>) => [...responses].sort().join(" or ");

function randomRows(random: Random, ids: readonly NodeId[]): RowsByNode {
  const versions = [
    makeRow("x", 1, "n1", "a"),
    makeRow("x", 2, "n2", random.chance(0.25) ? null : "b"),
    makeRow("x", random.chance(0.4) ? 2 : 3, "n3", "c"),
  ];
  const known = versions.slice(0, random.between(2, 3));
  return new Map(ids.map((id) => [id, random.chance(0.1) ? null : random.pick(known)]));
}

/** Asks which values a read can return, depending on which replicas respond first. */
const possibleReads: QuestionTemplate<Exercise> = {
  name: "04.2/can-read",
  make(work, draw) {
    const { random } = draw;
    const replicas = replicaIds(random.chance(0.6) ? 3 : 5);
    const r = random.between(1, replicas.length);
    const rows = randomRows(random, replicas);
    const down = random.shuffle(replicas).slice(0, random.int(3)).sort();
    const up = replicas.filter((id) => !down.includes(id));
    const config = { ...baseConfig, replicas, r, w: replicas.length };
    const responses = new Map<string, string>();
    for (const responders of combinations(up, Math.min(r, up.length))) {
      const cluster = createCluster(work, draw, config);
      preloadRows(cluster, rows);
      for (const id of down) cluster.sim.crash(id);
      cluster.stop();
      responses.set(readFrom(cluster, 1, responders), responders.join(", "));
    }
    const values = new Set<string>(
      [...rows.values()].flatMap((row) => (row ? [row.value ?? "no value"] : [])),
    );
    if (values.size < 2) return undefined;
    return {
      setting:
        "The table shows each replica's row for x, with its version. " +
        ([...rows.values()].some((row) => row?.value === null)
          ? "A tombstone is a row that says that x has no value. "
          : "") +
        `The coordinator k, which isn't a replica, reads x with R = ${r}.`,
      run: formatTable(rows, down),
      question: "The replicas may respond in any order. What can the read return?",
      answer: formatAlternatives(new Set(responses.keys())),
      distractors: [formatAlternatives(values), "fail", ...values],
      next: [...responses].map(
        ([value, responders]) => `With responses from ${responders || "no replica"}, the result is ${value}.`,
      ),
      explanation: responses.has("fail")
        ? `k needs ${pluralize(r, "response")}, ` +
          `but ${up.length === 0 ? "no replica is" : `only ${up.length} of the replicas ${up.length === 1 ? "is" : "are"}`} up.`
        : responses.size === 1
          ? "k returns the newest row in its read quorum, and here every possible quorum yields the same result."
          : "k returns the newest row in its read quorum, and the latest version is on so few replicas that some quorums miss it.",
    };
  },
};

/** Asks which replicas a read repairs. */
const readRepairEffect: QuestionTemplate<Exercise> = {
  name: "04.3/repaired",
  make(work, draw) {
    const { random } = draw;
    const replicas = replicaIds(random.chance(0.5) ? 3 : 5);
    const readRepair = random.chance(0.8);
    const rows = randomRows(random, replicas);
    const cluster = createCluster(
      work,
      draw,
      { ...baseConfig, replicas, w: replicas.length, r: replicas.length, readRepair },
      {},
    );
    preloadRows(cluster, rows);
    cluster.stop();
    const value = readFrom(cluster, 1, replicas);
    cluster.advance(300);
    const now = new Map(
      replicas.map((id) => {
        cluster.send("old", { type: "ReplicaRead", opId: id, key: "x" }, id);
        cluster.advance(40);
        const reply = cluster.received("old").at(-1)?.message;
        return [id, reply?.type === "ReplicaReadReply" ? reply.row : null] as const;
      }),
    );
    const changed = replicas.filter(
      (id) => JSON.stringify(now.get(id)?.version) !== JSON.stringify(rows.get(id)?.version),
    );
    const formatNodes = (ids: readonly NodeId[]) => ids.join(", ") || "none";
    const unchanged = replicas.filter((id) => !changed.includes(id));
    return {
      setting: `k reads x with R = ${replicas.length}, and every replica responds. Read repair is ${readRepair ? "on" : "off"}.`,
      run: formatTable(rows),
      question: "On which replicas does the row change?",
      answer: formatNodes(changed),
      distractors: [formatNodes(unchanged), formatNodes(replicas), "none", formatNodes(changed.slice(1))],
      next: [`The read returns ${value}.`, ...formatTable(now)],
      explanation: readRepair
        ? "Every replica whose row is stale or missing receives the newest row, even if that is a tombstone."
        : "Without read repair, a read never changes a row.",
    };
  },
};

/** Asks what a choice of N, W and R guarantees. */
const quorumGuarantees: QuestionTemplate<Exercise> = {
  name: "04.1/sizes",
  make(work, { random }) {
    const n = random.between(3, 7);
    const w = random.between(1, n);
    const r = random.between(1, n);
    const { quorumsIntersect, writeFaultTolerance, readFaultTolerance, toleratedDiskLosses } =
      work.guaranteesOf({ n, w, r });
    const [question, answer, explanation] = random.pick([
      [
        "How many replicas can be down while both reads and writes stay available?",
        Math.min(writeFaultTolerance, readFaultTolerance),
        `A write needs ${pluralize(w, "replica")} and a read needs ${r}, so ${Math.max(w, r)} of the ${n} must be up.`,
      ],
      [
        "In the worst case, how many disks can be lost without losing an acknowledged write?",
        toleratedDiskLosses,
        `An acknowledged write may be on only ${pluralize(w, "disk")}, and at least one must survive.`,
      ],
      [
        "Does every read quorum intersect every write quorum?",
        quorumsIntersect ? "yes" : "no",
        `W + R is ${w + r}, which ${quorumsIntersect ? "is" : "isn't"} greater than N, so a write ` +
          `and a read ${quorumsIntersect ? "always have a replica" : "may have no replica"} in common.`,
      ],
    ] as const);
    return {
      setting: `A store has N = ${n} replicas, with W = ${w} and R = ${r}.`,
      run: [],
      question: question,
      answer: String(answer),
      distractors:
        typeof answer === "string"
          ? ["yes", "no"]
          : [n - w, n - r, w - 1, w, r, 0, 1].filter((count) => count >= 0).map(String),
      next: [],
      explanation: explanation,
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  quorumGuarantees,
  possibleReads,
  writeOutcome,
  readRepairEffect,
  newOldInversion,
];
