/*
 * Explains a failing run in terms of what crossed the boundaries between layers. It reads the recording afterward, and
 * may look inside a submission's own messages and memory, because nothing here decides points.
 */
import type { Failure } from "#lib/sim";
import { pluralize } from "#lib/text";
import { containsWord, formatEffect, type Recording, type RunAccount } from "#lib/trace";
import type { DatabaseConfig } from "#protocol/19-your-database";
import { anomalies } from "#suites/19-your-database/rules.ts";
import type { ClientRequest, Driver } from "../driver.ts";
import { Account, type RunEvent } from "./account.ts";
import { carries, describe, getCommand, hasType, joinSome, toFields, unwrap } from "./messages.ts";
import { showDivergence, showSnapshot } from "./replicas.ts";
import { listHops, showGroup, showMoves, showReply, showRetries } from "./requests.ts";
import { showSplit } from "./splits.ts";
import {
  findRepeated,
  isSameRequest,
  listExchanges,
  listExecutions,
  showExecutions,
  showInventedOutcome,
  showStaleInput,
} from "./transactions.ts";

const maxFaultLines = 6;

/** Returns the account of a run's failure, or undefined if the general trace does better, as it does for an exception. */
export function explainRun(
  driver: Driver,
  config: DatabaseConfig,
  { events }: Recording,
): RunAccount | undefined {
  const { failure } = driver.sim;
  const account = new Account(config, events);
  if (failure?.kind !== "invariant" || !account.crossings.some(({ group }) => group)) return undefined;
  const deliveries = account.events.filter(({ kind }) => kind === "message");
  const requests = deliveries.filter(({ peer }) => peer?.endsWith("'s app"));
  const replies = deliveries.filter(({ actor, body }) => actor.endsWith("'s app") && body.type !== "Elected");
  const {
    rule,
    subjects: [subject = ""],
  } = failure.anomaly;
  if (rule.id === "availability" || failure.anomaly.name === anomalies.dependentGroup.name)
    explainStall(account, driver, requests, subject);
  else if (rule.id === "stableLeadership") explainElections(account, driver);
  else if (failure.anomaly.name === anomalies.lostPriority.name) explainPriority(account, requests, replies);
  else if (rule.class === "cost") explainCost(account, rule.id, requests.at(-1)!, subject);
  else if (Object.hasOwn(config.groups, subject)) {
    showGroup(account, subject, driver.faultyNodes);
    account.show(account.list(subject, "BecameLeader").at(-1));
    account.show(deliveries.findLast(({ body }) => body.type === "Elected"));
  } else explainReply(account, driver, failure, requests, replies);
  if (failure.anomaly.name === anomalies.missingGroup.name)
    account.show(replies.findLast(({ body }) => body.type === "RangeSplit"));
  const lastReply = rule.id === "linearizableShards" ? replies.at(-1) : undefined;
  const server = lastReply && listHops(account, lastReply).at(-1)!.actor;
  const { key } = getCommand(
    requests.find(({ body }) => body.requestId === lastReply?.body.requestId)?.body ?? {},
  );
  for (const split of driver.splits.values()) showSplit(account, split, server, key);
  const ignored = account.events.findLast(
    ({ kind, body, crossings }) =>
      kind === "timer" && body.type === "ComponentTimeout" && crossings.length === 0,
  );
  if (rule.class === "progress") account.show(ignored, "never passed to its component");
  if (account.lines.size === 0) return undefined;
  showBystanders(account, driver, requests);
  if (rule.class !== "cost") showFaults(account, driver, listEarlierEvents(account, failure));
  if (
    Object.keys(config.groups).length > 1 &&
    rule.class !== "cost" &&
    (rule.id === "availability" || account.groups.has(config.oracle))
  )
    account.remarks.add(`${config.oracle} serves the timestamps.`);
  const lines = [...account.lines].sort(([a], [b]) => a - b);
  return {
    lines: lines.map(([, { event, who, text }]) => ({ number: event.number ?? 0, ms: event.ms, who, text })),
    remarks: [...account.remarks],
  };
}

