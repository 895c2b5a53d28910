import type { Random } from "#lib/random";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import type { QuestionTemplate } from "../../course/question.ts";
import { combinations } from "../../practice/quiz/choices.ts";
import { plain, row, versionText } from "./cluster/rows.ts";
import { thenOld, told } from "./questions/runs.ts";
import { bring, names, type Rows, read, store } from "./questions/store.ts";

const textOf = (it: Row | null) =>
  it === null
    ? "nothing"
    : it.value === null
      ? `deleted      ${versionText(it.version)}`
      : `x = ${it.value}        ${versionText(it.version)}`;
const table = (rows: Rows, down: readonly NodeId[] = []) =>
  [...rows].map(([id, it]) => `${id}  ${textOf(it)}${down.includes(id) ? "   down" : ""}`);

const either = (found: ReadonlySet<string>) => [...found].sort().join(" or ");

function someRows(random: Random, ids: readonly NodeId[]): Rows {
  const versions = [
    row("x", 1, "n1", "a"),
    row("x", 2, "n2", random.chance(0.25) ? null : "b"),
    row("x", random.chance(0.4) ? 2 : 3, "n3", "c"),
  ];
  const known = versions.slice(0, random.between(2, 3));
  return new Map(ids.map((id) => [id, random.chance(0.1) ? null : random.pick(known)]));
}

/** What can a client read, whichever replicas are quick? */
const canRead: QuestionTemplate<Exercise> = {
  name: "04.2/can-read",
  make(work, draw) {
    const { random } = draw;
    const replicas = names(random.chance(0.6) ? 3 : 5);
    const r = random.between(1, replicas.length);
    const rows = someRows(random, replicas);
    const down = random.shuffle(replicas).slice(0, random.int(3)).sort();
    const up = replicas.filter((id) => !down.includes(id));
    const config = { ...plain, replicas, r, w: replicas.length };
    const found = new Map<string, string>();
    for (const answering of combinations(up, Math.min(r, up.length))) {
      const play = store(work, draw, config);
      bring(play, rows);
      for (const id of down) play.sim.crash(id);
      play.stop();
      found.set(read(play, 1, answering), answering.join(", "));
    }
    const values = new Set<string>([...rows.values()].flatMap((it) => (it ? [it.value ?? "no value"] : [])));
    if (values.size < 2) return undefined;
    return {
      setting: `Each replica has its own row of x, with the version in parentheses. k, which isn't a replica, reads x with R = ${r}.`,
      run: table(rows, down),
      question: "The replicas may answer in any order. What can k's client get?",
      answer: either(new Set(found.keys())),
      distractors: [either(values), "fail", ...values],
      next: [...found].map(([value, who]) => `If k hears ${who || "no replica"}, it answers ${value}.`),
      explanation: found.has("fail")
        ? `k needs ${r} answers, and ${up.length === 0 ? "no replica is" : `only ${up.length} can be`} up.`
        : found.size === 1
          ? "k takes the newest row that it hears, and here any R answers have the same newest row."
          : "k takes the newest row that it hears, and the newest of all is on so few replicas that k may miss it.",
    };
  },
};

/** A replica was away, and someone reads. */
const repaired: QuestionTemplate<Exercise> = {
  name: "04.3/repaired",
  make(work, draw) {
    const { random } = draw;
    const replicas = names(random.chance(0.5) ? 3 : 5);
    const readRepair = random.chance(0.8);
    const rows = someRows(random, replicas);
    const play = store(
      work,
      draw,
      { ...plain, replicas, w: replicas.length, r: replicas.length, readRepair },
      {},
    );
    bring(play, rows);
    play.stop();
    const value = read(play, 1, replicas);
    play.advance(300);
    const now = new Map(
      replicas.map((id) => {
        play.send("old", { type: "Fetch", op: id, key: "x" }, id);
        play.advance(40);
        const reply = play.received("old").at(-1)?.message;
        return [id, reply?.type === "FetchReply" ? reply.row : null] as const;
      }),
    );
    const changed = replicas.filter(
      (id) => JSON.stringify(now.get(id)?.version) !== JSON.stringify(rows.get(id)?.version),
    );
    const listed = (ids: readonly NodeId[]) => ids.join(", ") || "none";
    const without = replicas.filter((id) => !changed.includes(id));
    return {
      setting: `k reads x with R = ${replicas.length}, and hears all replicas. ${readRepair ? "Read repair is switched on" : "Read repair is switched off"}.`,
      run: table(rows),
      question: "On which replicas does the row change?",
      answer: listed(changed),
      distractors: [listed(without), listed(replicas), "none", listed(changed.slice(1))],
      next: [`k's client gets ${value}.`, ...table(now)],
      explanation: readRepair
        ? "Each replica with an older row than the newest one, or with none, is sent the newest row. A deletion is a row, too."
        : "Without read repair, only a write changes a row.",
    };
  },
};

/** What N, W and R promise. */
const sizes: QuestionTemplate<Exercise> = {
  name: "04.1/sizes",
  make(work, { random }) {
    const n = random.between(3, 7);
    const [w, r] = [random.between(1, n), random.between(1, n)];
    const { readsMeetWrites, writeDown, readDown, lostDisks } = work.promises({ n, w, r });
    const [asked, answer, because] = random.pick([
      [
        "How many replicas may be down, so that reads and writes still work?",
        Math.min(writeDown, readDown),
        `A write needs ${pluralize(w, "replica")}, and a read needs ${pluralize(r, "replica")}. So ${Math.max(w, r)} of the ${n} must be up.`,
      ],
      [
        "How many disks may be lost, whichever they are, so that no acknowledged write is lost?",
        lostDisks,
        `An acknowledged write is on ${pluralize(w, "disk")}, and one has to be left.`,
      ],
      [
        "Does each read hear at least one replica that has the last acknowledged write?",
        readsMeetWrites ? "yes" : "no",
        `W + R is ${w + r}, which ${readsMeetWrites ? "is" : "isn't"} more than N. So a write and a read ${readsMeetWrites ? "always have a replica" : "may have no replica"} in common.`,
      ],
    ] as const);
    return {
      setting: `A store has N = ${n} replicas, with W = ${w} and R = ${r}.`,
      run: [],
      question: asked,
      answer: String(answer),
      distractors:
        typeof answer === "string"
          ? ["yes", "no"]
          : [n - w, n - r, w - 1, w, r, 0, 1].filter((it) => it >= 0).map(String),
      next: [],
      explanation: because,
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [sizes, canRead, told, repaired, thenOld];
