import { type Chip, getTone, type Tone } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData, SceneEvent } from "../scene.ts";
import { toTextRow } from "./records.ts";
import { placeTiers } from "./tiers.ts";
import { findLatest, listObjects, toValueChip } from "./values.ts";

function formatBallot(ballot: unknown): string {
  const { round, proposer } = (ballot ?? {}) as SceneData;
  return `${round ?? "?"}.${proposer ?? "?"}`;
}

/** The values in the scenarios start with the name of their proposer, whose hue they take. */
function toProposalChip(value: unknown): Chip {
  if (value === null) return { text: "no-op" };
  const proposer = /^[pl](\d)/.exec(String(value))?.[1];
  return { ...toValueChip(value), ...(proposer && { tone: getTone(Number(proposer)) }) };
}

function formatProposal(value: unknown): string {
  const { tone = "ink", text } = toProposalChip(value);
  return /[{}]/.test(text) ? text : `{${tone}:${text}}`;
}

/** Lists the objects on a disk. The reader chooses the keys and the nesting, so records are recognized by their fields. */
function listNested(value: unknown): SceneData[] {
  if (typeof value !== "object" || value === null) return [];
  return [value as SceneData, ...Object.values(value).flatMap(listNested)];
}

const compareBallots = (a: SceneData, b: SceneData) =>
  Number(a.round) - Number(b.round) || (String(a.proposer) < String(b.proposer) ? -1 : 1);

function showAcceptor({ disk, unsynced, log }: ActorState): ActorFace {
  const durable = new Set(listNested([disk, log]));
  const records = listNested([{ ...disk, ...unsynced }, log]);
  const promise = records
    .filter((record) => "round" in record && "proposer" in record)
    .sort(compareBallots)
    .at(-1);
  const proposals = records
    .filter((record) => "ballot" in record && "value" in record)
    .sort((a, b) => Number(a.slot) - Number(b.slot));
  const latest = proposals.at(-1);
  const rows: Chip[][] = [
    [
      promise
        ? { text: `promise ${formatBallot(promise)}`, look: durable.has(promise) ? "plain" : "ghost" }
        : { text: "no promise", look: "plain" },
    ],
  ];
  if (latest) {
    const chip: Chip = { ...toProposalChip(latest.value), look: durable.has(latest) ? "open" : "ghost" };
    rows.push(Number(latest.slot) > 1 ? [{ text: `#${latest.slot}`, look: "plain" }, chip] : [chip]);
  }
  return { role: "acceptor", memory: [], disk: rows };
}

function showProposer({ id, memory, disk, unsynced, sent }: ActorState): ActorFace {
  const isLeader = memory.isLeader === true;
  const request = findLatest(sent, "Prepare", "Accept");
  const learned = findLatest(sent, "Chosen", "Apply");
  const ballot = "ballot" in memory ? memory.ballot : request?.ballot;
  const rows = [toTextRow(ballot ? `ballot ${formatBallot(ballot)}` : "no ballot")];
  if (memory.chosen || Number(memory.lastApplied) > 0)
    rows.push(learned ? [toProposalChip(learned.value)] : []);
  else if (ballot && request?.type === "Accept")
    rows.push([{ ...toProposalChip(request.value), look: "open" }]);
  const round = unsynced.round ?? disk.round;
  const tone: Tone = getTone(Number(id.slice(1)));
  return {
    role: isLeader ? "leader" : "proposer",
    crown: isLeader,
    tone: ballot ? tone : undefined,
    memory: rows,
    disk:
      round === undefined
        ? []
        : [[{ text: `round ${round}`, look: "round" in unsynced ? "ghost" : "plain" }]],
  };
}

function describeSend({ actor, peer, message }: SceneEvent): string | false | undefined {
  const ballot = formatBallot(message.ballot);
  const value = formatProposal(message.value);
  const forSlot = Number(message.slot) > 1 ? ` for slot ${message.slot}` : "";
  switch (message.type) {
    case "Propose":
      return `A client asks ${peer} to get ${value} chosen.`;
    case "BecomeLeader":
      return `${peer} is told to try to take over as the leader.`;
    case "Prepare":
      return `Phase 1: ${actor} asks the acceptors to promise ballot ${ballot}.`;
    case "PromiseReply": {
      const report = listObjects(message.accepted).at(-1);
      return `${actor} promises ballot ${ballot}, and reports ${report ? formatProposal(report.value) : "no accepted value"}.`;
    }
    case "Accept":
      return `Phase 2: ${actor} proposes ${value}${forSlot} in ballot ${ballot}.`;
    case "Accepted":
      return `${actor} accepts the proposal of ballot ${ballot}${forSlot}.`;
    case "Nack":
      return `${actor} rejects ballot ${ballot}, and reports a promise for ${formatBallot(message.promised)}.`;
    case "Chosen":
      return `${actor} announces that ${value} is chosen${forSlot}.`;
    case "Apply":
      return `${actor} applies ${value} from slot ${message.slot}.`;
    case "CatchUp":
      return false;
  }
  return undefined;
}

/** Shows each acceptor's promise and latest accepted value, and each proposer's ballot. */
export const scene: Scene = {
  show(actor) {
    if (actor.kind === "client") {
      const learned = findLatest(actor.received, "Chosen", "Apply");
      return { status: learned && toProposalChip(learned.value) };
    }
    if (actor.kind === "peer") return undefined;
    return actor.id.startsWith("a") ? showAcceptor(actor) : showProposer(actor);
  },
  pill({ message }) {
    const { type, ballot, value, accepted } = message;
    const report = listObjects(accepted).at(-1);
    if (type === "CatchUp") return {};
    if (type === "Prepare" || type === "Nack") return { text: `${type} ${formatBallot(ballot)}` };
    if (type === "PromiseReply" && !report) return { text: "Promise" };
    if (!report && value === undefined) return { text: String(type) };
    const { text, tone } = toProposalChip(report ? report.value : value);
    return report ? { text: `had ${text}`, tone, look: "open" } : { text: `${type} ${text}`, tone };
  },
  say: (event) =>
    event.kind === "send" ? describeSend(event) : /^(sync|message)$/.test(event.kind) ? false : undefined,
  place: (width, ids) => placeTiers(width, ids, /^[pl]\d/, { width: 140, memory: 62, disk: 66 }),
};
