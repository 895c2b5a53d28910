/* The story of one transfer of $60 from ann at p1 to cat at p2, under any faults that the reader injects. */

import type { Chip } from "#drawing/chip.ts";
import type { ActorState, Scene, SceneEvent, SceneLayout } from "#drawing/scene.ts";
import { scene, showCoordinator, showParticipant } from "../scene/index.ts";
import {
  findCommitRecords,
  findPrepareRecords,
  isAcknowledged,
  isUnanimous,
  listCoordinated,
} from "../scene/two-phase.ts";

const owners: { readonly [participant: string]: string } = { p1: "Ann", p2: "Cat" };
const openingBalance = 100;
const nameTransaction = () => "T1";

/** Returns the balance that a participant's own code reports for its disk, or undefined if it reports none. */
const getBalance = ({ queried }: ActorState) =>
  typeof queried?.balance === "number" ? queried.balance : undefined;
const getProgress = (participant: ActorState) => findPrepareRecords(participant).written?.[0]?.state;

/** Returns how far the commit record has come, or undefined if that isn't known. */
function findDecision(coordinator: ActorState): "none" | "written" | "durable" | undefined {
  const { written, durable } = findCommitRecords(coordinator);
  if (!written || !durable) return undefined;
  if (written.length === 0) return "none";
  return durable.length > 0 ? "durable" : "written";
}

function describeCoordinator(event: SceneEvent): string | false | undefined {
  const { kind, before, now } = event;
  const previous = findDecision(before);
  const decision = findDecision(now);
  const [txn] = listCoordinated(now);
  if (kind === "send") return describeDecision(event);
  if (decision === undefined) return false;
  if (kind === "restart")
    return `The coordinator restarts, and finds ${decision === "none" ? "no commit record" : "the {v2:commit record}"} on its disk.`;
  if (kind === "crash") {
    if (decision === "durable")
      return "The coordinator {fault:crashes} in the middle of the transfer. Its memory is gone, but its {v2:decision} is on disk.";
    const rest = previous === "written" ? "so is the unsynced record" : "its disk has no commit record";
    return `The coordinator {fault:crashes}. Its memory is gone, and ${rest}.`;
  }
  if (!txn || decision === previous) return false;
  if (decision === "durable") return "The fsync returns. This is the {v2:commit point}.";
  return decision === "written"
    ? `${isUnanimous(txn) ? "The vote is unanimous. " : ""}The coordinator writes a commit record, but it isn’t durable yet.`
    : `${isAcknowledged(txn) ? "Both participants have acknowledged, so the" : "The"} coordinator forgets the transfer.`;
}

function describeDecision({ peer = "", message, request, trigger, before, now }: SceneEvent): string | false {
  const decision = findDecision(now);
  const [txn] = listCoordinated(before);
  if (message.type === "Prepare") return "Phase one: the coordinator asks the participants to prepare.";
  if (message.type === "Commit") {
    if (txn?.acknowledged.length === 0 && (decision === "none" || decision === "written"))
      return "The coordinator announces the {v2:commit}, although its disk has no record of it.";
    const commits = before.sent.slice(before.sentBeforeCrash).filter(({ type }) => type === "Commit");
    return trigger === "timer" && commits.length >= 2 && txn?.awaited.includes(peer)
      ? "An acknowledgment is missing, so the coordinator resends `Commit`."
      : "Phase two: the coordinator tells the participants to {v2:commit}.";
  }
  if (message.type !== "Abort") return false;
  if (decision === "none" && request.type === "Inquire")
    return "No record means no commit, so the coordinator answers `Abort`. This is presumed abort.";
  return decision === "none" && trigger === "timer" && txn && !isUnanimous(txn) && now.sentBeforeCrash === 0
    ? "A vote is missing, so the coordinator times out and aborts."
    : "The coordinator sends `Abort`.";
}

/** The captions speak of one participant, since a fault may keep the other from doing the same. */
function describeParticipant({ kind, message, before, now }: SceneEvent): string | false {
  const [previous, durable] = [before, now].map((state) => findPrepareRecords(state).durable?.[0]?.state);
  const balance = getBalance(now);
  if (kind === "sync" && durable !== previous) {
    if (durable === "prepared")
      return "To prepare, a participant locks its account and makes a {v2:prepare record} durable.";
    if (durable === "committed" && balance !== undefined && balance !== openingBalance)
      return "`Commit` applies the {v2:new balance} and releases the lock.";
  }
  if (
    kind === "write" &&
    getProgress(now) === "aborted" &&
    getProgress(before) !== "aborted" &&
    balance === openingBalance
  )
    return "`Abort` releases the lock, and the {v1:old balance} stands.";
  if (kind !== "send") return false;
  if (durable !== "prepared") return message.yes === true && "A participant votes yes.";
  if (message.type === "Inquire")
    return "A participant in doubt can’t decide alone. It times out, and asks for the outcome.";
  return (
    message.type === "Vote" &&
    message.yes === true &&
    "A participant that votes yes is in doubt: it may neither commit nor abort on its own."
  );
}

