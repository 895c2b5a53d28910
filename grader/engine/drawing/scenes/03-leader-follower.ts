import { type Chip, getTone } from "../chip.ts";
import type { ActorFace, ActorState, Scene } from "../scene.ts";
import { describeLogMessage, involvesBroker, sayLogMessage, showBroker } from "./brokers.ts";
import { listRecords, toTextRow } from "./records.ts";

interface Message {
  readonly type?: string;
  readonly key?: string;
  readonly value?: string | null;
  readonly id?: number;
  readonly epoch?: number;
  readonly lsn?: number;
  readonly after?: number;
  readonly flushed?: number;
  readonly behind?: boolean;
  readonly entries?: readonly { readonly epoch?: number }[] | number;
}

/** Shows the end of a log. Each entry has its LSN, and the color of its epoch. */
function showLog({ log, logStart, durableLogLength }: ActorState): Chip[] {
  const entries = log.map(
    ({ epoch }, i): Chip => ({
      text: `${logStart + i + 1}`,
      tone: getTone(Number(epoch ?? 1)),
      look: i < durableLogLength ? undefined : "ghost",
    }),
  );
  return entries.length === 0
    ? [{ text: "", look: "slot" }]
    : entries.slice(logStart + log.length > 99 ? -2 : -3);
}

/** Shows a server. Those of 03.7 keep their role on disk, and in the other parts n1 always leads. */
function showServer(actor: ActorState): ActorFace {
  const records = listRecords(actor);
  const find = (key: string) => records.find((record) => record.key === key);
  const { role = actor.id === "n1" ? "leader" : "follower", epoch } = (find("state")?.value ?? {}) as {
    role?: string;
    epoch?: number;
  };
  const isLeader = role === "leader";
  const position = find("lsn") ?? find("table");
  const lsn = (position?.value as { lsn?: number } | undefined)?.lsn ?? position?.value;
  const hasTableOnly = actor.log.length === 0 && typeof lsn === "number";
  return {
    crown: isLeader,
    tone: isLeader ? getTone(epoch ?? 1) : undefined,
    memory: [
      toTextRow(role),
      ...(epoch ? [[{ text: `epoch ${epoch}`, tone: getTone(epoch), look: "plain" } as const]] : []),
    ],
    disk: [hasTableOnly ? [{ text: `LSN ${lsn}`, tone: "v1", look: position?.look }] : showLog(actor)],
  };
}

/** Shows the failover manager or the coordination service, each of which keeps an epoch on disk. */
function showEpochHolder(actor: ActorState): ActorFace | undefined {
  const [record] = listRecords(actor, "epoch");
  const epoch = (record?.value as { epoch?: number } | undefined)?.epoch ?? record?.value;
  const { phase } = actor.memory;
  return {
    role: actor.id === "a" ? "epochs" : "manager",
    memory: typeof phase === "string" ? [toTextRow(phase)] : [],
    disk:
      typeof epoch === "number"
        ? [[{ text: `epoch ${epoch}`, tone: getTone(epoch), look: record?.look }]]
        : [],
  };
}

function describe({ type, key, value, id, epoch, lsn, after = 0, flushed, behind, entries }: Message) {
  if (Array.isArray(entries))
    return entries.length > 1 ? `LSN ${after + 1}–${after + entries.length}` : `LSN ${after + 1}`;
  if (type === "Write") return value === null ? `delete ${key}` : `${key} = ${value}`;
  if (type === "Read" || type === "Get") return `${type} ${key}`;
  if (type === "ReadReply" || type === "GetReply") return behind ? "behind" : `${value} @${lsn}`;
  if (type === "StartReplication") return `after ${after}?`;
  if (type === "Status") return `flushed ${flushed}`;
  return [type, lsn ?? entries ?? id ?? epoch].join(" ").trim();
}

/** Draws each server's role and the end of its log. Colors stand for epochs. */
export const scene: Scene = {
  show(actor) {
    if (actor.kind !== "server") return undefined;
    if (/^b\d/.test(actor.id)) return showBroker(actor);
    if (/^n\d/.test(actor.id)) return showServer(actor);
    return /^(a|m\d?)$/.test(actor.id) ? showEpochHolder(actor) : undefined;
  },

  pill(send) {
    if (involvesBroker(send)) return describeLogMessage(send);
    const message = send.message as Message;
    const { type, epoch, entries } = message;
    const tone = epoch !== undefined || Array.isArray(entries) ? getTone(epoch ?? 1) : undefined;
    const isHeartbeat = type === "Compare" || (Array.isArray(entries) && entries.length === 0);
    return isHeartbeat ? { tone } : { text: describe(message), tone };
  },

  say(event) {
    const { kind, actor, peer, message } = event;
    if (kind !== "send") return undefined;
    if (involvesBroker(event)) return sayLogMessage(event);
    const { type, key, value, lsn, after, flushed, behind } = message as Message;
    if (type === "Write")
      return `${actor} asks ${peer} to ${value === null ? `delete \`${key}\`` : `write \`${key} = ${value}\``}.`;
    if (type === "WriteAck") return `${actor} acknowledges the write at LSN ${lsn}.`;
    if (type === "StartReplication") return `${actor} asks for the entries after LSN ${after}.`;
    if (type === "Status") return `${actor} reports that it has flushed up to LSN ${flushed}.`;
    if (type === "Read" || type === "Get") return `${actor} asks ${peer} for \`${key}\`.`;
    if (type !== "ReadReply" && type !== "GetReply") return undefined;
    return behind
      ? `${actor} replies that it is too far behind to answer.`
      : `${actor} returns \`${value}\`, as of LSN ${lsn}.`;
  },
};
