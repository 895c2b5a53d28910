import type { Chip } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData, SceneEvent } from "../scene.ts";
import { isLockActor, lockScene } from "./locks.ts";
import { toTextRow } from "./records.ts";
import { isRegionActor, regionScene } from "./regions.ts";
import { findLatest, listObjects, toValueChip } from "./values.ts";

const asData = (value: unknown) => (value ?? {}) as SceneData;

/** Returns a chip for an operation, in the hue of the value that it writes. */
function toOperationChip(operation: unknown): Chip {
  const { op, key, value } = asData(operation);
  return value === undefined ? { text: `${op} ${key}` } : toValueChip(value, `${op} ${key}=`);
}

function toEntryChip(entry: unknown): Chip {
  const { type, operation, key } = asData(entry);
  if (type === "Command") return toOperationChip(operation);
  return { text: type === "Expire" ? `expire ${key}` : String(type) };
}

function formatChip({ text, tone }: Chip): string {
  return tone && !/[{}]/.test(text) ? `{${tone}:${text}}` : `\`${text}\``;
}

/** Returns the latest value of each key in a server's stores, newest first, or nothing if the reader's fields have other names. */
function listValues({ store, served }: SceneData): Chip[] {
  const stores = store ? [store] : Object.values(asData(served));
  const changes = stores.flatMap((each) => listObjects(asData(each).changes)).reverse();
  return changes
    .filter(({ key, value }, i) => value !== null && changes.findIndex((other) => other.key === key) === i)
    .map(({ key, value }) => toValueChip(value, `${key}=`));
}

/** The server itself keeps nothing on disk. Its lower half shows the last entry that its log has delivered. */
function showServer({ id, memory, received, sent }: ActorState): ActorFace {
  const announcement = findLatest(received, "LeaderChanged");
  const isLeader = ("leader" in memory ? memory.leader : announcement?.leader) === id;
  const applied = findLatest(received, "Apply");
  const values = listValues(memory);
  const move = received.findLast(({ type, entry }) => type === "Apply" && "move" in asData(entry));
  const phases: SceneData = { Freeze: "frozen", Install: "installed", Drop: "dropped" };
  const phase = phases[String(asData(move?.entry).type)];
  const note = phase
    ? String(phase)
    : sent.at(-1)?.type === "ReadIndex"
      ? "confirming"
      : announcement && `term ${announcement.term}`;
  return {
    crown: isLeader,
    memory: [values.slice(0, 1), note ? toTextRow(note) : []].filter((row) => row.length > 0),
    disk: [
      applied
        ? [{ text: `${applied.index}`, look: "plain" }, toEntryChip(applied.entry)]
        : toTextRow("empty log"),
    ],
  };
}

function showClient({ sent, received }: ActorState): ActorFace {
  const request = findLatest(sent, "Request");
  if (!request) return {};
  const reply = received.find(({ type, seq }) => type === "Reply" && seq === request.seq);
  const { op, key } = asData(request.operation);
  if (!reply) return { status: { ...toOperationChip(request.operation), look: "open" } };
  if (op === "get") return { status: toValueChip(reply.result, `${key}=`) };
  return { status: { text: op === "cas" ? `cas ${reply.result}` : "done ✓", look: "plain" } };
}

function describeSend({ actor, peer, message, before }: SceneEvent): string | false | undefined {
  switch (message.type) {
    case "Request": {
      const isRetry = before.sent.some(({ type, seq }) => type === "Request" && seq === message.seq);
      return `${actor} ${isRetry ? "retries" : "sends"} ${formatChip(toOperationChip(message.operation))} ${isRetry ? "at" : "to"} ${peer}.`;
    }
    case "Reply": {
      if (message.result !== null)
        return `${actor} answers ${peer} with ${formatChip(toValueChip(message.result))}.`;
      const { operation } = asData(before.received.at(-1)?.entry);
      return operation
        ? `${actor} gets ${formatChip(toOperationChip(operation))} from its log, and replies to ${peer}.`
        : `${actor} replies to ${peer}.`;
    }
    case "NotLeader":
      return `${actor} tells ${peer} that it isn’t the leader.`;
    case "WrongGroup":
      return `${actor} tells ${peer} that it isn’t serving that shard.`;
    case "ReadIndex":
      return `${actor} asks its log to confirm that it is still the leader.`;
    case "Handover":
      return `${actor} hands the shard over to the other group.`;
    case "Changes":
      return `${actor} reports changes to its watcher ${peer}.`;
    case "Propose":
    case "Apply":
    case "LeaderChanged":
    case "Move":
    case "Moved":
    case "HandoverOk":
      return false;
  }
  return undefined;
}

function describeDelivery({ actor, message }: SceneEvent): string | false {
  if (message.type === "LeaderChanged")
    return message.leader === actor && `${actor} becomes the leader of term ${message.term}.`;
  // The reply to a command says more than its entry does.
  if (message.type !== "Apply" || asData(message.entry).type === "Command") return false;
  return `${actor} gets ${formatChip(toEntryChip(message.entry))} from its log.`;
}

/** Shows each server's values and the end of its log, and each client's latest request. */
export const scene: Scene = {
  show(actor) {
    if (isLockActor(actor)) return lockScene.show(actor);
    if (isRegionActor(actor.id)) return regionScene.show(actor);
    // A server's application is its replicated log, which is drawn as part of the server.
    if (actor.host !== undefined) return null;
    if (actor.id === "d") return { isPerson: true, role: "directory" };
    return actor.kind === "server"
      ? showServer(actor)
      : actor.kind === "client"
        ? showClient(actor)
        : undefined;
  },
  pill(send) {
    if (isLockActor(send.now)) return lockScene.pill(send);
    if (isRegionActor(send.actor)) return regionScene.pill(send);
    const { type, operation, result, changes } = send.message;
    if (type === "Request") return toOperationChip(operation);
    if (type === "Reply") return result === null ? { text: "OK" } : toValueChip(result);
    const change = listObjects(changes).at(-1);
    return change ? toValueChip(change.value, `${change.key}=`) : undefined;
  },
  say(event) {
    if (isLockActor(event.now)) return lockScene.say(event);
    if (isRegionActor(event.actor)) return regionScene.say(event);
    if (event.kind === "send") return describeSend(event);
    return event.kind === "message" ? describeDelivery(event) : undefined;
  },
};
