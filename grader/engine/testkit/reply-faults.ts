/*
 * Enumerates the ways in which each type of reply can go wrong. Random faults seldom lose every reply of one type for
 * long, or delay one until exactly the event that makes it stale, so these runs do both on purpose, for every type of
 * message that the model sends to the node. A protocol may answer all of its requests with one type of message, so
 * replies are also told apart by the type of their request.
 */

import type { Choices } from "./choices.ts";
import type { ModelEvent } from "./generated.ts";
import type { Envelope } from "./model-network.ts";
import type { NodeDriver } from "./node-driver.ts";
import { defaultFaultWeights, maxBatchMs, type NodeModel } from "./node-model.ts";

/** The number of timeouts for which a type of reply is withheld. It exceeds the limits on retries that people choose. */
const withheldTimeouts = 110;
const maxWithheldPerMs = 200;

/** The two kinds of runs: one withholds each type of reply, and the other delivers each type late. */
export type ReplyFault = "withhold" | "delay";

type Events = { readonly [name: string]: ModelEvent };

/** Returns the event that injects a kind of reply fault, or undefined if the model's faults rule that kind out. */
export function createReplyFault<Message>(
  fault: ReplyFault,
  random: Choices,
  node: NodeDriver<Message>,
  model: NodeModel<Message>,
): (() => void) | undefined {
  const weights = { ...defaultFaultWeights, ...model.faultWeights };
  if (weights.drop === 0 || weights.deliver === 0) return undefined;
  if (fault === "withhold") return weights.outage === 0 ? undefined : createWithholding(node, model);
  const crash: Events = weights.crash === 0 ? {} : { "fault:crash": { weight: 1, run: () => node.crash() } };
  const wait = { weight: weights.wait, run: () => node.advance(3 * model.timeScaleMs) };
  const events = { ...model.events, ...crash, "fault:wait": wait };
  return createDelay(random, node, model, events, weights.duplicate > 0);
}

/** Delivers messages in order for up to `ms`, until one for the node is wanted. Removes that one and returns it. */
function interceptReply<Message>(
  node: NodeDriver<Message>,
  self: string,
  ms: number,
  isWanted: (kind: string) => boolean,
): Envelope<Message> | undefined {
  const { inFlight } = node.network;
  const isNext = () =>
    inFlight[0]?.to === self && inFlight[0].from !== self && isWanted(getKind(inFlight[0]));
  return node.runHealthy(ms, isNext) ? inFlight.shift() : undefined;
}

/** Names the kind of a reply, such as "Reply to Scan". */
function getKind({ message, request }: Envelope<unknown>): string {
  const requestType = (request as { type?: string } | undefined)?.type;
  const type = String((message as { type?: unknown }).type);
  return requestType === undefined ? type : `${type} to ${requestType}`;
}

/** Loses every reply of the next kind that hasn't had its turn, for a long time, while all other messages arrive. */
function createWithholding<Message>(node: NodeDriver<Message>, model: NodeModel<Message>): () => void {
  const done = new Set<string>();
  return () => {
    for (;;) {
      const first = interceptReply(node, model.self, 4 * maxBatchMs, (kind) => !done.has(kind));
      if (!first) return;
      const withheld = getKind(first);
      done.add(withheld);
      const ms = withheldTimeouts * model.timeScaleMs;
      node.noteFault(`receives no ${withheld} for ${ms} ms`);
      const endMs = node.nowMs + ms;
      const isWithheld = (kind: string) => kind === withheld;
      for (let count = 0, lastMs = -1; node.nowMs < endMs; lastMs = node.nowMs) {
        if (!interceptReply(node, model.self, endMs - node.nowMs, isWithheld)) break;
        count = node.nowMs === lastMs ? count + 1 : 0;
        // Messages take no time here, so a node that retries on every other reply would never let the outage end.
        if (count > maxWithheldPerMs) node.advance(model.timeScaleMs);
      }
      model.check?.();
    }
  };
}

/**
 * Holds back a reply while one of the events happens, and then delivers it. Each kind of reply is paired with each event
 * once. If messages may be duplicated, the reply arrives again after another event.
 */
function createDelay<Message>(
  random: Choices,
  node: NodeDriver<Message>,
  model: NodeModel<Message>,
  events: Events,
  canDuplicate: boolean,
): () => void {
  const done = new Set<string>();
  const listEnabled = () =>
    Object.entries(events)
      .filter(([, event]) => event.weight > 0 && (event.isEnabled?.() ?? true))
      .map(([label, event]) => ({ label, event }));
  const listUntried = (kind: string) => listEnabled().filter(({ label }) => !done.has(`${kind} ${label}`));
  const runThenDeliver = (event: ModelEvent | undefined, reply: Envelope<Message>) => {
    event?.run();
    node.settle();
    model.check?.();
    node.transmit(reply);
    node.settle();
    model.check?.();
  };
  return () => {
    const reply = interceptReply(node, model.self, 4 * maxBatchMs, (kind) => listUntried(kind).length > 0);
    if (!reply) return;
    const picked = random.pickLabeled(listUntried(getKind(reply)), () => 1);
    done.add(`${getKind(reply)} ${picked?.label}`);
    runThenDeliver(picked?.event, reply);
    if (canDuplicate) runThenDeliver(random.pickLabeled(listEnabled(), () => 1)?.event, reply);
  };
}
