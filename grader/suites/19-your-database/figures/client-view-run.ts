/* Reduces a run to what its client sees, since the messages between nodes are the reader's design. */

import type { RunFrame, TimedRun } from "#book/figures/timed-run.ts";
import type { Chip } from "#drawing/chip.ts";
import { RunObserver } from "#drawing/player/observer.ts";
import type { SceneData, SceneEvent } from "#drawing/scene.ts";
import { parseReplay, run, type Scenario } from "#lib/nemesis";
import { buildRecording, Trace } from "#lib/trace";
import type { Exercise } from "#protocol/19-your-database";
import { scenarios } from "../scenarios/index.ts";
import { openingBalance } from "../scenarios/sql.ts";

/** A node, and the latest message between it and the client. */
export interface ContactedNode {
  status?: string;
  /** The log entries to draw on its disk. */
  log?: Chip[];
  isLeader?: boolean;
  isDown?: boolean;
  isCutOff?: boolean;
  message?: { readonly chip: Chip; readonly isReply?: boolean } | undefined;
}

export interface ClientViewState {
  caption: string;
  readonly nodes: { [id: string]: ContactedNode };
  /** The values that the database has returned, in order. */
  readonly values: Chip[];
  isViolated?: boolean;
}

/** Updates the state and the event's node, and returns a caption if the event is a step. */
type Narrate = (event: SceneEvent, state: ClientViewState, node: ContactedNode) => string | undefined;

export function summarize(
  scenario: Scenario<Exercise>,
  work: Exercise,
  replay: string,
  state: ClientViewState,
  narrate: Narrate,
): TimedRun<ClientViewState> {
  const recorder = new Trace();
  const result = run(scenario, work, { seed: parseReplay(replay).seed, recorder });
  const frames: RunFrame<ClientViewState>[] = [{ ms: 0, state: structuredClone(state) }];
  for (const event of new RunObserver(buildRecording(recorder, result)).events) {
    state.nodes[event.actor] ??= {};
    const caption = narrate(event, state, state.nodes[event.actor]!);
    // Steps that share an instant are kept apart by a fraction that vanishes when the time is rounded.
    if (caption)
      frames.push({
        ms: Math.max(event.ms, frames.at(-1)!.ms + 0.01),
        state: structuredClone({ ...state, caption }),
      });
    if (state.isViolated) break;
  }
  if (result.failure && !state.isViolated) throw new Error(result.failure.message);
  return { frames, flights: [] };
}

const isFromClient = ({ kind, peer = "", getState }: SceneEvent) =>
  kind === "message" && getState(peer).kind === "client";
const isToClient = ({ kind, peer = "", getState }: SceneEvent) =>
  kind === "send" && getState(peer).kind === "client";

