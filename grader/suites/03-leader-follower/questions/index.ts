import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import type {
  Exercise,
  LogSummary,
  Statement,
  SyncPolicy,
  UpdateOrDelete,
} from "#protocol/03-leader-follower";
import { leaderLoss, session } from "./runs.ts";

/** Asks whether a statement is safe for statement-based replication. */
const determinism: QuestionTemplate<Exercise> = {
  name: "03.1/deterministic",
  make(work, { random }) {
    const statement = generateStatement(random);
    const isDeterministic = work.isDeterministic(statement);
    return {
      setting: "Under statement-based replication, the leader and every follower execute this statement.",
      run: [toSql(statement)],
      question: "Are all replicas guaranteed to end up with the same rows?",
      answer: isDeterministic ? "yes" : "no",
      distractors: ["yes", "no"],
      next: [],
      explanation: isDeterministic
        ? "The statement is deterministic: it doesn't depend on a clock, a random number or the order in which rows are stored."
        : JSON.stringify(statement).includes('"call"')
          ? "Each replica evaluates now() and random() for itself, and stores a different value."
          : "orderBy" in statement && statement.orderBy === "price"
            ? "Rows can tie on price, and each replica may break the tie differently when it applies the LIMIT."
            : "Without ORDER BY, the LIMIT selects whichever rows come first, and storage order differs between replicas.",
    };
  },
};

function generateStatement(random: Random): Statement {
  const value = () =>
    random.chance(0.25) ? { call: random.pick(["now", "random"] as const) } : random.between(1, 99);
  if (random.chance(0.25))
    return {
      type: "insert",
      row: { id: `o${random.between(1, 99)}`, stock: value(), price: random.between(1, 99) },
    };
  const type = random.pick(["update", "delete"] as const);
  const column = random.pick(["stock", "price"]);
  const set: UpdateOrDelete["set"] =
    type === "delete"
      ? {}
      : { [column]: random.chance(0.5) ? { column, plus: -random.between(1, 9) } : value() };
  const limit = random.chance(0.6) ? random.between(1, 9) : null;
  return {
    type,
    set,
    where: { kind: random.pick(["book", "lamp", "chair"]) },
    orderBy: random.pick([null, "id", "price"]),
    limit,
  };
}

function toSql(statement: Statement): string {
  const formatValue = (value: unknown): string => {
    if (typeof value === "string") return `'${value}'`;
    if (typeof value !== "object" || value === null) return String(value);
    if ("call" in value) return `${value.call}()`;
    const { column, plus } = value as { column: string; plus: number };
    return `${column} ${plus < 0 ? "-" : "+"} ${Math.abs(plus)}`;
  };
  if (statement.type === "insert") {
    return (
      `INSERT INTO goods (${Object.keys(statement.row).join(", ")}) ` +
      `VALUES (${Object.values(statement.row).map(formatValue).join(", ")})`
    );
  }
  const { type, set, where, orderBy, limit } = statement;
  const formatPairs = (columns: object) =>
    Object.entries(columns).map(([name, value]) => `${name} = ${formatValue(value)}`);
  const head = type === "delete" ? "DELETE FROM goods" : `UPDATE goods SET ${formatPairs(set).join(", ")}`;
  const tail = `${orderBy === null ? "" : ` ORDER BY ${orderBy}`}${limit === null ? "" : ` LIMIT ${limit}`}`;
  return `${head} WHERE ${formatPairs(where).join(" AND ")}${tail}`;
}

/** Asks for the write latency under a policy. */
const latency: QuestionTemplate<Exercise> = {
  name: "03.2/waits",
  make(work, { random }) {
    const followers = ["n2", "n3", "n4"];
    const trips = Object.fromEntries(followers.map((id) => [id, 10 * random.between(1, 20)]));
    const localDiskMs = random.between(1, 9);
    const wait = random.pick(["first", "any"] as const);
    const count = random.between(1, 3);
    const policy: SyncPolicy = random.chance(0.1)
      ? { wait: "none" }
      : { wait, count, followers, until: "flushed" };
    const ms = work.writeLatencyMs(policy, localDiskMs, trips);
    const all = Object.values(trips).sort((a, b) => a - b);
    const behavior =
      policy.wait === "none"
        ? "replicates asynchronously"
        : policy.wait === "first"
          ? `waits for FIRST ${count} (n2, n3, n4)`
          : `waits for ANY ${count} (n2, n3, n4)`;
    return {
      setting: `All followers are connected. The leader spends ${localDiskMs} ms on its own disk, and then ${behavior}.`,
      run: followers.map((id) => `${id} has a round trip of ${trips[id]} ms`),
      question: "How long does the leader take to acknowledge a write?",
      answer: `${ms} ms`,
      distractors: [
        ...all.map((tripMs) => tripMs + localDiskMs),
        localDiskMs,
        localDiskMs + all.reduce((sum, tripMs) => sum + tripMs, 0),
      ].map((latencyMs) => `${latencyMs} ms`),
      next: [],
      explanation:
        policy.wait === "none"
          ? "An asynchronous leader waits only for its own disk, which is why an acknowledged write can be lost with it."
          : policy.wait === "first"
            ? "FIRST picks followers by their place in the list, and the slowest of those sets the latency."
            : count === followers.length
              ? "The leader waits for all three followers, so the slowest sets the latency."
              : "The leader acknowledges the write as soon as " +
                `${count === 1 ? "one follower has" : "two followers have"} replied, so the slower ones don't matter.`,
    };
  },
};

