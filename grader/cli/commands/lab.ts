import { join } from "node:path";
import { compile } from "../../compiler/compile-folder.ts";
import { displayPath, findFile, type Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { findTarget, UsageError } from "../../course/chapters.ts";
import { chaptersRoot, statePath } from "../../course/paths.ts";
import { sessionStore } from "../../real/cluster/stores/session-store.ts";
import { NoServer } from "../../real/postgres/binaries.ts";
import { type Play, plays } from "../../real/suite/registry.ts";
import { closingLines, printer, sceneLines } from "../../real/suite/report.ts";
import type { SceneResult } from "../../real/suite/result.ts";
import { removeLeftovers } from "../../real/suite/temp-folders.ts";
import { Fork } from "../../real/suite/worker.ts";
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
    if (!(error instanceof NoServer)) throw error;
    console.error(error.message);
    return 2;
  }
}

function playFor(asked: string | undefined): Play | "beside etcd" {
  const numbers = [...plays, sessionStore].map(({ slug }) => slug.slice(0, 2));
  const usual = `chapters ${listed(numbers)} meet real servers: npm run lab ${numbers[0]}.`;
  if (asked === undefined) throw new UsageError(`Say which chapter; ${usual}`);
  const { slug } = findTarget(chaptersRoot, asked);
  if (slug === sessionStore.slug) return "beside etcd";
  const play = plays.find((it) => it.slug === slug);
  if (!play) throw new UsageError(`It is not ${asked}; ${usual}`);
  return play;
}

async function onServers(play: Play, layers: Overlay, tellsAll: boolean): Promise<number> {
  const work = compile(play.slug, layers);
  await removeLeftovers();
  const print = printer();
  const files = play.files.map((name) => displayPath(findFile(layers, name) ?? join(layers[0] ?? "", name)));
  const results: SceneResult[] = [];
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
    const servers = play.chooseServers(process.env.WORKBOOK_POSTGRES);
    started.push(() => servers.close());
    const fork = new Fork((line) => print([`      printed: ${line}`]));
    started.unshift(() => fork.end());
    const told = await servers.open();
    print([play.title, "", ...wrap(`${told}.`, 2)]);
    print([...wrap(`${play.role} ${listed(files)}.`, 2), ""]);
    const { folder, urlOf, killer } = servers;
    const urls = Object.fromEntries(play.servers.map((name) => [name, urlOf(name)]));
    for await (const result of fork.play({ work, folder, urls, canKill: killer !== undefined }, servers)) {
      results.push(result);
      print(sceneLines(result, tellsAll));
    }
    print(closingLines(play, results, listed(files)));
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
  { slug }: Play,
  servers: string,
  files: readonly string[],
  scenes: readonly SceneResult[],
): void {
  const report = { schema: 1, chapter: slug, servers, files, scenes };
  writeFileAtomic(statePath(chaptersRoot, "lab-report.json"), `${JSON.stringify(report, null, 2)}\n`);
}
