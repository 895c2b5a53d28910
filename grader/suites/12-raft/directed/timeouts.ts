/* Samples a server's election timeouts. */

import { assertThat } from "#engine/testkit/index.ts";
import { pluralize } from "#lib/text";
import type { RaftServerModel } from "../model/server.ts";
import { type RaftModelOptions, self, threeMembers } from "../model/setup.ts";
import { anomalies } from "../rules.ts";

/** This range has room for several values even on a coarse tick. */
export const timeoutOptions: RaftModelOptions = {
  through: "election",
  config: { members: threeMembers, electionMinMs: 400, electionMaxMs: 1000 },
};

/**
 * The draws go on until the timeouts are spread out, unless the first 30 are all equal. A 100 ms tick leaves six values, and
 * the chance that 400 draws miss two of them, or that 30 draws are equal, is below 1 in 10^20.
 */
const maxDraws = 400;
const minDraws = 30;

/** Checks that a server draws a fresh timeout at every reset, as a candidate and as a follower. */
export function drawTimeouts(model: RaftServerModel): void {
  const { electionMinMs, electionMaxMs } = model.state.config;
  // Some of the first timeout has passed already, so it would be reported as shorter than it was.
  measureTimeout(model, false);
  for (const role of ["candidate", "follower"]) {
    const timeouts: number[] = [];
    const countValues = () => new Set(timeouts).size;
    const isSpread = () =>
      2 * (Math.max(...timeouts) - Math.min(...timeouts)) > electionMaxMs - electionMinMs &&
      countValues() > 4;
    while (timeouts.length < minDraws || (timeouts.length < maxDraws && countValues() > 1 && !isSpread()))
      timeouts.push(measureTimeout(model, role === "follower"));
    const values =
      countValues() === 1
        ? "were all the same"
        : `had only ${pluralize(countValues(), "value")}, from ${Math.min(...timeouts)} to ${Math.max(...timeouts)} ms`;
    assertThat(
      isSpread(),
      anomalies.fixedTimeout.of(self),
      `as a ${role}, ${self} started elections after ${timeouts.slice(0, 6).join(", ")}, … ms. ` +
        `Expected a fresh value from ${electionMinMs} to ${electionMaxMs} ms each time, ` +
        `but ${timeouts.length} timeouts ${values}, which causes split votes`,
    );
  }
}

function measureTimeout({ actions, contract, state }: RaftServerModel, hasLeader: boolean): number {
  const { node, setup } = state;
  const heartbeat = { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0 };
  if (hasLeader)
    node.deliver(setup.getId("n3"), { type: "AppendEntries", term: state.sentTerm + 1, ...heartbeat });
  const startMs = node.nowMs;
  const term = state.maxTerm;
  while ((contract.candidate.election?.term ?? 0) <= term) actions.timeOut();
  return node.nowMs - startMs;
}
