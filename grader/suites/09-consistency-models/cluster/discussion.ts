import { causal, historyInvariant, type SessionInput } from "#lib/check";
import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Invariant, Json, NodeId, Simulation, Violation } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Told } from "#protocol/09-consistency-models";
import { Onlooker } from "./observer.ts";

const replicas = ["n1", "n2", "n3"];
const config = { replicas, shareMs: 60 };

type PostHistory = History<SessionInput, Json>;
type Next = (index: number, random: Random) => SessionInput | undefined;

/** Two keys, written again and again. */
export function twoKeys(self: NodeId, count: number): Next {
  return (index, random) => {
    const key = random.next() < 0.5 ? "x" : "y";
    const isLook = random.next() < 0.55;
    if (index >= count) return undefined;
    return isLook ? { type: "get", key } : { type: "put", key, value: `${self}.${index}` };
  };
}

/** m3 is posted by a user who has seen m2. A user who sees m5 then reads backwards, to see what led to it. */
export function conversation(self: NodeId, count: number, history: PostHistory): Next {
  let latest = 0;
  const back: number[] = [];
  return (index, random) => {
    const [isPost, ahead] = [random.next() < 0.3, random.int(3)];
    if (index >= count) return undefined;
    const last = history.operations.findLast(({ process }) => process === self);
    if (last?.input.type === "get" && last.outcome === "ok" && last.output !== null) {
      const seen = Number(last.input.key.slice(1));
      for (let i = Math.max(1, latest); i < seen; i++) back.push(i);
      latest = Math.max(latest, seen);
    }
    const before = back.pop();
    if (before !== undefined) return { type: "get", key: `m${before}` };
    if (isPost) return { type: "put", key: `m${++latest}`, value: `${self}.${index}` };
    return { type: "get", key: `m${latest + 1 + ahead}` };
  };
}

/** Three replicas, each with a user. When all are through, each looks at every key. */
export function discussion(
  setting: ScenarioContext,
  nextOf: (self: NodeId, history: PostHistory) => Next,
): Cluster<Exercise> {
  const history: PostHistory = new History();
  const clients = replicas.map(
    (self) =>
      new SequentialClient<SessionInput, Json, unknown>({
        process: self,
        history,
        random: setting.random(self),
        thinkMs: 40,
        timeoutMs: 500,
        shouldIssue: (index) => setting.shouldIssue(self, index),
        next: nextOf(self, history),
        request: ({ id, input }) => ({
          to: self,
          message:
            input.type === "get"
              ? { type: "Look", id, key: input.key }
              : { type: "Say", id, key: input.key, value: input.value },
        }),
        response(message, { id, input }) {
          const told = message as Told;
          if (told.type !== "Told" || told.id !== id) return undefined;
          return input.type === "get" ? { outcome: "ok", output: told.value } : { outcome: "ok" };
        },
      }),
  );
  const keys = () => [...new Set(history.operations.map(({ input }) => input.key))].sort();
  const onlookers = clients.map((client, i) => new Onlooker(replicas[i] as NodeId, client, keys));
  return {
    nodes: Object.fromEntries(replicas.map((id) => [id, (work) => new work.Replica(config)])),
    applications: Object.fromEntries(onlookers.map((it) => [it.self, it])) as never,
    history: history as never,
    invariants: [
      whenDone(
        () => clients.every((client) => client.isDone),
        history,
        historyInvariant("no user sees a post without everything that led to it (invariant 8)", () =>
          causal(history.operations),
        ),
      ),
    ],
    eventually: {
      "all replicas show the same when the faults are over (invariant 9)": () =>
        clients.every((client) => client.isDone)
          ? (disagreement(onlookers, keys()) ?? true)
          : "A user has posts left, and can't post them.",
    },
    completed: () => history.count("ok"),
  };
}

/** Judges as soon as the users are done, so that a failing run ends there. Its story is about the keys that show the failure. */
function whenDone(isDone: () => boolean, history: PostHistory, { name, onEnd }: Invariant): Invariant {
  let isJudged = false;
  const judge = (sim: Simulation): Violation | undefined => {
    if (isJudged) return undefined;
    isJudged = true;
    const broken = onEnd?.(sim);
    if (typeof broken !== "object" || !broken.operations) return broken;
    const shown = new Set(broken.operations);
    return {
      ...broken,
      about: history.operations.filter(({ id }) => shown.has(id)).map((it) => it.input.key),
    };
  };
  return { name, onEvent: (_event, sim) => (isDone() ? judge(sim) : undefined), onEnd: judge };
}

function disagreement(onlookers: readonly Onlooker[], keys: readonly string[]): string | undefined {
  for (const key of keys) {
    const values = onlookers.map(({ seen }) =>
      seen.has(key) ? formatValue(seen.get(key)) : "no answer yet",
    );
    if (new Set(values).size > 1 || !onlookers[0]?.seen.has(key)) {
      return `For ${key}, ${onlookers.map(({ self }, i) => `${self} shows ${values[i]}`).join(", ")}.`;
    }
  }
  return undefined;
}
