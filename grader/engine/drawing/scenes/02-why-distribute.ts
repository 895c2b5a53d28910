import { type Chip, getTone } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData } from "../scene.ts";
import { toTextRow } from "./records.ts";

const listIds = (messages: readonly SceneData[], ...types: string[]) =>
  messages.filter(({ type }) => types.includes(String(type))).map(({ id }) => Number(id));

/** Shows the oldest of some requests, each in its own color, and their number. */
function showRequests(ids: readonly number[], state: string): Chip[][] {
  if (ids.length === 0) return [toTextRow("idle")];
  return [
    ids.slice(0, 3).map((id) => ({ text: `${id}`, tone: getTone(id + 1) })),
    toTextRow(`${ids.length} ${state}`),
  ];
}

/**
 * Returns the IDs in a node's largest collection of calls or attempts. Its messages can't tell us, because the book omits
 * most of those in a long run.
 */
function findHeldIds(memory: SceneData): number[] {
  const collections = Object.values(memory).map((field) =>
    Object.entries(typeof field === "object" ? (field ?? {}) : {})
      .filter(([, item]) => typeof item === "object")
      .map(([key, item]) =>
        Number((item as SceneData | null)?.id ?? (Array.isArray(field) ? undefined : key)),
      )
      .filter(Number.isInteger),
  );
  return collections.reduce((largest, ids) => (ids.length > largest.length ? ids : largest), []);
}

/** Shows a client's unfinished calls, and its balance if a field is named for it. */
function showClient({ memory }: ActorState): ActorFace {
  const balances = Object.entries(memory).filter(
    ([name, value]) => /^(tokens|budget|bucket|balance)$/.test(name) && typeof value === "number",
  );
  const rows = balances.map(([, tokens]) => toTextRow(`tokens: ${tokens}`));
  return { role: "client", memory: [...showRequests(findHeldIds(memory), "open"), ...rows] };
}

/** Shows the attempts in a server's queue. */
function showServer({ memory }: ActorState): ActorFace {
  const ids = findHeldIds(memory);
  return { memory: ids.length > 0 ? showRequests(ids, "waiting") : [toTextRow("empty queue")] };
}

/** Draws the requests that each node has yet to finish. In a load test, they come from its messages. */
export const scene: Scene = {
  show(actor) {
    const { id, kind, sent, received } = actor;
    if (kind !== "server") return undefined;
    if (id === "c") return showClient(actor);
    if (received.some(({ type }) => type === "Attempt")) return showServer(actor);
    if (id === "g") {
      const answered = new Set(listIds(received, "Response"));
      const inFlight = listIds(sent, "Request").filter((request) => !answered.has(request));
      return { role: "generator", memory: showRequests(inFlight, "in flight") };
    }
    // A server responds to its jobs in the order of their arrival.
    const jobs = listIds(received, "Request", "Read", "Search", "Prepare", "Commit");
    const unfinished = jobs.slice(listIds(sent, "Response").length);
    return { role: /^s\d/.test(id) ? "shard" : undefined, memory: showRequests(unfinished, "unanswered") };
  },

  pill({ message: { type, id, attempt, p99Ms } }) {
    if (type === "LatencyReport") return { text: `p99 = ${p99Ms} ms` };
    if (typeof id !== "number") return undefined;
    const name = type === "Attempt" && Number(attempt) > 1 ? "Retry" : type;
    return { text: `${name} ${id}`, tone: getTone(id + 1) };
  },
};
