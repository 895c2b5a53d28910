/*
 * The plans for a term. docs/syllabus.md, the preface's reading paths and `class init --weeks` are all made from them.
 * They hold only decisions: titles, parts, hours and citations come from the chapters. After a change, run
 * `npm run generate syllabus`.
 */

/**
 * A chapter's number, which stands for its required parts that no earlier week had. To stop partway, give the last
 * part and the share of the chapter's hours up to there, guided by what the chapter says about where its time goes.
 * With "due", the chapter ends there, and its later parts are optional.
 */
export type PlannedWork = string | readonly [lastPart: string, share: number, end?: "due"];

/** A paper from the references of one of the week's chapters: the start of its title, and what to read. */
export type PlannedPaper = readonly [title: string, sections: string];

/** One week of a plan. */
export interface PlannedWeek {
  readonly theme: string;
  readonly lectures: readonly [string, string];
  readonly work: readonly PlannedWork[];
  /** The design challenge that the plan requires. Its chapter must be due this week. */
  readonly challenge?: string;
  /** A section to read from a chapter whose exercises the plan leaves out: the chapter's number and the heading. */
  readonly excerpt?: readonly [chapter: string, heading: string];
  readonly papers: readonly PlannedPaper[];
  /** The written problem, as a chapter and a number in its "Problems" section. */
  readonly problem: readonly [chapter: string, number: number];
  /** Marks the week of the midterm, which covers the chapters that were due in earlier weeks. */
  readonly hasMidterm?: true;
}

const rifl: PlannedPaper = [
  "Implementing Linearizability",
  "the introduction, and the sections on RIFL's architecture and design",
];
const lamport: PlannedPaper = ["Time, Clocks", "all of it"];
const dynamoPartitioning: PlannedPaper = ["Dynamo:", "sections 4.2 and 6.2"];
const dynamoDb: PlannedPaper = ["Amazon DynamoDB", "sections 4.4 and 6.6"];
const presumedAbort: PlannedPaper = [
  "Transaction Management in the R",
  "the sections on two-phase commit, presumed abort and presumed commit",
];
const clocksLecture = "Happens-before, and Lamport, vector and hybrid logical clocks";
const partitioningLecture =
  "Hash partitioning, consistent hashing, range partitioning, hot spots and request routing";

const leaderReplication: PlannedWeek = {
  theme: "Single-leader replication",
  lectures: [
    "The write-ahead log, synchronous and asynchronous replication, and replication lag",
    "Failover, split brain, epochs and fencing",
  ],
  work: ["03"],
  papers: [["Chain Replication", "sections 1 to 3"]],
  problem: ["03", 2],
};

const quorums: PlannedWeek = {
  theme: "Leaderless replication",
  lectures: [
    "Quorum intersection, and quorum reads and writes",
    "Read repair, tombstones, hinted handoff and anti-entropy",
  ],
  work: ["04"],
  papers: [["Dynamo:", "sections 4.4 to 4.7"]],
  problem: ["04", 3],
};

const raftCore: PlannedWeek = {
  theme: "Raft: elections and the log",
  lectures: [
    "Consensus, terms and leader election",
    "Log replication, the commit rule, persistence and the safety argument",
  ],
  work: [["12.3", 0.53]],
  papers: [["In Search of an Understandable", "sections 2 and 5"]],
  problem: ["12", 1],
};

const raftInPractice: PlannedWeek = {
  theme: "Raft in practice",
  lectures: [
    "Log compaction and membership changes",
    "Serving clients from a replicated log, fault injection and model checking",
  ],
  work: ["12"],
  papers: [["In Search of an Understandable", "sections 6 to 8"]],
  problem: ["12", 2],
};

