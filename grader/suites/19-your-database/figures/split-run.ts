/* Reduces a split to what its client sees, and to the entries that Raft reports in each group. */

import type { TimedRun } from "#book/figures/timed-run.ts";
import type { Chip } from "#drawing/chip.ts";
import { parseReplay, run } from "#lib/nemesis";
import { buildRecording, Trace } from "#lib/trace";
import type { Exercise } from "#protocol/19-your-database";
import { Account, type Crossing, type RunEvent } from "../scenarios/account/account.ts";
import { carries, hasType } from "../scenarios/account/messages.ts";
import { scenarios } from "../scenarios/index.ts";
import { beforeSplit } from "../scenarios/layouts.ts";
import type { ClientViewState } from "./client-view-run.ts";

const lockEntry: Chip = { text: "lock D", look: "open" };

function narrateEntry({ group, body }: Crossing, { nodes }: ClientViewState): string | undefined {
  const parent = nodes.s1!;
  const child = nodes.s2!;
  if (group === "s1" && !parent.log && carries(body, { type: "SplitRange", requestId: "split-s2" })) {
    Object.assign(parent, { status: "below C", log: [{ text: "split at C", tone: "v1" }] });
    child.status = "C and up";
    return "s1 applies the {v1:split}. D now belongs to s2, which inherits it without a lock.";
  }
  if (!carries(body, { type: "Prewrite", key: "D", startTs: 5 })) return undefined;
  if (group === "s1" && parent.log?.length === 1) {
    parent.log.push(lockEntry);
    return "The Prewrite is next in s1’s log, although D has left.";
  }
  if (group !== "s2" || child.log) return undefined;
  if (parent.log?.[1] === lockEntry) parent.log[1] = { text: "refused", look: "ghost" };
  parent.message = undefined;
  Object.assign(child, { log: [lockEntry], message: { chip: { ...lockEntry, text: "Prewrite D" } } });
  return "The Prewrite is sent again, and reaches the log of s2.";
}

function narrateMessage({ actor, peer, body }: RunEvent, state: ClientViewState): string | undefined {
  const parent = state.nodes.s1!;
  const child = state.nodes.s2!;
  if (peer?.endsWith("'s app") && !parent.log && body.requestId !== "read") {
    const isSplit = body.type === "SplitRange";
    parent.message = {
      chip: isSplit ? { text: "SplitRange C", look: "open" } : { ...lockEntry, text: "Prewrite D" },
    };
    return isSplit ? "s1 is asked to split at C." : "Before the split commits, a transaction asks to lock D.";
  }
  if (!actor.endsWith("'s app")) return undefined;
  if (body.requestId === "lock" && hasType(body.reply, "Prewritten") && state.values.length === 0) {
    const voter = child.log ? child : parent;
    voter.log = (voter.log ?? []).map((chip) =>
      chip === lockEntry ? { text: "lock D", tone: "v2", locked: true } : chip,
    );
    voter.message = { chip: { text: "Prewritten", tone: "v2" }, isReply: true };
    state.values.push({ text: "Prewritten", tone: "v2" });
    return `${child.log ? "s2" : "s1"} takes the {v2:lock}, and votes yes.`;
  }
  if (body.requestId !== "check" || state.values.length > 1) return undefined;
  state.isViolated = !hasType(body.reply, "Locked");
  const chip: Chip = state.isViolated ? { text: "no lock", tone: "fault" } : { text: "Locked", tone: "v2" };
  state.values.push(chip);
  parent.message = undefined;
  child.message = { chip: { ...chip, text: String(Object(body.reply).type) }, isReply: true };
  return state.isViolated
    ? "A reader asks s2 for D, and finds {fault:no lock}, although the transaction was told that it has one."
    : "A reader asks s2 for D, and finds the {v2:lock} in the group that owns the key.";
}

/** Follows a Prewrite that is proposed just behind a split. The drawing's servers stand for whole groups. */
export function watchSplit(work: Exercise, replay: string): TimedRun<ClientViewState> {
  const recorder = new Trace();
  const result = run(scenarios.lockBehindSplit, work, { seed: parseReplay(replay).seed, recorder });
  const config = { ...beforeSplit, groups: { ...beforeSplit.groups, s2: [] } };
  const nodes = { s1: { status: "all keys" }, s2: { status: "no keys" } };
  const state: ClientViewState = { caption: "The group s1 owns every key.", nodes, values: [] };
  const frames = [{ ms: 0, state: structuredClone(state) }];
  const addFrame = (ms: number, caption: string | undefined) =>
    caption &&
    frames.push({
      ms: Math.max(ms, frames.at(-1)!.ms + 0.01),
      state: structuredClone({ ...state, caption }),
    });
  for (const event of new Account(config, buildRecording(recorder, result).events).events) {
    if (event.kind === "message") addFrame(event.ms, narrateMessage(event, state));
    for (const crossing of event.crossings)
      if (crossing.body.type === "Apply") addFrame(event.ms, narrateEntry(crossing, state));
  }
  if (result.failure && !state.isViolated) throw new Error(result.failure.message);
  return { frames, flights: [] };
}
