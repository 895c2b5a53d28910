/* Follows the transactions of two-phase commit. A write is recognized by the step of the protocol in which it happens. */

import type { SceneData, SceneEvent } from "#drawing/scene.ts";
import { trackActor, trackStored } from "#drawing/scenes/tracking.ts";
import { listObjects } from "#drawing/scenes/values.ts";

/** A transaction, as its coordinator knows it. */
export interface CoordinatedTransaction {
  readonly id: string;
  readonly participants: readonly string[];
  readonly yesVoters: readonly string[];
  /** The participants that have ever acknowledged the commit. */
  readonly acknowledged: readonly string[];
  /** The participants whose Ack it is waiting for. */
  readonly awaited: readonly string[];
  /** It is "forgotten" once it has aborted, and from a crash until the coordinator resumes it. */
  readonly phase: "voting" | "committed" | "forgotten";
}

const addName = (names: readonly string[], name: string) => [...new Set([...names, name])];

/** Returns whether every participant's yes has reached the coordinator. */
export const isUnanimous = ({ participants, yesVoters }: CoordinatedTransaction) =>
  participants.every((id) => yesVoters.includes(id));

/** Returns whether every participant has acknowledged the commit. */
export const isAcknowledged = ({ participants, acknowledged, awaited }: CoordinatedTransaction) =>
  awaited.length === 0 && participants.every((id) => acknowledged.includes(id));

function advanceCoordinator(txn: CoordinatedTransaction, event: SceneEvent): CoordinatedTransaction {
  const { kind, peer = "", message, sends } = event;
  const { type, yes } = message;
  const isAbort = (sent: SceneData) =>
    sent.id === txn.id && (sent.type === "Abort" || sent.outcome === "abort");
  if (txn.phase === "voting" && sends.some(isAbort)) return { ...txn, phase: "forgotten" };
  // A coordinator with a bug may commit without every vote, and writes its record before it says so.
  const isCommit = (sent: SceneData) =>
    sent.id === txn.id && (sent.type === "Commit" || sent.outcome === "commit");
  const isDeciding = txn.phase === "voting" && sends.some(isCommit);
  const isFromParticipant = kind === "message" && txn.participants.includes(peer);
  if (isFromParticipant && type === "Vote" && yes === true && txn.phase === "voting") {
    const counted = { ...txn, yesVoters: addName(txn.yesVoters, peer) };
    return isUnanimous(counted) || isDeciding
      ? { ...counted, phase: "committed", awaited: txn.participants }
      : counted;
  }
  if (isDeciding) return { ...txn, phase: "committed", awaited: txn.participants };
  if (isFromParticipant && type === "Ack") {
    const awaited = txn.awaited.filter((id) => id !== peer);
    return { ...txn, acknowledged: addName(txn.acknowledged, peer), awaited };
  }
  if (kind !== "send") return txn;
  if (isAbort(message)) return { ...txn, phase: "forgotten", awaited: [] };
  return type === "Commit" ? { ...txn, phase: "committed", awaited: addName(txn.awaited, peer) } : txn;
}

/** Returns a coordinator's transactions, oldest first. */
export const listCoordinated = trackActor<readonly CoordinatedTransaction[]>([], (txns, event) => {
  const { kind, message } = event;
  if (kind === "crash") return txns.map((txn) => ({ ...txn, phase: "forgotten", awaited: [] }));
  if (kind === "timer") return txns.map((txn) => advanceCoordinator(txn, event));
  if (kind !== "send" && kind !== "message") return txns;
  if (txns.some(({ id }) => id === message.id))
    return txns.map((txn) => (txn.id === message.id ? advanceCoordinator(txn, event) : txn));
  if (message.type !== "Prepare" || !Array.isArray(message.participants)) return txns;
  const id = String(message.id);
  const participants = message.participants.map(String);
  return [...txns, { id, participants, yesVoters: [], acknowledged: [], awaited: [], phase: "voting" }];
});

/** Returns the IDs of the transactions whose commit records are on a coordinator's disk. */
export const findCommitRecords = trackStored<readonly string[]>(
  [],
  ({ request, trigger, before, now }, ids) => {
    if (!ids) return undefined;
    // A coordinator may put off its writes until a timer fires, to batch them.
    const concerned = listCoordinated(now).filter(({ id }) => trigger === "timer" || request.id === id);
    const isDone = (id: string) => concerned.some((txn) => txn.id === id && isAcknowledged(txn));
    const isErased = (id: string) => before.findOnDisk(id) !== undefined && now.findOnDisk(id) === undefined;
    const added = concerned.filter(
      (txn) => txn.phase === "committed" && txn.acknowledged.length === 0 && !ids.includes(txn.id),
    );
    const kept = [...ids, ...added.map(({ id }) => id)].filter((id) => !isDone(id) && !isErased(id));
    return String(kept) === String(ids) ? ids : kept;
  },
);

/** A transaction, as a participant has recorded it. */
export interface PrepareRecord {
  readonly id: string;
  readonly state: "prepared" | "committed" | "aborted";
  readonly work: readonly SceneData[];
}

/** Returns the transactions on a participant's disk, in the order of their latest changes. */
export const findPrepareRecords = trackStored<readonly PrepareRecord[]>([], (write, records) => {
  if (!records) return undefined;
  let updated = records;
  const setState = (id: unknown, from: string | undefined, state: PrepareRecord["state"]) => {
    const known = updated.find((record) => record.id === id);
    if (known?.state !== from) return;
    const prepare = write.now.received.findLast((other) => other.type === "Prepare" && other.id === id);
    const record = { id: String(id), state, work: listObjects(prepare?.work) };
    updated = [...updated.filter((other) => other !== known), record];
  };
  const isRefused = write.sends.some(({ type, yes }) => type === "Vote" && !yes);
  if (write.request.type === "Prepare" && !isRefused) setState(write.request.id, undefined, "prepared");
  if (write.request.type === "Commit") setState(write.request.id, "prepared", "committed");
  if (write.request.type === "Abort") setState(write.request.id, "prepared", "aborted");
  for (const { type, id, yes, outcome } of write.sends) {
    if (type === "Vote" && yes) setState(id, undefined, "prepared");
    if (type === "Decided") setState(id, "prepared", outcome === "commit" ? "committed" : "aborted");
  }
  return updated;
});