const formatLog = (log: LogSummary) =>
  log.length === 0
    ? "empty"
    : log
        .map(({ epoch, end }, i) => `${String(epoch).repeat(end - (log[i - 1]?.end ?? 0))}`)
        .join("")
        .split("")
        .join(" ");

/** Returns a prefix of `trunk`, whose last epoch may run on past what the next leader received. */
function generateLog(random: Random, trunk: LogSummary): LogSummary {
  const shared = trunk.slice(0, random.between(1, trunk.length));
  const last = shared.at(-1) as LogSummary[number];
  const before = shared.at(-2)?.end ?? 0;
  return [...shared.slice(0, -1), { epoch: last.epoch, end: random.between(before + 1, last.end + 4) }];
}

function generateTrunk(random: Random): LogSummary {
  let end = 0;
  return [1, 2, 4].map((epoch) => {
    end += random.between(1, 3);
    return { epoch, end };
  });
}

/** Returns different logs, the longest of which all end in an old epoch, so that length alone gives the wrong answer. */
function generateRivalLogs(random: Random, ids: readonly string[]): Record<string, LogSummary> {
  for (;;) {
    const trunk = generateTrunk(random);
    const rivals = ids.map((id) => [id, generateLog(random, trunk)] as const);
    const tails = rivals.map(([, log]) => log.at(-1) as LogSummary[number]);
    const maxEpoch = Math.max(...tails.map(({ epoch }) => epoch));
    const maxEnd = Math.max(...tails.map(({ end }) => end));
    if (tails.some(({ epoch, end }) => epoch === maxEpoch && end === maxEnd)) continue;
    if (new Set(rivals.map(([, log]) => formatLog(log))).size === ids.length)
      return Object.fromEntries(rivals);
  }
}

/** Asks which server a failover should promote. */
const promotion: QuestionTemplate<Exercise> = {
  name: "03.6/next",
  make(work, { random }) {
    const logs = generateRivalLogs(random, ["n2", "n3", "n4", "n5"].slice(0, random.between(3, 4)));
    const longest = Object.keys(logs).reduce((best, id) =>
      (logs[id]?.at(-1)?.end ?? 0) > (logs[best]?.at(-1)?.end ?? 0) ? id : best,
    );
    const answer = work.findMostUpToDate(logs);
    return {
      setting:
        "The leader has failed. Each line is a server's log, showing the epoch in which each entry was written.",
      run: Object.entries(logs).map(([id, log]) => `${id}  ${formatLog(log)}`),
      question: "Which server should be promoted?",
      answer,
      distractors: [longest, ...Object.keys(logs)],
      next: [],
      explanation:
        "The most up-to-date log is the one whose last entry has the highest epoch. Length only breaks ties.",
    };
  },
};

/** Asks how much of its log a deposed leader must truncate. */
const truncation: QuestionTemplate<Exercise> = {
  name: "03.6/fork",
  make(work, { random }) {
    const trunk = generateTrunk(random);
    const mine = generateLog(random, trunk);
    const theirs = generateLog(random, trunk);
    const last = theirs.at(-1) as LogSummary[number];
    const leaderLog = [...theirs, { epoch: 5, end: last.end + random.between(1, 2) }];
    const lsn = work.divergencePoint(mine, leaderLog);
    const length = mine.at(-1)?.end ?? 0;
    return {
      setting:
        "n1, a former leader, rejoins after a partition and must follow n2. " +
        "Each line is a server's log, showing the epoch in which each entry was written.",
      run: [`n1  ${formatLog(mine)}`, `n2  ${formatLog(leaderLog)}`],
      question: "How many entries must n1 truncate?",
      answer: String(length - lsn),
      distractors: [0, 1, 2, 3, length].map(String),
      next: [`The logs are identical up to LSN ${lsn}.`],
      explanation:
        "Two logs match until one of them ends or their epochs differ. n1 truncates everything after that divergence point.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  leaderLoss,
  session,
  determinism,
  latency,
  promotion,
  truncation,
];
