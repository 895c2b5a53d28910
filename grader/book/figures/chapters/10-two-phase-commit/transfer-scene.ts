/* The story of one transfer of $60 from ann at p1 to cat at p2, under any faults that the reader injects. */

import type { Chip } from "#engine/drawing/chip.ts";
import type { ActorState, Scene, SceneData, SceneEvent, SceneLayout } from "#engine/drawing/scene.ts";
import {
  listRecords,
  type ParticipantRecord,
  scene,
  showCoordinator,
  showParticipant,
} from "#engine/drawing/scenes/10-two-phase-commit.ts";

const accounts: { readonly [participant: string]: string } = { p1: "ann", p2: "cat" };
const openingBalance = 100;
const nameTransaction = () => "T1";

const findRecord = (records: SceneData) => listRecords<ParticipantRecord>(records, "transaction/")[0]?.[1];
const hasCommitRecord = (records: SceneData) => listRecords(records, "commit/").length > 0;

function getBalance({ id, disk, unsynced }: ActorState): number {
  const account = { ...disk, ...unsynced }[`account/${accounts[id]}`] as { balance?: number } | undefined;
  return account?.balance ?? openingBalance;
}

function describeCoordinator({
  kind,
  message,
  before,
  now,
  trigger,
  getState,
}: SceneEvent): string | false | undefined {
  const haveBothSent = (isWanted: (sent: SceneData) => boolean) =>
    Object.keys(accounts).every((id) => getState(id).sent.some(isWanted)) &&
    now.received.filter(isWanted).length >= 2;
  const isUnanimous = haveBothSent(({ type, yes }) => type === "Vote" && yes === true);
  const isAcknowledged = haveBothSent(({ type }) => type === "Ack");
  const record = hasCommitRecord(now.disk) ? "the {v2:commit record}" : "no commit record";
  if (kind === "restart") return `The coordinator restarts, and finds ${record} on its disk.`;
  if (kind === "crash") {
    if (hasCommitRecord(now.disk))
      return "The coordinator {fault:crashes} in the middle of the transfer. Its memory is gone, but its {v2:decision} is on disk.";
    const rest = hasCommitRecord(before.unsynced)
      ? "so is the unsynced record"
      : "its disk has no commit record";
    return `The coordinator {fault:crashes}. Its memory is gone, and ${rest}.`;
  }
  if (kind === "write" && message.write === "delete")
    return `${isAcknowledged ? "Both participants have acknowledged, so the" : "The"} coordinator forgets the transfer.`;
  if (kind === "write" && hasCommitRecord(now.unsynced))
    return `${isUnanimous ? "The vote is unanimous. " : ""}The coordinator writes a commit record, but it isn’t durable yet.`;
  if (kind === "sync" && hasCommitRecord(before.unsynced))
    return "The fsync returns. This is the {v2:commit point}.";
  if (kind !== "send") return false;
  if (message.type === "Prepare") return "Phase one: the coordinator asks the participants to prepare.";
  if (message.type === "Commit" && !hasCommitRecord(now.disk))
    return "The coordinator announces the {v2:commit}, although its disk has no record of it.";
  if (message.type === "Commit")
    return trigger === "timer" && !isAcknowledged
      ? "An acknowledgment is missing, so the coordinator resends `Commit`."
      : "Phase two: the coordinator tells the participants to {v2:commit}.";
  if (message.type !== "Abort") return false;
  const isJustified = trigger === "timer" ? !isUnanimous : now.received.at(-1)?.type === "Inquire";
  if (!isJustified || hasCommitRecord(now.disk)) return "The coordinator sends `Abort`.";
  return trigger === "timer"
    ? "A vote is missing, so the coordinator times out and aborts."
    : "No record means no commit, so the coordinator answers `Abort`. This is presumed abort.";
}

/** The captions speak of one participant, since a fault may keep the other from doing the same. */
function describeParticipant({ kind, message, before, now }: SceneEvent): string | false {
  const synced = kind === "sync" ? findRecord(before.unsynced)?.state : undefined;
  if (synced === "prepared")
    return "To prepare, a participant locks its account and makes a {v2:prepare record} durable.";
  if (synced === "committed" && getBalance(now) !== openingBalance)
    return "`Commit` applies the {v2:new balance} and releases the lock.";
  if (kind === "write" && findRecord(now.unsynced)?.state === "aborted" && getBalance(now) === openingBalance)
    return "`Abort` releases the lock, and the {v1:old balance} stands.";
  if (kind !== "send") return false;
  if (findRecord(now.disk)?.state !== "prepared") return message.yes === true && "A participant votes yes.";
  if (message.type === "Inquire")
    return "A participant in doubt can’t decide alone. It times out, and asks for the outcome.";
  return (
    message.type === "Vote" &&
    message.yes === true &&
    "A participant that votes yes is in doubt: it may neither commit nor abort on its own."
  );
}

function place(width: number): SceneLayout {
  if (width >= 700) {
    const [inset, serverWidth] = width >= 900 ? [140, 196] : [98, 160];
    const at = {
      p1: [inset, 240],
      c: [width / 2, 240],
      p2: [width - inset, 240],
      "c's app": [width / 2 - 240, 36],
    } as const;
    return { height: 372, size: { width: serverWidth, memory: 86, disk: 98 }, at };
  }
  const [margin, isPhone] = [Math.max(90, width * 0.19), width < 480];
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
    const account = accounts[state.id];
    if (state.kind === "client") {
      const outcome = state.received[0]?.outcome;
      const text = outcome ? (outcome === "commit" ? "committed" : "aborted") : "waiting";
      return state.host === "c"
        ? { role: "client", status: state.sent.length > 0 ? { text, look: "plain" } : undefined }
        : null;
    }
    if (state.id === "p3") return null;
    // The reader's code may store its data differently, in which case the default scene knows best what to do.
    if (Object.keys(state.memory).length > 0 && !scene.show?.(state)) return undefined;
    if (!account) return showCoordinator(state, nameTransaction);
    const face = showParticipant(state, { [account]: openingBalance }, nameTransaction);
    const capitalize = (chip: Chip) => ({
      ...chip,
      text: chip.text.replace(/^[ac]/, (letter) => letter.toUpperCase()),
    });
    return { ...face, disk: face.disk?.map((row, i) => (i === 0 ? row.map(capitalize) : row)) };
  },

  pill(send) {
    if (send.message.type === "Submit") return { text: "Move $60", tone: "v2" };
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
    const participants = Object.keys(accounts).map(getState);
    const total = participants.reduce((sum, state) => sum + getBalance(state), 0);
    const isOpen = participants.some(
      ({ disk, unsynced }) => findRecord({ ...disk, ...unsynced })?.state === "prepared",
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
  pill: (send) => (send.message.type === "Inquire" ? { text: "Outcome?" } : transferScene.pill?.(send)),
};