/** Returns the earlier events that a failure cites. */
function listEarlierEvents(account: Account, { earlier = [] }: Failure): RunEvent[] {
  const handlers = account.events.filter(({ kind }) => /^(start|restart|crash|message|timer)$/.test(kind));
  return earlier.map((index) => handlers[index]!);
}

/** For each name in the description of the fault that no line has yet, shows that group's leader or that node's last request. */
function showBystanders(account: Account, driver: Driver, requests: readonly RunEvent[]): void {
  const shown = [...account.lines.values()].map(({ who, text }) => `${who} ${text}`).join("\n");
  for (const name of driver.bystanders.filter((each) => !containsWord(shown, each)))
    account.show(
      account.list(name, "BecameLeader").at(-1) ?? requests.findLast(({ actor }) => actor === name),
    );
}

function explainReply(
  account: Account,
  driver: Driver,
  failure: Failure,
  requests: RunEvent[],
  replies: RunEvent[],
): void {
  const earlier = listEarlierEvents(account, failure).filter((event) => replies.includes(event));
  const findRequest = (reply?: RunEvent) =>
    reply && requests.find(({ body }) => isSameRequest(body, reply.body));
  const last = failure.operations ? undefined : replies.at(-1);
  const request = findRequest(last);
  account.show(last, "violation");
  if (last && request && account.findGroup(request.body)) {
    account.show(request);
    for (const reply of earlier) showEarlierReply(account, findRequest(reply)!, reply);
    return showReply(account, request.body, request, last);
  }
  const executions = listExecutions(account, requests);
  const operations = driver.history.operations.filter(({ id }) => failure.operations?.includes(id));
  if (operations.some(({ input }) => [input].flat().some((step) => hasType(step, "write"))))
    account.remarks.add(
      "In the message above, an account's value is its ref column, which names its last writer. It is null in the opening row.",
    );
  for (const { process } of operations)
    nameRequests(account, process, driver.requestsByOperation.get(process));
  const cited = [
    ...operations.flatMap(({ process }) => driver.requestsByOperation.get(process) ?? []),
    ...earlier.map(({ body }) => body),
    ...(last ? [last.body] : []),
  ];
  const isCited = (event?: RunEvent) => event && cited.some((body) => isSameRequest({ ...body }, event.body));
  if (failure.anomaly.rule.class === "safety") {
    if (showInventedOutcome(account, executions, replies.filter(isCited))) return;
    if (
      Object.keys(account.config.groups).some((group) => showDivergence(account, group)) ||
      showStaleInput(account)
    )
      return;
    const repeated = findRepeated(executions);
    if (
      repeated &&
      (failure.anomaly.name === anomalies.duplicateExecution.name ||
        repeated[0]!.request!.body.type === "Execute")
    ) {
      account.remarks.add(
        `The statements of ${describe(repeated[0]!.request!.body)} were submitted more than once.`,
      );
      return showExecutions(account, repeated);
    }
  }
  const lastTransact = requests.findLast(({ body }) => body.client === (failure.anomaly.subjects[0] ?? null));
  if (lastTransact) cited.splice(0, cited.length, lastTransact.body);
  showExecutions(
    account,
    executions.filter(({ request }) => isCited(request)),
  );
  for (const reply of replies
    .filter((event) => isCited(event) && event.body.type === "Transacted")
    .slice(0, last ? 2 : 0)) {
    account.show(reply);
    const cause = account.findCause(reply);
    account.show(cause?.crossings.findLast(({ peer }) => peer === "app") ?? cause);
  }
}

/** Says which requests of the trace belong to a client, which the failure's message knows only by its name. */
function nameRequests(account: Account, process: string, requests: readonly ClientRequest[] = []): void {
  const ids = requests.flatMap((request) => (request.type === "Execute" ? request.requestId : []));
  if (ids.length > 0) account.remarks.add(`${process} sent Execute ${joinSome(ids, 6)}.`);
  for (const request of requests)
    if (hasType(request, "Transact")) account.remarks.add(`${process} is ${describe(request)}.`);
}

