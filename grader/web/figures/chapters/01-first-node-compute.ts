import { Stream } from "#lib/random";
import { type Application, Simulation } from "#lib/sim";
import type { ClientMessage, Exercise } from "#protocol/01-first-node";
import { TrustedServer } from "../../../suites/01-first-node/cluster/servers.ts";

/** What became of some calls: how long each took, and how many requests all of them sent. */
export interface Calls {
  readonly times: readonly number[];
  readonly mostMs: number;
  readonly requestCount: number;
}

const [callCount, mostMs] = [60, 1_000];

/** Sixty calls over a network that loses one message in ten and delays the others. The client waits about `baseMs` before it asks again. */
function patience(work: Exercise, { baseMs }: { readonly baseMs: number }): Calls {
  let requestCount = 0;
  const times = Array.from({ length: callCount }, (_, seed) => {
    let endedMs = mostMs;
    const program: Application<ClientMessage> = {
      onStart(ctx) {
        const operation = { type: "Add", counter: "seats", amount: 1 } as const;
        ctx.send("c1", { type: "Call", call: "seat", operation, withinMs: mostMs });
      },
      onMessage(ctx, _from, message) {
        if (message.type === "Done" && message.outcome === "ok") endedMs = ctx.now;
      },
    };
    const luck = new Stream(seed, "network");
    const delay = new Stream(seed, "delay");
    const sim = new Simulation({
      seed,
      nodes: {
        c1: () => new work.Client({ server: "s1", baseMs, capMs: 8 * baseMs }) as never,
        s1: () => new TrustedServer(() => 0) as never,
      },
      applications: { c1: program as never },
      adversary: {
        decideFate(from, _to, n) {
          if (from === "c1") requestCount++;
          const index = 2 * n + (from === "c1" ? 1 : 0);
          return { lost: luck.at(index) < 0.1, extraMs: Math.floor(delay.at(index) * 60), duplicateMs: -1 };
        },
        decideCrash: () => undefined,
        decideDownMs: () => 0,
        decideSurvivingWrites: () => 0,
      },
    });
    sim.runUntil(mostMs, () => endedMs < mostMs);
    if (sim.failure) throw new Error(sim.failure.message);
    return endedMs;
  });
  return { times, mostMs, requestCount };
}

export const computations = { patience };