function showAccount(participant: ActorState): Chip[][] {
  const balance = getBalance(participant);
  if (balance === undefined) return [];
  const { written, durable } = findPrepareRecords(participant);
  const isChanged = balance !== openingBalance;
  const chip: Chip = {
    text: `${owners[participant.id]} $${balance}`,
    tone: isChanged ? "v2" : "v1",
    locked: getProgress(participant) === "prepared",
    look: isChanged && written !== durable ? "ghost" : undefined,
  };
  return [[chip]];
}

function place(width: number): SceneLayout {
  if (width >= 700) {
    const isRoomy = width >= 900;
    const inset = isRoomy ? 140 : 98;
    const y = isRoomy ? 240 : 208;
    const at = {
      p1: [inset, y],
      c: [width / 2, y],
      p2: [width - inset, y],
      "c's app": [width / 2 - (isRoomy ? 240 : 170), 36],
    } as const;
    const size = isRoomy ? { width: 196, memory: 86, disk: 98 } : { width: 160, memory: 82, disk: 88 };
    return { height: isRoomy ? 372 : 326, size, at };
  }
  const margin = Math.max(90, width * 0.19);
  const isPhone = width < 480;
  return {
    height: 506,
    size: { width: 160, memory: 82, disk: 88 },
    at: {
      p1: [margin, 388],
      c: [isPhone ? width - 98 : width / 2, 108],
      p2: [width - margin, 388],
      "c's app": [isPhone ? 52 : 60, 84],
    },
  };
}

/** The scene of the chapter's transfer figures. */
export const transferScene: Scene = {
  show(state) {
    if (state.kind === "client") {
      const outcome = state.received[0]?.outcome;
      const text = outcome ? (outcome === "commit" ? "committed" : "aborted") : "waiting";
      return state.host === "c"
        ? { role: "client", status: state.sent.length > 0 ? { text, look: "plain" } : undefined }
        : null;
    }
    if (state.id === "p3") return null;
    if (!owners[state.id]) return showCoordinator(state, nameTransaction);
    const face = showParticipant(state, nameTransaction);
    return { ...face, disk: [...showAccount(state), ...(face.disk ?? [])] };
  },

  pill(send) {
    if (send.message.type === "Submit") return { detail: "$60", tone: "v2" };
    return scene.pill?.(send);
  },

  intro: "Ann and Cat have {v1:$100} each, on different servers.",
  say(event) {
    const { kind, actor, message, now } = event;
    if (kind === "violation")
      return "{fault:Atomicity is violated:} T1 has committed on one node and aborted on another.";
    if (kind === "lost")
      return (
        event.reason === "receiverDown" &&
        actor === "c" &&
        message.type === "Inquire" &&
        "{fault:Nobody answers.} Whoever is in doubt is blocked, and its account stays locked."
      );
    if (now.kind === "client")
      return kind === "send" && "A client asks the coordinator to {v2:move $60} from Ann to Cat.";
    return actor === "c" ? describeCoordinator(event) : describeParticipant(event);
  },

  gauge(getState) {
    const participants = Object.keys(owners).map(getState);
    const total = participants.reduce((sum, state) => sum + Number(getBalance(state)), 0);
    if (Number.isNaN(total)) return undefined;
    const isOpen = participants.some(
      (state) => getProgress(state) === "prepared" || findPrepareRecords(state).written === undefined,
    );
    const isIntact = total === 2 * openingBalance;
    return {
      label: "Ann + Cat",
      value: `$${total} ${isIntact ? "✓" : isOpen ? "so far" : "✕"}`,
      isViolated: !isIntact && !isOpen,
    };
  },

  place,
};

const toPlainWords = (chip: Chip): Chip => ({
  ...chip,
  text: chip.text
    .replace("in doubt", "waiting")
    .replace("prepared", "pending")
    .replace(/^T1 commit$/, "decided: pay")
    .replace("T1 ", ""),
});

/** The same story for the cover and the chapter's first screen, whose readers don't know the protocol's terms yet. */
export const openingScene: Scene = {
  ...transferScene,
  show(state) {
    const face = transferScene.show?.(state);
    const [memory, disk] = [face?.memory, face?.disk].map((rows) =>
      rows?.map((row) => row.map(toPlainWords)),
    );
    return face && { ...face, memory, disk };
  },
};
