import type { IsolationLevel } from "#lib/check";
import { displayPath } from "../compiler/overlay.ts";
import { chaptersRoot, statePath } from "../course/paths.ts";
import { Etcd, etcdVersion, howToGetEtcd } from "../real/cluster/compare/etcd.ts";
import { Late, type Trial, tried } from "../real/cluster/compare/failover-trial.ts";
import { LearnerStore } from "../real/cluster/compare/learner-store.ts";
import { scenesOf, sceneTitles } from "../real/cluster/compare/scenarios.ts";
import { worksFor } from "../real/cluster/load-chapters.ts";
import { sessionStore } from "../real/cluster/stores/session-store.ts";
import type { KeeperOptions } from "../real/cluster/supervisor.ts";
import { logOf, type Row } from "../real/cluster/workload/generator.ts";
import { closingLines, printer, sceneLines } from "../real/suite/report.ts";
import { removeLeftovers } from "../real/suite/temp-folders.ts";
import { writeFileAtomic } from "../report/json.ts";
import { wrap } from "../report/wrap.ts";
import { judge } from "./commands/check-history.ts";
import { onTerminationSignal } from "./on-signal.ts";

/** What a cluster of the learner's runs. */
export type ClusterPlan = Omit<KeeperOptions, "hear">;

export const electionMs = 500;

/**
 * The learner's store and etcd, one after the other, because both want the whole machine. Gives nothing, and says why, if the learner's
 * doesn't get to the end.
 */
export async function trialsOf(plan: ClusterPlan, withEtcd: boolean): Promise<readonly Trial[] | undefined> {
  const own = new LearnerStore(plan);
  const stores = [own, ...(withEtcd ? [new Etcd(plan.count, plan.electionMs)] : [])];
  const release = onTerminationSignal(async () => {
    for (const store of stores) await store.close();
  });
  try {
    const trials: Trial[] = [];
    for (const store of stores) trials.push(await tried(store));
    return trials;
  } catch (error) {
    if (!(error instanceof Late)) throw error;
    console.error(own.broken ?? error.message);
    return undefined;
  } finally {
    release();
  }
}

/** `npm run lab 13`: three scenes with the learner's replicated store, and with etcd if it is on this machine. */
export async function compareWithEtcd(against: string | undefined): Promise<number> {
  const { slug } = sessionStore;
  const works = await worksFor(chaptersRoot, sessionStore, against);
  await removeLeftovers();
  const print = printer();
  const version = etcdVersion();
  const beside =
    version === undefined ? `etcd isn't on this machine. ${howToGetEtcd}` : `Beside it runs etcd ${version}.`;
  const [log = "The log between them is the Raft of chapter 12."] = works.given;
  const intro = `Five processes run your server. ${log} ${beside} This takes a while.`;
  print(["13 Replicated KV on real processes", "", ...wrap(intro, 2), ""]);
  const trials = await trialsOf({ slug, count: 5, electionMs, ...works }, version !== undefined);
  if (!trials) return 1;
  const [own, other] = trials;
  const results = scenesOf(own!, other);
  for (const result of results) print(sceneLines(result, false));
  print([...closingLines({ slug, scenes: sceneTitles }, results, "server.ts, sessions.ts and store.ts"), ""]);
  return judgeRows(own!.rows);
}

/** Keeps the answers in a file, and has `npm run check:history` judge it, so that a person can do the same. */
export function judgeRows(rows: readonly Row[], level?: IsolationLevel): number {
  const path = statePath(chaptersRoot, "cluster-history.jsonl");
  writeFileAtomic(path, logOf(rows));
  return judge(displayPath(path), level);
}
