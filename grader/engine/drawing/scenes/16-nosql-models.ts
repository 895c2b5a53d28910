import { pluralize } from "#lib/trace";
import type { Chip } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData } from "../scene.ts";
import { toTextRow } from "./records.ts";
import { findLatest, listObjects, listRecordRows, toValueChip } from "./values.ts";

/** Shortens a revision ID such as "3-9a0c41d2" to "3-9a". */
function toRevisionChip(id: unknown, prefix = ""): Chip {
  const text = String(id);
  return { ...toValueChip(text), text: prefix + text.slice(0, text.indexOf("-") + 3) };
}

const getRevisionId = (revision: unknown) =>
  ((revision as SceneData | undefined)?.history as unknown[] | undefined)?.[0];
const toEntryChip = (key: unknown, value: unknown): Chip =>
  value === null ? { text: `${key} †` } : toValueChip(value, `${key}=`);

function toChip({
  type,
  key,
  value,
  revision,
  leaves,
  documents,
  body,
  isDeleted,
}: SceneData): Chip | undefined {
  switch (type) {
    case "Put":
      return toEntryChip(key, value);
    case "Get":
      return { text: `Get ${key}` };
    case "Value":
      return toValueChip(value);
    case "Edit":
      return {
        text: isDeleted ? "delete" : `edit ${Object.values(body ?? {}).join(" ")}`.slice(0, 18),
        look: "open",
      };
    case "Edited":
      return toRevisionChip(revision);
    case "GetDocReply":
    case "BulkDocs": {
      const revisions = leaves
        ? listObjects(leaves)
        : listObjects(documents).map((document) => document.revision);
      return revisions.length === 1
        ? toRevisionChip(getRevisionId(revisions[0]))
        : { text: pluralize(revisions.length, "revision") };
    }
  }
  return undefined;
}

/** Recognizes an SSTable or a document's leaves, whatever the record is called. */
function listStored(record: SceneData, key: string): Chip[] {
  if (Array.isArray(record) && record.every(Array.isArray)) {
    const tombstoneCount = record.filter(([, value]) => value === null).length;
    return [
      {
        text: `${pluralize(record.length, "key")}${tombstoneCount > 0 ? `, ${tombstoneCount}†` : ""}`,
        tone: "v1",
      },
    ];
  }
  const name = key.slice(key.indexOf("/") + 1);
  return listObjects(record.leaves).map((leaf) => toRevisionChip(getRevisionId(leaf), `${name} `));
}

function showServer(actor: ActorState): ActorFace {
  const disk = listRecordRows(actor, listStored).toReversed();
  if (!findLatest(actor.received, "Put", "Get")) return { memory: [], disk };
  const memtable = Object.entries(actor.memory.memtable ?? {}).map(([key, value]) => [
    toEntryChip(key, value),
  ]);
  return {
    memory: memtable.length > 0 ? memtable.slice(-2) : [toTextRow("empty memtable")],
    disk: [toTextRow(`WAL: ${actor.log.length}`), ...disk],
  };
}

/** Draws the runs of the document replicas and of the LSM trees. */
export const scene: Scene = {
  show(actor) {
    if (actor.kind !== "client") return showServer(actor);
    const reply = actor.received.at(-1);
    return { status: reply && toChip(reply) };
  },
  pill: ({ message }) => toChip(message),
};
