import { type Chip, getTone } from "../chip.ts";
import type { ActorState, Scene } from "../scene.ts";
import { listRecords, toTextRow } from "./records.ts";

interface MapData {
  readonly version?: number;
  readonly owners?: { readonly [shard: string]: string };
}

interface Message {
  readonly type?: string;
  readonly op?: string;
  readonly key?: string;
  readonly value?: string | null;
  readonly shard?: string;
  readonly to?: string;
  readonly version?: number;
  readonly rows?: readonly unknown[];
  readonly map?: MapData;
}

/** Shows a shard map's version, and then the owners of s0, s1 and so on. */
function showMap({ version, owners = {} }: MapData, look: Chip["look"]): Chip[][] {
  return [
    [{ text: `map v${version}`, tone: getTone(version ?? 1), look }],
    toTextRow(Object.values(owners).join(" ")),
  ];
}

/** Shows a server's shards, with those that are moving first. A shard is solid while the server serves it. */
function showShards(actor: ActorState): Chip[][] {
  const shards = listRecords(actor, "shard/").flatMap(({ key, value, look }) => {
    const { state = "serving", version = 1 } = value as { state?: string; version?: number };
    const isServed = state === "serving" || state === "sending";
    const chip: Chip = {
      text: state === "serving" ? key : `${key} ${state}`,
      tone: getTone(version),
      look: look ?? (isServed ? undefined : "open"),
    };
    return state === "dropped" ? [] : { chip, isMoving: state !== "serving" };
  });
  const settled = shards.filter(({ isMoving }) => !isMoving).map(({ chip }) => chip);
  const rowCount = listRecords(actor, "row/").length;
  return [
    ...shards.filter(({ isMoving }) => isMoving).map(({ chip }) => [chip]),
    ...(settled.length > 0 ? [settled] : []),
    toTextRow(`${rowCount} ${rowCount === 1 ? "row" : "rows"}`),
  ];
}

/** Draws the shard maps and each server's shards. Colors stand for versions of the map. */
export const scene: Scene = {
  show(actor) {
    // In 05.4, the grader plays the servers as applications.
    if (actor.kind !== "server") return /^n\d+$/.test(actor.id) ? { isPerson: false } : undefined;
    if (/^n\d/.test(actor.id)) return { disk: showShards(actor) };
    if (/^r\d/.test(actor.id)) {
      const map = actor.memory.map as MapData | undefined;
      return map?.version === undefined ? undefined : { role: "router", memory: showMap(map, undefined) };
    }
    const [stored] = listRecords(actor, "map");
    const map = (stored?.value ?? (actor.memory.config as Message | undefined)?.map) as MapData | undefined;
    const move = listRecords(actor, "progress")[0]?.value as Message | undefined;
    if (map?.version === undefined) return undefined;
    return {
      memory: [toTextRow(move ? `${move.shard} to ${move.to}` : "idle")],
      disk: showMap(map, stored?.look),
    };
  },

  pill(send) {
    const { type, op, key, value, shard, to, version, rows, map } = send.message as Message;
    const tone = version === undefined ? undefined : getTone(version);
    if (map) return { text: `map v${map.version}`, tone: getTone(map.version ?? 1) };
    if (op) return { text: op === "put" ? `${key} = ${value}` : `${op} ${key}`, tone };
    if (type === "Rows") return { text: `${rows?.length} of ${shard}’s rows`, tone };
    if (shard) return { text: to ? `${type} ${shard}→${to}` : `${type} ${shard}`, tone };
    return type === "WrongShard" ? { text: type, tone } : undefined;
  },

  say({ kind, actor, peer, message }) {
    if (kind !== "send") return undefined;
    const { type, op, key, shard, to, map } = message as Message;
    if (map)
      return `${actor} sends {${getTone(map.version ?? 1)}:version ${map.version}} of the shard map to ${peer}.`;
    if (op) return `${actor} asks ${peer} to ${op} \`${key}\`.`;
    const captions: { readonly [type: string]: string } = {
      WrongShard: `${actor} replies that it doesn’t serve that shard.`,
      BeginMove: `${actor} tells ${peer} to start copying ${shard} to ${to}.`,
      Rows: `${actor} copies some of ${shard}’s rows to ${peer}.`,
      Handover: `${actor} hands ${shard} over to ${peer}.`,
      Activate: `${actor} tells ${peer} to start serving ${shard}.`,
      Drop: `${actor} tells ${peer} to delete ${shard}.`,
    };
    return captions[String(type)];
  },
};
