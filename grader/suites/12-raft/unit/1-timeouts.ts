import { pluralize } from "#lib/trace";
import { assertThat } from "../../../testkit/index.ts";
import { become, giveVote, standsIn, standsInTime } from "./election-harness.ts";
import { gatherMs, type RaftClass, ServerHarness } from "./server-harness.ts";

/** Fails unless more than half of these timeouts differ, and they fill more than half of the range. */
function areDrawn(times: readonly number[], n1: ServerHarness, what: string): void {
  const { electionMinMs, electionMaxMs } = n1.config;
  const sorted = [...times].sort((a, b) => a - b);
  const [first = 0] = sorted;
  const last = sorted.at(-1) ?? 0;
  const text = `electionMinMs = ${electionMinMs}, electionMaxMs = ${electionMaxMs}. ${what}, after ${times.slice(0, 8).join(", ")}, … ms`;
  const isSpread = 2 * (last - first) > electionMaxMs - electionMinMs;
  assertThat(
    isSpread && 2 * new Set(times).size > times.length,
    `${text}. These ${times.length} timeouts have only ${pluralize(new Set(times).size, "value")}, from ${first} to ${last} ms. Each timeout should be drawn anew from the whole range`,
  );
}

export function drawsTimeouts(Raft: RaftClass): void {
  for (const settings of [{}, { electionMinMs: 400, electionMaxMs: 1_000, heartbeatMs: 100 }]) {
    const seeds = Array.from({ length: 24 }, (_, i) => i + 1);
    const n1 = new ServerHarness(Raft, settings);
    const { electionMinMs, electionMaxMs } = n1.config;
    const when = `electionMinMs = ${electionMinMs}, electionMaxMs = ${electionMaxMs}. n1 has started and heard no leader`;
    areDrawn(
      seeds.map((seed) => standsInTime(new ServerHarness(Raft, settings, seed), 1, when).afterMs),
      n1,
      "24 servers started with different seeds, and became candidates",
    );
    const candidate: number[] = [];
    for (const term of seeds) {
      const since = n1.node.nowMs - gatherMs;
      const { afterMs } = standsIn(
        n1,
        term,
        `n1 was a candidate in term ${term - 1}, and no server answered`,
        since,
      );
      if (term > 1) candidate.push(afterMs);
    }
    areDrawn(candidate, n1, "One server, which got no answers, became a candidate again and again");
    const follower = seeds.map((_, i) => {
      const term = 100 + 2 * i;
      const since = n1.node.nowMs;
      n1.append({ term });
      return standsIn(n1, term + 1, `n1 heard a heartbeat of term ${term}, and then nothing`, since).afterMs;
    });
    areDrawn(
      follower,
      n1,
      "One server heard a heartbeat and then nothing, again and again, and each time became a candidate",
    );
  }
}

/** Otherwise a server that can't win could delay the one that can. */
export function keepsItsTimer(Raft: RaftClass): void {
  for (const seed of [1, 2, 3, 4]) {
    const n1 = become(new ServerHarness(Raft, {}, seed), "candidate", 2);
    const since = n1.node.nowMs - gatherMs;
    n1.node.advance(n1.config.electionMinMs - 4 * gatherMs);
    const when = `n1 has been a candidate in term 2 for ${n1.node.nowMs - since} ms when n2 says no in term 5. n1 becomes a follower, but it hasn't heard a leader, so its election timer goes on`;
    giveVote(n1, "n2", 5, false);
    standsIn(n1, 6, when, since);
  }
}
