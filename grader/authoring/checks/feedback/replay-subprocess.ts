/*
 * A subprocess for shrink.slow.test.ts. Reads a JSON array of requests from stdin, replays each run, and prints a JSON
 * array of responses.
 */

import { text } from "node:stream/consumers";
import { loadInProcess, loadScenarios, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import { parseReplay, run } from "#lib/nemesis";

/** A run to replay. `work` is a folder as in Markdown fences: `grader/suites/05-partitioning/wrong/no-sessions`. */
export interface RerunRequest {
  readonly slug: string;
  readonly work: string;
  readonly replay: string;
}

/** The trace hash of a replayed run, and its failure if it had one. */
export interface RerunResponse {
  readonly hash: string;
  readonly kind: string | undefined;
  readonly anomalyName: string | undefined;
}

async function rerun({ slug, work, replay }: RerunRequest): Promise<RerunResponse> {
  const { scenario: name, seed, injectedFaults } = parseReplay(replay);
  const scenario = Object.values(await loadScenarios(slug)).find((candidate) => candidate.name === name);
  if (!scenario) throw new Error(`Unknown scenario ${name}`);
  const options = { seed, ...(injectedFaults && { injectedFaults }) };
  const { hash, failure } = run(scenario, await loadInProcess(resolveWorkAttribute(slug, work)), options);
  return { hash, kind: failure?.kind, anomalyName: failure?.anomaly.name };
}

const results: RerunResponse[] = [];
for (const request of JSON.parse(await text(process.stdin)) as RerunRequest[])
  results.push(await rerun(request));
console.log(JSON.stringify(results));
