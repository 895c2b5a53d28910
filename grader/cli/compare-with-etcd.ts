import type { IsolationLevel } from "#lib/check";
import { displayPath } from "../compiler/overlay.ts";
import { chaptersRoot, statePath } from "../course/paths.ts";
import { detectEtcdVersion, EtcdCluster, etcdInstallHint } from "../real/cluster/compare/etcd.ts";
import {
  type FailoverTrial,
  runFailoverTrial,
  TrialTimeoutError,
} from "../real/cluster/compare/failover-trial.ts";
import { LearnerStore } from "../real/cluster/compare/learner-store.ts";
import { describeTrials, trialScenarios } from "../real/cluster/compare/scenarios.ts";
import { loadStoreChapters } from "../real/cluster/load-chapters.ts";
import { sessionStore } from "../real/cluster/stores/session-store.ts";
import type { SupervisorOptions } from "../real/cluster/supervisor.ts";
import { formatJsonLines, type OperationRecord } from "../real/cluster/workload/generator.ts";
import { createPrinter, formatScenario, formatSummary } from "../real/lab/report.ts";
import { removeLeftovers } from "../real/temp-folders.ts";
import { writeFileAtomic } from "../report/json.ts";
import { wrap } from "../report/wrap.ts";
import { judge } from "./commands/check-history.ts";
import { onTerminationSignal } from "./on-signal.ts";

/** What a cluster of the learner's runs. */
export type ClusterPlan = Omit<SupervisorOptions, "onEvent">;

export const electionMs = 500;

/**
 * The learner's store and etcd, one after the other, because both want the whole machine. Gives nothing, and says why, if the learner's
 * doesn't get to the end.
 */
export async function trialsOf(
  plan: ClusterPlan,
  withEtcd: boolean,
): Promise<readonly FailoverTrial[] | undefined> {
  const own = new LearnerStore(plan);
  const stores = [own, ...(withEtcd ? [new EtcdCluster(plan.count, plan.electionMs)] : [])];
  const release = onTerminationSignal(async () => {
    for (const store of stores) await store.close();
  });
  try {
    const trials: FailoverTrial[] = [];
    for (const store of stores) trials.push(await runFailoverTrial(store));
    return trials;
  } catch (error) {
    if (!(error instanceof TrialTimeoutError)) throw error;
    console.error(own.fatalError ?? error.message);
    return undefined;
  } finally {
    release();
  }
}

/** `npm run lab 13`: three scenes with the learner's replicated store, and with etcd if it is on this machine. */
export async function compareWithEtcd(against: string | undefined): Promise<number> {
  const { slug } = sessionStore;
  const works = await loadStoreChapters(chaptersRoot, sessionStore, against);
  await removeLeftovers();
  const print = createPrinter();
  const version = detectEtcdVersion();
  const beside =
    version === undefined
      ? `etcd isn't on this machine. ${etcdInstallHint}`
      : `Beside it runs etcd ${version}.`;
  const [log = "The log between them is the Raft of chapter 12."] = works.fallbackNotices;
  const intro = `Five processes run your server. ${log} ${beside} This takes a while.`;
  print(["13 Replicated KV on real processes", "", ...wrap(intro, 2), ""]);
  const trials = await trialsOf({ slug, count: 5, electionMs, ...works }, version !== undefined);
  if (!trials) return 1;
  const [own, other] = trials;
  const results = describeTrials(own!, other);
  for (const result of results) print(formatScenario(result, false));
  print([
    ...formatSummary({ slug, scenarios: trialScenarios }, results, "server.ts, sessions.ts and store.ts"),
    "",
  ]);
  return judgeRows(own!.operations);
}

/** Keeps the answers in a file, and has `npm run check:history` judge it, so that a person can do the same. */
export function judgeRows(rows: readonly OperationRecord[], level?: IsolationLevel): number {
  const path = statePath(chaptersRoot, "cluster-history.jsonl");
  writeFileAtomic(path, formatJsonLines(rows));
  return judge(displayPath(path), level);
}
