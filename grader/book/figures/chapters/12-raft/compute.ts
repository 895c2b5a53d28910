import { resetStepBudget } from "#lib/exercise";
import { Simulation } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { config, numberedIds } from "#suites/12-raft/cluster/config.ts";

/** The time that each cluster took to elect a leader, or `maxMs` if it never did. */
export interface Elections {
  readonly times: readonly number[];
  readonly maxMs: number;
}

const [runCount, maxMs] = [40, 2_000];

/** Starts forty clusters of five servers, with election timeouts drawn from a range `spreadMs` wide. */
function timeouts(work: Exercise, { spreadMs }: { readonly spreadMs: number }): Elections {
  const members = numberedIds(5);
  const settings = { ...config, members, electionMaxMs: config.electionMinMs + spreadMs };
  const times = Array.from({ length: runCount }, (_, seed) => {
    let electedMs = maxMs;
    const application = {
      onMessage: (ctx: { readonly now: number }, _from: string, message: unknown) => {
        if ((message as RaftMessage).type === "BecameLeader") electedMs = Math.min(electedMs, ctx.now);
      },
    };
    const sim = new Simulation({
      seed: seed + 1,
      nodes: Object.fromEntries(members.map((id) => [id, () => new work.Raft(settings)])),
      applications: Object.fromEntries(members.map((id) => [id, application])),
      script: resetStepBudget,
    });
    sim.runUntil(maxMs, () => electedMs < maxMs || sim.failure !== undefined);
    if (sim.failure) throw new Error(sim.failure.message);
    return electedMs;
  });
  return { times, maxMs };
}

export const computations = { timeouts };