function showEarlierReply(account: Account, { body }: RunEvent, reply: RunEvent): void {
  const origin = listHops(account, reply).at(-1)!;
  const call = origin.crossings.find((inner) => inner.action === "call" && carries(inner.body, body));
  const isApplied = origin.crossings.some(
    (inner) => inner.body.type === "Apply" && carries(inner.body, body),
  );
  account.show(call, "", body);
  account.show(reply, isApplied ? "" : `${origin.actor} made this reply outside an Apply of its request`);
  if (!isApplied) account.show(origin, "", body);
}

function explainStall(account: Account, driver: Driver, requests: RunEvent[], id: string): void {
  const isOwed = ({ body, actor }: RunEvent) =>
    (body.requestId ?? body.client) === id && !driver.faultyNodes.has(actor);
  const last = requests.findLast(isOwed);
  if (!last) return;
  const { actor: node, body } = last;
  const sinceMs = account.events.at(-1)!.ms - 2_000;
  account.show(requests.find((event) => isOwed(event) && isSameRequest(event.body, body)));
  if (account.findGroup(body)) showRetries(account, body, node, sinceMs);
  else {
    const executions = listExecutions(account, requests).filter(
      ({ request }) => request && isSameRequest(request.body, body),
    );
    showExecutions(account, executions);
    if (executions.length !== 1)
      account.remarks.add(`Gateways received ${pluralize(executions.length, "Execute")} for this request.`);
    const exchanges = listExchanges(account).filter(({ request }) => request.node === node);
    const waiting = exchanges.slice(-8).findLast(({ reply }) => !reply) ?? exchanges.at(-1);
    if (waiting && executions.some(({ outcome }) => !outcome)) {
      const { request, reply } = waiting;
      account.show(request);
      account.show(reply);
      showRetries(account, request.body, node, request.event.ms);
    }
  }
  for (const group of account.groups) showMoves(account, group);
  for (const group of Object.keys(account.config.groups)) showGroup(account, group, driver.faultyNodes);
}

/** Shows a transaction's request, and the first and the last of its locks that the test found. */
function explainPriority(account: Account, requests: RunEvent[], replies: RunEvent[]): void {
  account.show(requests.findLast(({ body }) => body.type === "Transact"));
  const locks = replies.filter(({ body }) => hasType(body.reply, "Locked"));
  for (const lock of [locks[0], locks.at(-1)]) {
    const { priorityTs } = toFields(toFields(lock?.body.reply).intent);
    account.show(lock, `priorityTs ${priorityTs}`);
  }
}

function explainElections(account: Account, driver: Driver): void {
  const members = [
    account
      .list("s1", "ApplyConfiguration")
      .sort((a, b) => Number(a.body.index) - Number(b.body.index))
      .at(-1)?.body.members,
  ].flat();
  const intrusion = account.crossings.findLast(
    ({ group, action, node, peer }) =>
      group === "s1" &&
      action === "receive" &&
      peer !== "app" &&
      members.includes(node) &&
      !members.includes(peer),
  );
  account.groups.add("s1");
  showGroup(account, "s1", driver.faultyNodes);
  if (!intrusion) return showMoves(account, "s1");
  account.show(intrusion, `${intrusion.peer} is no longer a member`);
  for (const change of account
    .list("s1", "ApplyConfiguration")
    .filter(({ node }) => node === intrusion.node)
    .slice(-3))
    account.show(change);
  showSnapshot(account, "s1", intrusion);
  account.showMemory(intrusion.node, "s1", intrusion.event.at);
}

