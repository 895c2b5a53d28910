import { join } from "node:path";
import { createInterface } from "node:readline";
import type { KvInput } from "#lib/check";
import type { Json } from "#lib/sim";
import { setOutputListener } from "../../runner/worker/console.ts";
import { type HostAnswer, NodeHost } from "./node-host.ts";
import type { MaelstromOrder } from "./node-protocol.ts";

/*
 * A node for Maelstrom, Jepsen's workbench: each message is a line of JSON on stdin or stdout, and Maelstrom is the network. The clients
 * are those of its workload lin-kv. See doc/protocol.md and doc/workloads.md of github.com/jepsen-io/maelstrom.
 */

interface Body {
  readonly type: string;
  readonly msg_id?: number;
  readonly [field: string]: unknown;
}
interface Envelope {
  readonly src: string;
  readonly dest: string;
  readonly body: Body;
}

/** After `unknown`, Maelstrom takes it that the request may have been carried out, and after the others that it was not. */
const codes = { refused: 11, unknown: 13, noKey: 20, failed: 22, notSupported: 10 };

export async function speakMaelstrom(order: MaelstromOrder, onFault: (why: string) => void): Promise<void> {
  // Maelstrom reads stdout, and keeps what is on stderr in the node's log.
  setOutputListener((line) => console.error(line));
  const lines = createInterface({ input: process.stdin });
  lines.on("close", () => process.exit());
  let hear: (envelope: Envelope) => void = () => {};
  const first = new Promise<Envelope>((done) => {
    // Another node may be quicker than Maelstrom. Its message is lost, as if this node were still down.
    hear = (envelope) => envelope.body.type === "init" && done(envelope);
  });
  lines.on("line", (line) => hear(JSON.parse(line) as Envelope));
  const { src, body } = await first;
  const [self, members] = [String(body.node_id), body.node_ids as string[]];
  const say = (dest: string, told: object) => {
    process.stdout.write(`${JSON.stringify({ src: self, dest, body: told })}\n`);
  };
  const early: Envelope[] = [];
  hear = (envelope) => void early.push(envelope);
  const host = await NodeHost.start({
    order,
    self,
    members,
    disk: join(order.folder, "disk"),
    send: (to, message) => say(to, { type: "node", message }),
    onStanding: () => {},
    onFault,
  });
  hear = ({ src: from, body: told }) => {
    if (told.type === "node") return host.machine.receive(from, told.message);
    void answer(host, say, from, told);
  };
  early.forEach(hear);
  say(src, { type: "init_ok", in_reply_to: body.msg_id });
}

/** A node that doesn't lead hands a request on, once, and the leader answers the client. */
async function answer(
  host: NodeHost,
  say: (dest: string, told: object) => void,
  from: string,
  told: Body,
): Promise<void> {
  const isHandedOn = told.type === "forward";
  const [client, asked] = isHandedOn ? [String(told.client), told.asked as Body] : [from, told];
  const input = inputFor(asked);
  if (!input) return say(client, { ...failure(codes.notSupported, asked.type), in_reply_to: asked.msg_id });
  const found = await host.newClient()(input);
  if ("leader" in found && found.leader !== null && !isHandedOn) {
    return say(found.leader, { type: "forward", client, asked });
  }
  say(client, { ...replyTo(input, found), in_reply_to: asked.msg_id });
}

function inputFor({ type, key, value, from, to }: Body): KvInput | undefined {
  const name = JSON.stringify(key);
  if (type === "read") return { type: "get", key: name };
  if (type === "write") return { type: "put", key: name, value: value as Json };
  return type === "cas" ? { type: "cas", key: name, from: from as Json, to: to as Json } : undefined;
}

function replyTo({ type }: KvInput, found: HostAnswer): object {
  if ("unknown" in found) return failure(codes.unknown, found.unknown);
  if ("leader" in found) return failure(codes.refused, "no leader is known");
  if (type === "put") return { type: "write_ok" };
  if (type === "cas")
    return found.output ? { type: "cas_ok" } : failure(codes.failed, "the key has another value");
  return found.output === null
    ? failure(codes.noKey, "no such key")
    : { type: "read_ok", value: found.output };
}

const failure = (code: number, text: string) => ({ type: "error", code, text });
