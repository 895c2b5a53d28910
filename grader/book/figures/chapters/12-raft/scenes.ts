/* The scenes of the chapter's figures, which add a story and a layout to the chapter's default scene. */

import { getTone } from "#engine/drawing/chip.ts";
import type { Point } from "#engine/drawing/geometry.ts";
import { joinNames } from "#engine/drawing/player/captions.ts";
import type { Scene, SceneEvent, SceneLayout } from "#engine/drawing/scene.ts";
import { scene } from "#engine/drawing/scenes/12-raft.ts";

const five = ["n1", "n2", "n3", "n4", "n5"];

function placeAroundTear(width: number, ids: readonly string[]): SceneLayout | undefined {
  const keep = (at: { readonly [id: string]: Point }) =>
    Object.fromEntries(Object.entries(at).filter(([id]) => ids.includes(id)));
  if (width >= 900) {
    const [left, right, top, bottom] = [width * 0.25, width * 0.61, 88, 296];
    const at = keep({
      n3: [left, top],
      n4: [left, bottom],
      n1: [right, top],
      n2: [width * 0.82, 226],
      n5: [right, bottom],
      "n3's app": [width * 0.06, top],
      "n4's app": [width * 0.06, bottom],
      "n1's app": [width * 0.82, 36],
      "n2's app": [width - 52, 116],
      "n5's app": [width - 52, 296],
    });
    return { height: 368, size: { width: 128, memory: 62, disk: 46 }, at };
  }
  if (width >= 520) return undefined;
  const at = keep({
    n3: [66, 140],
    n4: [width - 68, 140],
    n1: [66, 400],
    n2: [width - 68, 400],
    n5: [width - 112, 584],
    "n3's app": [width / 2, 28],
    "n1's app": [66, 584],
  });
  return { height: 666, size: { width: 108, memory: 60, disk: 44 }, at };
}

function findRival({ actor, getState }: SceneEvent) {
  return five.map(getState).find(({ id, memory }) => id !== actor && memory.role === "leader");
}

function hasEntries({ message }: SceneEvent): boolean {
  return Array.isArray(message.entries) && message.entries.length > 0;
}

/** Returns whether a leader that has been replaced is sending an entry that its client has just proposed. */
export function isStaleAppend(event: SceneEvent): boolean {
  const { kind, trigger, now } = event;
  const isDeposed = Number(findRival(event)?.memory.term) > Number(now.memory.term);
  const isProposal = trigger === "message" && now.received.at(-1)?.type === "Propose";
  return kind === "send" && hasEntries(event) && isDeposed && isProposal;
}

/** Describes what a leader that is cut off can't know. */
function describeStaleLeader(event: SceneEvent): string | undefined {
  const { kind, actor, peer = "", message, trigger, before, now } = event;
  const rival = findRival(event);
  if (
    rival &&
    Number(rival.memory.term) < Number(now.memory.term) &&
    now.memory.role === "leader" &&
    before.memory.role !== "leader"
  ) {
    const term = Number(now.memory.term);
    return `${actor} wins {${getTone(term)}:term ${term}}. ${rival.id} has no way of knowing, so there are two leaders.`;
  }
  if (isStaleAppend(event))
    return `${actor} still believes that it leads. It appends an {${getTone(Number(now.memory.term))}:entry}, but can’t reach a majority to commit it.`;
  if (
    kind === "lost" &&
    hasEntries(event) &&
    trigger !== "timer" &&
    Number(message.term) < Number(now.memory.term)
  )
    return `Whatever ${peer} sends across the partition is {fault:lost}, and its client keeps waiting.`;
  return undefined;
}

/** Five servers, of which the leader and one follower are cut off. */
export const partitionScene: Scene = {
  ...scene,
  fromMs: 400,
  intro: "n3 leads {v1:term 1}. Each follower runs an election timer, and every heartbeat resets it.",
  say: (event) => describeStaleLeader(event) ?? scene.say?.(event),
  place: placeAroundTear,
};

const serversOnly: Scene = {
  ...scene,
  show: (state) => (state.kind === "server" ? scene.show?.(state) : null),
  legend: [],
};

/** Returns whether a candidate in one half of the split cluster gets a vote, and still hasn't won. */
export function isShortOfVotes({ kind, ms, message, now }: SceneEvent): boolean {
  return kind === "message" && message.voteGranted === true && now.memory.role === "candidate" && ms < 700;
}

/** Four servers that are split in half before any of them has been elected. */
export const majorityScene: Scene = {
  ...serversOnly,
  intro: "Four servers start as followers, and their election timers are running.",
  say(event) {
    const { kind, actor } = event;
    if (isShortOfVotes(event))
      return `${actor} has only two of the four votes, so neither half can elect a leader.`;
    const leaders = five.slice(0, 4).filter((id) => event.getState(id).memory.role === "leader");
    if (kind === "violation" && leaders.length > 1)
      return "{fault:Split brain:} each half has elected its own leader for the same term.";
    return scene.say?.(event);
  },
  place(width) {
    const offset = Math.min(150, width / 2 - 72);
    const [left, right] = [width / 2 - offset, width / 2 + offset];
    const at = { n1: [left, 100], n2: [right, 100], n3: [left, 330], n4: [right, 330] } as const;
    return { height: 418, size: { width: 112, memory: 62, disk: 46 }, at };
  },
  gauge(getState, actors) {
    const leaders = actors.map(({ id }) => getState(id)).filter(({ memory }) => memory.role === "leader");
    const isViolated = new Set(leaders.map(({ memory }) => memory.term)).size < leaders.length;
    return { label: "Leaders", value: `${leaders.length} ${isViolated ? "✕" : "✓"}`, isViolated };
  },
};

/** Returns whether a server truncates a log that has entry 2 of term 1. */
export function isOverwrite({ kind, message, before }: SceneEvent): boolean {
  return kind === "write" && message.write === "truncate" && before.log[2 - before.logStart]?.term === 1;
}

/** The scenario of Figure 8 of the paper, which follows the entry that n1 appended at index 2 in term 1. */
export const figure8Scene: Scene = {
  ...serversOnly,
  fromMs: 250,
  intro:
    "n1 leads {v1:term 1}, and all five servers have entry 1. Each box is an entry, labeled with its term.",
  say(event) {
    const { kind, actor } = event;
    const hasApplied = (id: string) =>
      event.getState(id).sent.some(({ type, index }) => type === "Apply" && index === 2);
    if (kind === "violation" && hasApplied("n1"))
      return "{fault:A committed entry is doomed:} n1 applied entry 2, but the new leader has a different one.";
    if (isOverwrite(event) && !five.some(hasApplied))
      return `The new leader overwrites ${actor}’s {v1:entry 2}. Nobody considered it committed, so no harm is done.`;
    return scene.say?.(event);
  },
  gauge(getState) {
    const holders = five.map(getState).filter(({ log, logStart }) => log[2 - logStart]?.term === 1);
    const committers = holders.filter(({ memory }) => Number(memory.commitIndex) >= 2).map(({ id }) => id);
    const value = `${holders.length} of 5${committers.length > 0 ? `, committed by ${joinNames(committers)}` : ""}`;
    return { label: "n1’s entry 2 is on", value, isViolated: false };
  },
};