/** Both plans end with these weeks, which lead from Raft to the term project. */
const closingWeeks: readonly PlannedWeek[] = [
  {
    theme: "A service on Raft, and locking",
    lectures: [
      "Replicated state machines, client sessions, ReadIndex and leases",
      "Serializability, two-phase locking, and the participant in two-phase commit",
    ],
    work: ["13", ["10.2", 0.38]],
    papers: [["Consensus: Bridging Theory", "sections 6.3 and 6.4"]],
    problem: ["13", 2],
  },
  {
    theme: "Atomic commit and MVCC",
    lectures: [
      "The coordinator, recovery, and why two-phase commit blocks",
      "SQL over a key-value store, MVCC and snapshot isolation",
    ],
    work: ["10", ["14.3", 0.32]],
    papers: [presumedAbort, ["A Critique of ANSI SQL", "the section on snapshot isolation"]],
    problem: ["10", 3],
  },
  {
    theme: "Distributed transactions",
    lectures: [
      "Percolator's two-phase commit, abandoned locks and deadlock prevention",
      "Isolation levels, and the architecture of the term project",
    ],
    work: ["14"],
    papers: [["Large-scale Incremental Processing", "section 2.2"]],
    problem: ["14", 3],
  },
  {
    theme: "Term project: assembling your database",
    lectures: [
      "Multi-Raft, request routing and timestamp oracles",
      "Transactions across groups, in your database and in Spanner",
    ],
    work: [["19.4", 0.6]],
    papers: [
      ["Spanner", "sections 2 to 4.1"],
      ["Large-scale Incremental Processing", "section 2.3"],
    ],
    problem: ["19", 3],
  },
  {
    theme: "Term project: retries, moves and speed",
    lectures: ["Exactly-once transactions, and moving replicas", "Where a commit spends its time"],
    work: ["19"],
    challenge: "19.7",
    papers: [],
    problem: ["19", 1],
  },
];

const tenWeeks: readonly PlannedWeek[] = [
  {
    theme: "RPC and partitioning",
    lectures: [
      "A tour of the simulator; timeouts, retries, idempotence and linearizability",
      partitioningLecture,
    ],
    work: ["01", ["05.3", 0.35]],
    papers: [rifl],
    problem: ["01", 2],
  },
  {
    ...leaderReplication,
    theme: "Request routing and single-leader replication",
    work: [["05.4", 0.55, "due"], "03"],
    papers: [dynamoPartitioning, ...leaderReplication.papers],
  },
  {
    ...quorums,
    theme: "Vector clocks, quorums and CAP",
    lectures: [
      "Happens-before, Lamport and vector clocks; quorum reads and writes",
      "Read repair, tombstones and the CAP theorem",
    ],
    work: [["08.2", 0.25, "due"], "04"],
    excerpt: ["07", "The CAP theorem"],
  },
  { ...raftCore, excerpt: ["11", "Consensus"] },
  { ...raftInPractice, lectures: ["Midterm exam", raftInPractice.lectures[0]], hasMidterm: true },
  ...closingWeeks,
];

const fourteenWeeks: readonly PlannedWeek[] = [
  {
    theme: "Foundations",
    lectures: [
      "A tour of the simulator; timeouts, retries, idempotence and linearizability",
      "Why distribute: latency, scalability and availability",
    ],
    work: ["01", "02"],
    papers: [rifl],
    problem: ["01", 2],
  },
  leaderReplication,
  quorums,
  {
    theme: "Causality and session guarantees",
    lectures: [clocksLecture, "Consistency models, their anomalies, and session guarantees"],
    work: ["08", ["09.2", 0.45]],
    papers: [lamport, ["Session Guarantees", "the sections that define the guarantees and provide them"]],
    problem: ["08", 1],
  },
  {
    theme: "Consistency and CAP",
    lectures: ["Causal broadcast, and checking linearizability", "The CAP theorem, CRDTs and PACELC"],
    work: ["09", "07"],
    papers: [["Brewer's Conjecture", "sections 2 to 4"]],
    problem: ["07", 3],
  },
  {
    theme: "Partitioning",
    lectures: ["Midterm exam", partitioningLecture],
    work: [
      ["05.4", 0.55, "due"],
      ["06.1", 0.1],
    ],
    papers: [dynamoPartitioning, dynamoDb],
    problem: ["05", 3],
    hasMidterm: true,
  },
  {
    theme: "Cross-shard queries and Paxos",
    lectures: [
      "Shard pruning, scatter-gather and partial aggregation",
      "Consensus, FLP, Paxos and Multi-Paxos",
    ],
    work: [["06.3", 0.55, "due"], "11"],
    papers: [["Paxos Made Simple", "sections 2 and 3"]],
    problem: ["11", 3],
  },
  raftCore,
  raftInPractice,
  ...closingWeeks,
];

/** The plans, by their number of weeks. */
export const termPlans: ReadonlyMap<number, readonly PlannedWeek[]> = new Map(
  [tenWeeks, fourteenWeeks].map((plan) => [plan.length, plan]),
);
