import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { ConfigurationEntry, Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { HonestFollower } from "./honest-follower.ts";
import { config, messagesIn, type RaftClass, reportsIn, type Sent, servers } from "./server-harness.ts";

export { servers };

import { SnapshotHarness } from "./snapshot-harness.ts";

export const configuration = (term: number, members: readonly NodeId[]): Entry => ({
  type: "Configuration",
  term,
  members,
});

export const add = (server: NodeId) => ({ type: "AddServer", server }) as const;
export const remove = (server: NodeId) => ({ type: "RemoveServer", server }) as const;

/** "AddServer: not now": the requests that n1 refused, with the reasons. */
export const refusedIn = (sent: Sent): string =>
  reportsIn(sent, "Refused")
    .map(({ request, why }) => `${request.type}: ${why}`)
    .join(", ");

/** "1: e1, 2: n1 n10 n20": the commands and configurations that n1 told its application. */
export function toldIn(sent: Sent): string {
  const texts: string[] = [];
  for (const { message } of sent) {
    if (message.type === "Apply") texts.push(`${message.index}: ${String(message.command)}`);
    if (message.type === "ApplyConfiguration") texts.push(`${message.index}: ${message.members.join(" ")}`);
  }
  return texts.join(", ");
}

/** "n1 n10 n20": the configurations that n1 reported to its application as committed. */
export const committedIn = (sent: Sent): string =>
  reportsIn(sent, "ApplyConfiguration")
    .map(({ members }) => members.join(" "))
    .join(", ");

/** The Configuration entries that n1 sent, with their receivers. */
export function changesIn(sent: Sent): { to: NodeId; entry: ConfigurationEntry }[] {
  return messagesIn(sent, "AppendEntries").flatMap(({ to, message }) =>
    message.entries.flatMap((entry) => (entry.type === "Configuration" ? [{ to, entry }] : [])),
  );
}

/** The servers that get RequestVote when n1 hears no leader, and the term. */
function standsWith(n1: SnapshotHarness, text: string): { readonly term: number; readonly asked: string } {
  const sent = n1.waitFor("RequestVote");
  const requests = messagesIn(sent, "RequestVote");
  const [first] = requests;
  assertThat(
    first !== undefined,
    `${text}. Then n1 hears nothing: it should send RequestVote, but it sends none`,
  );
  return {
    term: first.message.term,
    asked: requests
      .map(({ to }) => to)
      .sort()
      .join(" "),
  };
}

/** Fails unless n1, as a candidate, asks exactly these members and needs a majority of them. */
export function standsAmong(n1: SnapshotHarness, members: readonly NodeId[], text: string): void {
  const others = members.filter((id) => id !== "n1");
  const { term, asked } = standsWith(n1, text);
  same(
    asked,
    others.join(" "),
    `${text}. Then n1 hears nothing, and becomes a candidate. The servers that it asks for a vote`,
  );
  const isMember = members.includes("n1");
  const needed = Math.floor(members.length / 2) + (isMember ? 0 : 1);
  const own = isMember ? "Besides its own vote, it" : "Its own vote doesn't count. It";
  const strangers = servers(7).filter((id) => id !== "n1" && !members.includes(id));
  const vote = { type: "RequestVoteReply", term, voteGranted: true } as const;
  const early: Sent[number][] = [];
  for (const from of [...strangers, ...others.slice(0, needed - 1)]) early.push(...n1.hear(from, vote));
  same(
    reportsIn(early, "BecameLeader").length,
    0,
    `${text}. n1 becomes a candidate. ${own} gets ${pluralize(needed - 1, "vote")} from members, and the votes of ${strangers.join(" ")}, which aren't members. The number of BecameLeader messages to its application (invariant 1)`,
  );
  const last = n1.hear(others[needed - 1] as NodeId, vote);
  same(
    reportsIn(last, "BecameLeader").length,
    1,
    `${text}. n1 becomes a candidate. ${own} gets ${pluralize(needed, "vote")} from members, which makes a majority of ${members.join(" ")}. The number of BecameLeader messages to its application`,
  );
}

/** The leader n1, and these members, which have all of its log. x, of its own term, is committed. */
export interface Cluster {
  readonly n1: SnapshotHarness;
  readonly term: number;
  /** All other members by name. They answer only when `answered` lets them. */
  readonly followers: Record<NodeId, HonestFollower>;
  readonly log: readonly Entry[];
}

export function cluster(Raft: RaftClass, members: readonly NodeId[]): Cluster {
  const n1 = new SnapshotHarness(Raft, { members });
  const others = members.filter((id) => id !== "n1");
  const elected = others.length === 0 ? alone(n1) : n1.lead();
  const followers = Object.fromEntries(others.map((id) => [id, new HonestFollower(id)]));
  const asked = [...elected.sent, ...n1.ask({ type: "Propose", command: "x" })];
  const sent = [...asked, ...n1.serve(Object.values(followers), 2 * config.heartbeatMs, asked)];
  assertThat(
    reportsIn(sent, "Apply").some(({ command }) => command === "x"),
    `n1 leads ${members.join(" ")}, and all of them answer. x was proposed: n1 should apply it, but it doesn't`,
  );
  const last = reportsIn(sent, "Apply").at(-1)?.index ?? 0;
  const log = (others[0] ? followers[others[0]]?.log : n1.node.disk.entries) as readonly Entry[];
  return { n1, term: elected.term, followers, log: log.slice(0, last) };
}

function alone(n1: SnapshotHarness): { term: number; sent: Sent } {
  const sent = n1.waitFor("BecameLeader");
  const [told] = reportsIn(sent, "BecameLeader");
  assertThat(
    told !== undefined,
    "n1 is the only member, and hears nothing: it should tell its application BecameLeader, but it doesn't",
  );
  return { term: told.term, sent };
}

/** These servers answer n1 for two heartbeats. Gives all messages that n1 sends in this time. */
export function answered({ n1, followers }: Cluster, by: readonly NodeId[], first: Sent): Sent {
  return n1.serve(
    by.map((id) => {
      followers[id] ??= new HonestFollower(id);
      return followers[id];
    }),
    2 * config.heartbeatMs,
    first,
  );
}
