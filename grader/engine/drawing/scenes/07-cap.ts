import type { Chip } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData } from "../scene.ts";
import { listObjects, listPending, listRecordRows, toValueChip } from "./values.ts";

const listSiblings = (values: unknown) => listObjects(values).map(({ value }) => toValueChip(value));

function toChip({ type, id, quantity, value, values, outcome, stored, ok }: SceneData): Chip | undefined {
  switch (type) {
    case "Write":
    case "Update":
      return toValueChip(value, "write ");
    case "ReplicaWrite":
      return toValueChip(value, "store ");
    case "ReplicaRead":
      return { text: "query" };
    case "ReplicaReadReply":
      return toValueChip((stored as SceneData | null)?.value, "has ");
    case "ReplicaWriteAck":
      return { text: "ack" };
    case "Reply":
      return outcome === "ok" && value !== null ? toValueChip(value) : { text: String(outcome) };
    case "Values": {
      const siblings = listSiblings(values);
      return siblings.length === 1 ? siblings[0] : { text: `${siblings.length} values` };
    }
    case "SellReply":
      return { text: ok ? "sold" : "sold out" };
    case "Buy":
      return { text: `buy ${id}`, tone: "v1" };
    case "Restock":
      return { text: `restock ${quantity}`, tone: "v2" };
    case "Sold":
      return { text: `sold ${id}`, tone: "v1" };
    case "SoldOut":
      return { text: "sold out" };
    case "Restocked":
      return { text: "restocked", tone: "v2" };
  }
  return undefined;
}

/** Recognizes a versioned value, a set of siblings, or a ledger of counts, whatever the record is called. */
function listStored(record: SceneData): Chip[] {
  if (typeof record !== "object") return [];
  if ("value" in record) return [toValueChip(record.value)];
  if ("values" in record) return listSiblings(record.values);
  const counts = Object.entries(record).filter(([, count]) => typeof count === "number");
  return counts.map(([name, count]) => ({ text: `${name} ${count}`, tone: "v1" }));
}

/** Describes a region of 07.7 by its requests and answers, since the learner designs everything else. */
function showRegion(actor: ActorState): ActorFace {
  const waiting = listPending(actor, ["Buy"], ["Sold", "SoldOut"], "id").length;
  const sold = new Set(actor.sent.filter(({ type }) => type === "Sold").map(({ id }) => id)).size;
  const listCounts = (record: SceneData, key: string) =>
    typeof record === "number" ? [{ text: `${key} ${record}` }] : listStored(record);
  const isOwn = ([chip]: Chip[]) => Number(chip?.text.startsWith(actor.id));
  return {
    memory: [
      [waiting > 0 ? { text: `${waiting} waiting`, look: "open" } : { text: `${sold} sold`, look: "plain" }],
    ],
    disk: listRecordRows(actor, listCounts).sort((a, b) => isOwn(b) - isOwn(a)),
  };
}

/** Draws the runs of the two registers, the ticket offices and the inventory's regions. */
export const scene: Scene = {
  show(actor) {
    if (actor.kind === "client") {
      const reply = actor.received.at(-1);
      return {
        status:
          actor.sent.length > actor.received.length
            ? { text: "waiting", look: "plain" }
            : reply && toChip(reply),
      };
    }
    if (["eu", "us", "asia"].includes(actor.id)) return showRegion(actor);
    const pending = listPending(
      actor,
      ["Read", "Write", "Update", "Sell"],
      ["Reply", "Values", "SellReply"],
      "id",
    );
    const request = pending.at(-1);
    const chip = request && (toChip(request) ?? { text: String(request.type).toLowerCase() });
    return {
      timer: "Deadline",
      memory: [[chip ? { ...chip, look: "open" } : { text: "idle", look: "plain" }]],
      disk: listRecordRows(actor, listStored),
    };
  },
  pill: ({ message }) => (message.type === "Gossip" ? { text: "" } : toChip(message)),
};
