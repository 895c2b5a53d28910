import { createInterface } from "node:readline";
import { findTarget, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { formatComparison } from "../../real/cluster/compare/table.ts";
import { ClusterConsole } from "../../real/cluster/console.ts";
import { Dashboard } from "../../real/cluster/dashboard.ts";
import { exitWithParent } from "../../real/cluster/kill-with-parent.ts";
import { loadStoreChapters } from "../../real/cluster/load-chapters.ts";
import { runMaelstromNode } from "../../real/cluster/maelstrom-process.ts";
import { migrationStore } from "../../real/cluster/stores/migration-store.ts";
import { raftStore } from "../../real/cluster/stores/raft-store.ts";
import { stores } from "../../real/cluster/stores/registry.ts";
import { sessionStore } from "../../real/cluster/stores/session-store.ts";
import type { StoreDefinition } from "../../real/cluster/stores/store.ts";
import { removeLeftovers } from "../../real/temp-folders.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { type ClusterPlan, electionMs, judgeRows, trialsOf } from "../compare-with-etcd.ts";
import { onTerminationSignal } from "../on-signal.ts";

/** The stores of keys that have one leader, and can compare and swap. */
const likeEtcd = [raftStore, sessionStore];

/** The learner's nodes as processes of this machine. Lines from the keyboard, a file or a pipe say what happens to them. */
export async function command(args: string[]): Promise<number> {
  exitWithParent();
  const kinds = {
    nodes: {
      placeholder: "N",
      description: "how many processes there are: 5 unless told, or 4 for chapters 05 and 18",
    },
    against: {
      placeholder: "solutions | DIR",
      description: "runs these files instead of yours",
    },
    maelstrom: {
      description: "runs one node for Maelstrom, which talks to it on stdin and stdout",
    },
    compare: {
      placeholder: "etcd",
      description: "kills the same nodes of etcd, and compares the two",
    },
  } as const;
  const { positionals, values } = parseArguments("cluster", args, kinds, 1);
  const store = storeFor(positionals[0]);
  const count = countFor(store, values.nodes);
  if (values.maelstrom && !likeEtcd.includes(store))
    throw new UsageError("Maelstrom's clients compare and swap keys: give it the nodes of 12 or 13.");
  const works = await loadStoreChapters(chaptersRoot, store, values.against);
  const plan = { slug: store.slug, count, electionMs, ...works };
  // Maelstrom takes each line of stdout for a message.
  for (const sentence of works.fallbackNotices) (values.maelstrom ? console.error : console.log)(sentence);
  await removeLeftovers();
  if (values.maelstrom) return await runMaelstromNode(plan);
  if (values.compare !== undefined) return await compare(store, plan, values.compare);

  const lines = createInterface({ input: process.stdin, output: process.stdout, prompt: "> " });
  // From now on, because lines of a pipe are there before the nodes are.
  const wishes = lines[Symbol.asyncIterator]();
  // A pipe has no columns, and neither have some terminals inside of other programs.
  const isTyped = process.stdin.isTTY && process.stdout.columns > 0;
  let view: Dashboard | undefined;
  const print = (line: string) => (view ? view.print(line) : console.log(line));
  const session = new ClusterConsole(plan, print);
  const endView = () => {
    view?.close();
    view = undefined;
  };
  const release = onTerminationSignal(async () => {
    endView();
    await session.supervisor.close();
  });
  // The terminal is readline's now, so readline hears of Ctrl-C first.
  lines.on("SIGINT", () => process.kill(process.pid, "SIGINT"));
  try {
    await session.open();
    if (session.fatalError === undefined) {
      if (isTyped) view = new Dashboard(lines, process.stdout, () => session.formatStatus());
      for (const line of welcome(store, session)) print(line);
      for await (const line of wishes) {
        if (!(await session.execute(line))) break;
      }
    }
  } finally {
    endView();
    lines.close();
    await session.close();
    release();
  }
  if (session.fatalError !== undefined) {
    console.log(`Next: see what npm run grade ${store.slug.slice(0, 2)} says.`);
    return 1;
  }
  return verdictOn(store, session);
}

async function compare(store: StoreDefinition, plan: ClusterPlan, beside: string | boolean): Promise<number> {
  if (beside !== "etcd") throw new UsageError(`--compare ${beside}: only etcd can stand there.`);
  if (!likeEtcd.includes(store)) {
    throw new UsageError("etcd is a store of keys with a leader: compare it with 12 or 13.");
  }
  const trials = await trialsOf(plan, true);
  if (!trials) return 1;
  for (const line of [...formatComparison(trials), ""]) console.log(line);
  return judgeRows(trials[0]!.operations);
}

function storeFor(asked: string | undefined): StoreDefinition {
  const numbers = stores.map(({ slug }) => slug.slice(0, 2)).join(", ");
  if (asked === undefined) throw new UsageError(`Say which chapter, of ${numbers}: npm run cluster 12.`);
  const { slug } = findTarget(chaptersRoot, asked);
  const store = stores.find((it) => it.slug === slug);
  if (!store) throw new UsageError(`The nodes of ${asked} don't run as processes; those of ${numbers} do.`);
  return store;
}

function countFor(store: StoreDefinition, asked: string | undefined): number {
  const count = parseInteger("nodes", asked, 1, store.nodeCount ?? 5);
  if (count > 9) throw new UsageError(`--nodes ${count}: one machine runs 9 processes at most.`);
  if (store === migrationStore && count === 1)
    throw new UsageError("--nodes 1: a move needs at least 2 processes, one for each store.");
  return count;
}

function welcome(store: StoreDefinition, { supervisor: keeper }: ClusterConsole): string[] {
  const port = keeper.clientPorts[keeper.leader ?? "n1"];
  const tools = {
    keys: [`redis-cli -c -p ${port} set x 7`, `curl -L localhost:${port}/x`],
    SQL: [`psql -h localhost -p ${port}`],
    none: ["kill n1"],
  };
  const homes =
    store === migrationStore
      ? ["n1 is the old store. Each other node has a gateway and a copy of the new store."]
      : [];
  return [
    ...homes,
    "",
    ...tools[store.language].map((tool) => `  ${tool}`),
    "",
    "Write help to see what you can do to them.",
  ];
}

function verdictOn(
  { language: speaks }: StoreDefinition,
  { load, violation: wrong }: ClusterConsole,
): number {
  if (!load || load.operations.length === 0) return 0;
  const status = judgeRows(load.operations, speaks === "SQL" ? "strict-serializable" : undefined);
  if (speaks === "SQL") console.log(wrong ?? "Each client that counted the money found all of it.");
  return wrong === undefined ? status : 1;
}