/** Follows the timestamps that a client gets from a leader that is isolated, and from its successor. */
export function watchOracle(work: Exercise, replay: string): TimedRun<ClientViewState> {
  /** For each request, the nodes that were asked, and the greatest timestamp that had been returned before. */
  const requests = new Map<unknown, { readonly asked: Set<string>; readonly floor: number }>();
  const answered = new Set<unknown>();
  let greatest = 0;
  const initial = { caption: "The oracle is a Raft group on n1, n2 and n3.", nodes: {}, values: [] };
  return summarize(scenarios.deposedOracle, work, replay, initial, (event, state, node) => {
    const { actor, message, links = [] } = event;
    const nodes = Object.entries(state.nodes);
    const [deposed] = nodes.find(([, { isCutOff }]) => isCutOff) ?? [];
    if (event.kind === "cut") {
      const [id, isolated] = nodes.find(([each]) => links.every((link) => link.includes(each))) ?? [];
      if (isolated) Object.assign(isolated, { isCutOff: true, message: undefined });
      return id && `${id} is {fault:cut off} from the other nodes, but not from the client.`;
    }
    if (isFromClient(event)) {
      const request = requests.get(message.requestId) ?? { asked: new Set(), floor: greatest };
      if (request.asked.has(actor)) return undefined;
      if (request.asked.size === 0) for (const [, other] of nodes) other.message = undefined;
      requests.set(message.requestId, request);
      node.status ??= "router";
      node.message = { chip: { text: "GetTimestamp", look: "open" } };
      return `The client asks ${[...request.asked.add(actor)].join(" and ")} for a timestamp.`;
    }
    if (!isToClient(event)) return undefined;
    if (message.type === "Elected") {
      Object.assign(node, { isLeader: true, status: `term ${message.term}` });
      return `${actor} wins term ${message.term}.${deposed ? ` ${deposed} still believes that it leads.` : ""}`;
    }
    const ts = Number(message.ts);
    const floor = requests.get(message.requestId)?.floor ?? 0;
    greatest = Math.max(greatest, ts);
    state.isViolated = ts <= floor;
    const chip: Chip = {
      text: String(ts),
      tone: state.isViolated ? "fault" : deposed && deposed !== actor ? "v2" : "v1",
    };
    node.message = { chip: { ...chip, text: "TimestampReply" }, isReply: true };
    if (answered.has(message.requestId) && !state.isViolated)
      return `${actor} answers the same request with {${chip.tone}:${ts}}, but the client keeps the first reply.`;
    answered.add(message.requestId);
    state.values.push(chip);
    if (state.isViolated)
      return (
        `${actor} answers {fault:${ts}}, although the client already had ${floor}. ` +
        "A transaction that starts there can miss committed writes."
      );
    const isSilent = deposed && !state.nodes[deposed]?.message?.isReply;
    return `${actor} answers {${chip.tone}:${ts}}${isSilent ? `, while ${deposed} has no majority and hasn’t answered` : ""}.`;
  });
}

/** Follows a transfer whose acknowledgment is lost, and the balance of its payee. */
export function watchTransfer(work: Exercise, replay: string): TimedRun<ClientViewState> {
  const asked = new Set<string>();
  const values: Chip[] = [{ text: `$${openingBalance}`, tone: "v1" }];
  const initial = {
    caption: `Account B has $${openingBalance}, and Ann is about to pay $10 into it.`,
    nodes: {},
    values,
  };
  return summarize(scenarios.retriedTransfer, work, replay, initial, (event, state, node) => {
    const { actor, message } = event;
    if (event.kind === "crash") {
      node.isDown = true;
      return `${actor} {fault:crashes}, and its reply is lost. Ann can’t tell whether she has paid.`;
    }
    if (isFromClient(event) && message.type === "Transact" && !asked.has(actor)) {
      Object.assign(node, { status: "running", message: { chip: { text: "Transact", look: "open" } } });
      return asked.add(actor).size === 1
        ? `Ann sends her transfer to ${actor}.`
        : `Ann sends the same transfer to ${actor}.`;
    }
    if (!isToClient(event) || asked.size === 0 || message.type === "Elected") return undefined;
    if (message.type === "Transacted") {
      node.message = { chip: { text: "Transacted" }, isReply: true };
      node.status = message.results ? "committed" : "duplicate";
    }
    const balance = (message.results as readonly (readonly SceneData[])[] | null)?.at?.(-1)?.[0]?.balance;
    if (typeof balance !== "number")
      return `${actor} finds that the transfer has already committed, and only acknowledges it.`;
    state.isViolated = balance > openingBalance + 10;
    state.values.push({ text: `$${balance}`, tone: state.isViolated ? "fault" : "v2" });
    if (state.isViolated)
      return `The retry commits too, so Ann has {fault:paid twice}, and B has $${balance}.`;
    return message.type === "Transacted"
      ? `${actor} reports that the transfer has committed, and B has {v2:$${balance}}.`
      : `Ann sent her transfer twice, and a later query finds that B has {v2:$${balance}}.`;
  });
}
