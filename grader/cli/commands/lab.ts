import { join } from "node:path";
import { compile } from "../../compiler/compile-folder.ts";
import { displayPath, findFile, type Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { findTarget, UsageError } from "../../course/chapters.ts";
import { chaptersRoot, statePath } from "../../course/paths.ts";
import { sessionStore } from "../../real/cluster/stores/session-store.ts";
import { type LabDefinition, labs } from "../../real/lab/registry.ts";
import { createPrinter, formatScenario, formatSummary } from "../../real/lab/report.ts";
import type { ScenarioResult } from "../../real/lab/result.ts";
import { LabWorker } from "../../real/lab/worker.ts";
import { ServerUnavailableError } from "../../real/postgres/binaries.ts";
import { removeLeftovers } from "../../real/temp-folders.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { wrap } from "../../report/wrap.ts";
import { parseArguments } from "../args.ts";
import { compareWithEtcd } from "../compare-with-etcd.ts";
import { onTerminationSignal } from "../on-signal.ts";

/** The learner's work on real servers. Gives no points: it shows what the points are worth. */
export async function command(args: string[]): Promise<number> {
  const kinds = {
    against: {
      placeholder: "solutions | DIR",
      description: "runs these files instead of yours",
    },
    verbose: { description: "tells what happened in every scene" },
  } as const;
  const { positionals, values } = parseArguments("lab", args, kinds, 1);
  const play = playFor(positionals[0]);
  if (play === "beside etcd") return await compareWithEtcd(values.against);
  const layers = resolveOverlay(chaptersRoot, play.slug, values.against);
  try {
    return await onServers(play, layers, values.verbose === true);
  } catch (error) {
    if (!(error instanceof ServerUnavailableError)) throw error;
    console.error(error.message);
    return 2;
  }
}

function playFor(asked: string | undefined): LabDefinition | "beside etcd" {
  const numbers = [...labs, sessionStore].map(({ slug }) => slug.slice(0, 2));
  const usual = `chapters ${listed(numbers)} meet real servers: npm run lab ${numbers[0]}.`;
  if (asked === undefined) throw new UsageError(`Say which chapter; ${usual}`);
  const { slug } = findTarget(chaptersRoot, asked);
  if (slug === sessionStore.slug) return "beside etcd";
  const play = labs.find((it) => it.slug === slug);
  if (!play) throw new UsageError(`It is not ${asked}; ${usual}`);
  return play;
}

async function onServers(play: LabDefinition, layers: Overlay, tellsAll: boolean): Promise<number> {
  const work = compile(play.slug, layers);
  await removeLeftovers();
  const print = createPrinter();
  const files = play.files.map((name) => displayPath(findFile(layers, name) ?? join(layers[0] ?? "", name)));
  const results: ScenarioResult[] = [];
  const started: (() => void | Promise<void>)[] = [];
  const stopAll = async () => {
    for (const stop of started) await stop();
  };
  let ending: Promise<void> | undefined;
  const end = () => {
    ending ??= stopAll();
    return ending;
  };
  // Before there is anything to end, since Ctrl-C may come at any time.
  const release = onTerminationSignal(end);
  try {
    const servers = play.createServers(process.env.WORKBOOK_POSTGRES);
    started.push(() => servers.close());
    const fork = new LabWorker((line) => print([`      printed: ${line}`]));
    started.unshift(() => fork.end());
    const told = await servers.open();
    print([play.title, "", ...wrap(`${told}.`, 2)]);
    print([...wrap(`${play.role} ${listed(files)}.`, 2), ""]);
    const { folder, getUrl: urlOf, controller: killer } = servers;
    const urls = Object.fromEntries(play.servers.map((name) => [name, urlOf(name)]));
    for await (const result of fork.run(
      { submission: work, folder, urls, canKill: killer !== undefined },
      servers,
    )) {
      results.push(result);
      print(formatScenario(result, tellsAll));
    }
    print(formatSummary(play, results, listed(files)));
    writeReport(play, told, files, results);
  } finally {
    await end();
    release();
  }
  return results.every(({ status }) => status === "passed" || status === "skipped") ? 0 : 1;
}

function listed(names: readonly string[]): string {
  return `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`.replace(/^ and /, "");
}

/** What other programs read: nothing of it is in the report of `npm run grade`. */
function writeReport(
  { slug }: LabDefinition,
  servers: string,
  files: readonly string[],
  scenes: readonly ScenarioResult[],
): void {
  const report = { schema: 1, chapter: slug, servers, files, scenes };
  writeFileAtomic(statePath(chaptersRoot, "lab-report.json"), `${JSON.stringify(report, null, 2)}\n`);
}
