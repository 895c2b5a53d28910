/* The scenes of the chapter's figures, which add a story and a layout to the chapter's default scene. */

import { getTone } from "#drawing/chip.ts";
import type { Point } from "#drawing/geometry.ts";
import { joinNames } from "#drawing/player/captions.ts";
import type { ActorState, Scene, SceneEvent, SceneLayout } from "#drawing/scene.ts";
import { listObjects } from "#drawing/scenes/values.ts";
import { scene } from "../scene/index.ts";
import { isNewProposal, readStatus } from "../scene/raft-status.ts";

const five = ["n1", "n2", "n3", "n4", "n5"];

function placeAroundTear(width: number, ids: readonly string[]): SceneLayout | undefined {
  const keep = (at: { readonly [id: string]: Point }) =>
    Object.fromEntries(Object.entries(at).filter(([id]) => ids.includes(id)));
  if (width >= 760) {
    const left = width * 0.25;
    const right = width * 0.61;
    const top = 88;
    const bottom = width >= 900 ? 296 : 276;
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
      "n5's app": [width - 52, bottom],
    });
    return { height: bottom + 72, size: { width: 128, memory: 62, disk: 46 }, at };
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

/** Lists the servers that consider themselves leaders. */
export function listLeaders(getState: (id: string) => ActorState) {
  return five.map((id) => ({ id, ...readStatus(getState(id)) })).filter(({ role }) => role === "leader");
}

function findRival({ actor, getState }: SceneEvent) {
  return listLeaders(getState).find(({ id }) => id !== actor);
}

function hasEntries({ message }: SceneEvent): boolean {
  return Array.isArray(message.entries) && message.entries.length > 0;
}

/** Returns whether a leader that has been replaced is sending an entry that its client has just proposed. */
export function isStaleAppend(event: SceneEvent): boolean {
  return isNewProposal(event) && Number(findRival(event)?.term) > readStatus(event.now).term;
}

/** Describes what a leader that is cut off can't know. */
function describeStaleLeader(event: SceneEvent): string | undefined {
  const { kind, actor, peer = "", message, trigger, before, now } = event;
  const rival = findRival(event);
  const { role, term } = readStatus(now);
  if (rival && rival.term < term && role === "leader" && readStatus(before).role !== "leader")
    return `${actor} wins {${getTone(term)}:term ${term}}. ${rival.id} has no way of knowing, so there are two leaders.`;
  if (isStaleAppend(event))
    return `${actor} still believes that it leads. It appends an {${getTone(term)}:entry}, but can’t reach a majority to commit it.`;
  const isAcrossPartition = kind === "lost" && event.reason === "blockedLink";
  if (isAcrossPartition && hasEntries(event) && trigger !== "timer" && Number(message.term) < term)
    return `Whatever ${peer} sends across the partition is {fault:lost}, and its client keeps waiting.`;
  return undefined;
}

function describeLeader(getState: (id: string) => ActorState): string {
  const [leader] = listLeaders(getState).sort((a, b) => b.term - a.term);
  return leader ? `${leader.id} leads {${getTone(leader.term)}:term ${leader.term}}` : "Nobody leads yet";
}

/** Five servers, of which the leader and one follower are cut off. */
export const partitionScene: Scene = {
  ...scene,
  fromMs: 400,
  intro: (getState) =>
    `${describeLeader(getState)}. Each follower runs an election timer, and every heartbeat resets it.`,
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
  return (
    kind === "message" && message.voteGranted === true && readStatus(now).role === "candidate" && ms < 700
  );
}

/** Four servers that are split in half before any of them has been elected. */
export const majorityScene: Scene = {
  ...serversOnly,
  intro: "Four servers start as followers, and their election timers are running.",
  say(event) {
    const { kind, actor } = event;
    if (isShortOfVotes(event))
      return `${actor} has only two of the four votes, so neither half can elect a leader.`;
    const leaders = listLeaders(event.getState);
    if (kind === "violation" && leaders.length > 1)
      return "{fault:Split brain:} each half has elected its own leader for the same term.";
    return scene.say?.(event);
  },
  place(width) {
    const offset = Math.min(150, width / 2 - 72);
    const left = width / 2 - offset;
    const right = width / 2 + offset;
    const at = { n1: [left, 100], n2: [right, 100], n3: [left, 330], n4: [right, 330] } as const;
    return { height: 418, size: { width: 112, memory: 62, disk: 46 }, at };
  },
  gauge(getState) {
    const leaders = listLeaders(getState);
    const isViolated = new Set(leaders.map(({ term }) => term)).size < leaders.length;
    return { label: "Leaders", value: `${leaders.length} ${isViolated ? "✕" : "✓"}`, isViolated };
  },
};

/** Returns the index of n1's last entry of term 1. It is 2, unless the leader starts its term with a no-op. */
function findOldIndex({ run }: ActorState): number {
  const requests = run.listMessages("AppendEntries").filter(({ term }) => term === 1);
  return Math.max(
    2,
    ...requests.map(({ prevLogIndex, entries }) => Number(prevLogIndex) + listObjects(entries).length),
  );
}

function hasOldEntry(server: ActorState): boolean {
  const { log, logStart } = server.fixed;
  return log[findOldIndex(server) - logStart]?.term === 1;
}

/** Returns whether a server truncates n1's last entry of term 1 from its log. */
export function isOverwrite({ kind, message, before, now }: SceneEvent): boolean {
  return kind === "write" && message.write === "truncate" && hasOldEntry(before) && !hasOldEntry(now);
}

/** The scenario of Figure 8 of the paper, which follows the last entry that n1 appended in term 1. */
export const figure8Scene: Scene = {
  ...serversOnly,
  fromMs: 250,
  intro(getState) {
    const isReplicated = five.every((id) => getState(id).fixed.log.length > 0);
    return (
      `${describeLeader(getState)}${isReplicated ? ", and all five servers have entry 1" : ""}. ` +
      "Each box is an entry, labeled with its term."
    );
  },
  say(event) {
    const { kind, actor } = event;
    const oldIndex = findOldIndex(event.now);
    const hasApplied = (id: string) =>
      event.getState(id).sent.some(({ type, index }) => type === "Apply" && index === oldIndex);
    if (kind === "violation" && hasApplied("n1"))
      return `{fault:A committed entry is doomed:} n1 applied entry ${oldIndex}, but the new leader has a different one.`;
    if (isOverwrite(event) && !five.some(hasApplied))
      return `The new leader overwrites ${actor}’s {v1:entry ${oldIndex}}. Nobody considered it committed, so no harm is done.`;
    return scene.say?.(event);
  },
  gauge(getState) {
    const oldIndex = findOldIndex(getState("n1"));
    const holders = five.map(getState).filter(hasOldEntry);
    const committers = holders
      .filter((holder) => readStatus(holder).commitIndex >= oldIndex)
      .map(({ id }) => id);
    const value = `${holders.length} of 5${committers.length > 0 ? `, committed by ${joinNames(committers)}` : ""}`;
    return { label: `n1’s entry ${oldIndex} is on`, value, isViolated: false };
  },
};
