import { pluralize } from "#lib/trace";
import { type Chip, getTone } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData } from "../scene.ts";
import { toTextRow } from "./records.ts";
import { findLatest, listObjects, listPending } from "./values.ts";

/** Everything that belongs to one position of the log has that position's hue. */
const atPosition = (position: unknown, text: string): Chip => ({
  text,
  tone: Number(position) > 0 ? getTone(Number(position)) : "ink",
});

function toChip({ type, entries, position, minPosition, after }: SceneData): Chip | undefined {
  switch (type) {
    case "Entries": {
      const positions = listObjects(entries).map((entry) => entry.position);
      const [first, last] = [positions[0], positions.at(-1)];
      return atPosition(last, first === last ? `entry ${last}` : `entries ${first}–${last}`);
    }
    case "Fetch":
      return { text: `Fetch >${after}`, look: "open" };
    case "Written":
      return atPosition(position, `committed ${position}`);
    case "ReadState":
      return atPosition(position, `index ${position}`);
    case "Select":
      return { ...atPosition(minPosition, minPosition ? `Select ≥${minPosition}` : "Select"), look: "open" };
    case "Rows":
    case "QueryResult":
      return atPosition(position, `rows as of ${position}`);
  }
  return undefined;
}

function showRowStore({ sent }: ActorState): ActorFace {
  const end = Number(findLatest(sent, "Written")?.position ?? 0);
  const positions = [end - 2, end - 1, end].filter((position) => position > 0);
  return {
    role: "rows",
    memory: [],
    disk: [positions.map((position) => atPosition(position, `${position}`))],
  };
}

/** Shows the Selects that are waiting, the end of the delta store, and the number of row groups. */
function showColumnStore(actor: ActorState): ActorFace {
  const delta = actor.log.map(({ position }, i): Chip => {
    const number = position ?? actor.logStart + i + 1;
    return { ...atPosition(number, `${number}`), look: i < actor.durableLogLength ? undefined : "ghost" };
  });
  const groupCount = listObjects(actor.disk.rowGroups).length;
  const waiting = listPending(actor, ["Select"], ["Rows"], "seq").flatMap((select) => toChip(select) ?? []);
  return {
    role: "columns",
    memory: waiting.slice(-2).map((chip) => [chip]),
    disk: [delta.slice(-3), ...(groupCount > 0 ? [toTextRow(pluralize(groupCount, "group"))] : [])],
  };
}

function showReader(actor: ActorState): ActorFace {
  const memory = listPending(actor, ["QueryRequest"], ["QueryResult"], "seq").map(({ seq }): Chip[] => {
    const select = actor.sent.findLast((message) => message.type === "Select" && message.seq === seq);
    return [(select && toChip(select)) ?? { text: "no index yet", look: "plain" }];
  });
  return { role: "reader", memory: memory.length > 0 ? memory.slice(-2) : [toTextRow("idle")], disk: [] };
}

/** Draws the runs of the row store, the column stores and the readers. */
export const scene: Scene = {
  show(actor) {
    if (actor.kind === "client") {
      const reply = actor.received.at(-1);
      return { status: reply && toChip(reply) };
    }
    if (actor.id === "db") return showRowStore(actor);
    return /^r\d/.test(actor.id) ? showReader(actor) : showColumnStore(actor);
  },
  pill: ({ message }) => toChip(message),
};
