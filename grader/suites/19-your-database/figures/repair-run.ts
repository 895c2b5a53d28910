/* Reduces a repair to what the controller hears and asks for, and to what a client of the group sees. */

import type { TimedRun } from "#book/figures/timed-run.ts";
import type { SceneEvent } from "#drawing/scene.ts";
import type { Exercise } from "#protocol/19-your-database";
import { controllerId } from "../scenarios/controller-host.ts";
import { scenarios } from "../scenarios/index.ts";
import { type ClientViewState, summarize } from "./client-view-run.ts";

/** Follows a repair that begins soon after a spare has failed. The drawing's first server stands for the whole group. */
export function watchRepair(work: Exercise, replay: string): TimedRun<ClientViewState> {
  const pong = { chip: { text: "Pong" }, isReply: true };
  const state: ClientViewState = {
    caption: "s1 is on n1, n2 and n3. The controller hears from them, and from two spares.",
    nodes: {
      s1: { status: "3 of 3 up", message: pong },
      n4: { status: "spare", message: pong },
      n5: { status: "spare", message: pong },
    },
    values: [],
  };
  const group = state.nodes.s1!;
  let spare: string | undefined;
  let isMoved = false;
  /** Whether the next reply to a client is worth showing. */
  let isWatching = false;

  function narrateRepair({ kind, message }: SceneEvent): string | undefined {
    if (kind === "send" && message.type === "MoveReplica" && spare === undefined) {
      spare = String(message.to);
      group.message = { chip: { text: `MoveReplica ${spare}`, look: "open" } };
      group.status = `${spare === "n4" ? 2 : 3} of 4 up`;
      return `The controller declares n1 dead, and asks to add ${spare}. Four members need three votes.`;
    }
    if (kind !== "message" || message.type !== "ReplicaMoved" || isMoved) return undefined;
    isMoved = true;
    isWatching = true;
    Object.assign(group, {
      status: "3 of 3 up",
      message: { chip: { text: "ReplicaMoved", tone: "v2" }, isReply: true },
    });
    state.nodes[spare!]!.status = "in s1";
    return `${spare} has {v2:replaced} n1, so s1 can afford another failure.`;
  }

  return summarize(scenarios.deadSpare, work, replay, state, (event, _state, node) => {
    const { kind, actor, message } = event;
    if (actor === controllerId) return narrateRepair(event);
    if (kind === "crash" && actor === "n1") {
      group.status = "2 of 3 up";
      return "n1 {fault:dies}. The other two are still a majority.";
    }
    if (kind === "crash") {
      Object.assign(node, { isDown: true, message: { chip: { text: "Ping" } } });
      isWatching = true;
      return `${actor} {fault:dies} too, but n1 will be declared dead first.`;
    }
    if (kind === "violation" && spare === "n4") {
      state.isViolated = true;
      state.values.push({ text: "no reply", tone: "fault" });
      return "s1 has only two of those votes, so it can commit {fault:nothing}, not even the removal of n1.";
    }
    if (kind !== "send" || message.type !== "CallResult" || !isWatching) return undefined;
    isWatching = false;
    state.values.push({ text: "OK", tone: "v2" });
    return "A client calls s1, and gets its {v2:answer}.";
  });
}