function explainCost(account: Account, rule: string, request: RunEvent, node: string): void {
  const group = account.findGroup(request.body);
  if (!group) return;
  if (rule !== "boundedStorage") account.show(request);
  if (rule === "leaderCache") return showRetries(account, request.body, request.actor, request.ms);
  if (rule === "batching") {
    const leader = account.list(group, "BecameLeader").at(-1)?.node;
    const proposals = account
      .list(group, "Propose")
      .filter((other) => other.node === leader && other.event.ms >= request.ms);
    for (const proposal of proposals.slice(0, 2))
      for (const item of [proposal.event, proposal]) account.show(item);
    return void account.remarks.add(
      `${leader} proposed ${pluralize(proposals.length, "entry", "entries")} from ${request.ms} ms on.`,
    );
  }
  const compacts = account.list(group, "Compact");
  const own = compacts.filter((other) => other.node === node);
  const counts = account.config.nodes.map(
    (id) => `${id} ×${compacts.filter((other) => other.node === id).length}`,
  );
  const newest = unwrap(own.at(-1)?.body)
    .slice(-3)
    .map((item) => {
      const call = account.crossings.find(({ action, body }) => action === "call" && carries(body, item));
      return `${describe(item)}${call ? `, which got ${describe(call.result)}` : ""}`;
    });
  for (const item of [own[0], own.at(-1), account.list(group, "BecameLeader").at(-1)]) account.show(item);
  const lastApply = account.list(group, "Apply").findLast((other) => other.node === node);
  if (own.length === 0) account.show(lastApply, `${node} has sent no Compact so far`);
  account.remarks.add(
    `Compact was sent by ${counts.join(", ")}.${newest.length > 0 ? ` ${node}'s last snapshot ends with: ${joinSome(newest, 4)}.` : ""}`,
  );
}

/** Adds the last few faults and elections that bear on the lines so far. Those of one instant share a line. */
/** Shows the last few faults, and any earlier one that the failure cites. */
function showFaults(account: Account, driver: Driver, cited: readonly RunEvent[]): void {
  const lines = [...account.lines.values()];
  const nodes = new Set(
    lines
      .map(({ event }) => event.actor)
      .filter((id) => driver.sim.nodeIds.includes(id) && !driver.sim.isDestroyed(id)),
  );
  const fromMs = Math.min(...lines.map(({ event }) => event.ms)) - 1_500;
  const instants = new Map<string, RunEvent[]>();
  for (const event of account.events) {
    const { kind, ms, actor, reason, note = "" } = event;
    const isFault =
      kind === "fault" &&
      reason !== "noFaults" &&
      reason !== "faultsEnd" &&
      (actor === "" || nodes.has(actor));
    const key = `${ms} ${kind} ${isFault ? note.replace(actor, "") : ""}`;
    if (ms >= fromMs && (isFault || kind === "crash" || kind === "restart"))
      instants.set(key, [...(instants.get(key) ?? []), event]);
  }
  const shown = [...instants.values()].filter(
    (events, i) => i >= instants.size - maxFaultLines || events.some((event) => cited.includes(event)),
  );
  for (const events of shown) {
    const event = events[0]!;
    const names = events.map(({ actor }) => actor).join(", ");
    const { kind, actor, note = "" } = event;
    const fault = containsWord(note, actor) ? note.replace(actor, names) : `${names} ${note}`.trim();
    const own = account.events
      .slice(account.findRestart(actor, event.at), event.at)
      .filter((other) => other.actor === actor && /^(write|sync)$/.test(other.kind))
      .at(-1);
    const unsynced =
      kind === "crash" && own?.kind === "write"
        ? `. ${actor} hadn't synced this: ${formatEffect({ kind: "write", payload: own.payload, note }).slice(0, 60)}`
        : "";
    account.lines.set(event.at, {
      event,
      who: "",
      text: `✗ ${kind === "fault" ? fault : `${names} ${kind}ed${unsynced}`}`,
    });
  }
  for (const group of account.groups)
    for (const won of account.list(group, "BecameLeader").slice(-3))
      if (won.event.ms >= fromMs && won.body.term !== 1) account.show(won);
}
