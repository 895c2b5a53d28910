import type { MessageFlight, NodeStep, RecordedRun } from "./worker-protocol.ts";

/** One step of a narrated run: either an event at a node or the loss of a message. */
export interface NarrationStep {
  readonly ms: number;
  readonly subject: NodeStep | MessageFlight;
  /** The messages that this step receives, loses or sends. */
  readonly flights: readonly MessageFlight[];
  readonly text: string;
}

/** The events that a figure shows, and its labels for messages. */
interface VisibleEvents extends Pick<RecordedRun, "steps" | "flights"> {
  getLabel?(flight: MessageFlight): string | undefined;
}

type MessageNamer = (flight: MessageFlight) => string;

const list = new Intl.ListFormat("en-US");

/** Describes the visible events of a run in order. The sentences are protocol-agnostic, so they hold for any code. */
export function narrate(run: RecordedRun, visible: VisibleEvents): NarrationStep[] {
  const nameMessage: MessageNamer = (flight) => {
    const name = (visible.flights.includes(flight) && visible.getLabel?.(flight)) || flight.message.type;
    return name ? `“${name}”` : "a message";
  };
  const events = visible.steps.flatMap((step): NarrationStep[] => {
    const { ms, node, kind, count } = step;
    if (kind === "crash") return [{ ms, subject: step, flights: [], text: describeCrash(run, step) }];
    const received = run.flights.find(({ to, receivedBy }) => to === node && receivedBy === count);
    const sent = run.flights.filter(({ from, sentBy }) => from === node && sentBy[0] === count);
    const actions = describeEffects(step, sent, nameMessage);
    if (kind === "start" && actions.length === 0) return [];
    const cause = {
      start: `${node} starts.`,
      restart: `${node} restarts.`,
      timer: `A timer fires on ${node}.`,
      message: `${node} receives ${received ? `${nameMessage(received)} from ${namePeer(node, received.from)}` : "a message"}.`,
    }[kind];
    const text = actions.length === 0 ? cause : `${cause} ${node} ${list.format(actions)}.`;
    return [{ ms, subject: step, flights: received ? [received, ...sent] : sent, text }];
  });
  const losses = visible.flights
    .filter(({ isLost }) => isLost)
    .map(
      (flight): NarrationStep => ({
        ms: flight.endMs,
        subject: flight,
        flights: [flight],
        text: describeLoss(flight, nameMessage(flight)),
      }),
    );
  return [...events, ...losses].sort((a, b) => a.ms - b.ms);
}

const namePeer = (node: string, other: string) => (other === `${node}'s app` ? "its application" : other);

/** Describes a handler's effects in order, merging consecutive identical ones. */
function describeEffects(
  { node, effects }: NodeStep,
  sent: readonly MessageFlight[],
  nameMessage: MessageNamer,
): string[] {
  const actions: { readonly phrase: string; readonly receivers: Set<string> }[] = [];
  const add = (phrase: string, receiver?: string) => {
    if (actions.at(-1)?.phrase !== phrase) actions.push({ phrase, receivers: new Set() });
    if (receiver) actions.at(-1)?.receivers.add(namePeer(node, receiver));
  };
  for (const [i, effect] of effects.entries()) {
    const flight = sent.find(({ sentBy }) => sentBy[1] === i);
    if (flight) add(`sends ${nameMessage(flight)} to `, flight.to);
    if (effect === "write") add("writes to its disk");
    if (effect === "sync") add("syncs");
  }
  return actions.map(({ phrase, receivers }) => phrase + list.format(receivers));
}

function describeCrash({ steps }: RecordedRun, crash: NodeStep): string {
  const before = steps.slice(0, steps.indexOf(crash)).filter(({ node }) => node === crash.node);
  const incarnation = before.slice(before.findLastIndex(({ kind }) => kind === "crash") + 1);
  const effects = incarnation.flatMap((step) => step.effects);
  return effects.lastIndexOf("write") > effects.lastIndexOf("sync")
    ? `${crash.node} crashes before it can sync. It loses its memory, and may lose its unsynced writes.`
    : `${crash.node} crashes, and loses everything that isn't on its disk.`;
}

function describeLoss({ from, to, isReceiverDown }: MessageFlight, name: string): string {
  return isReceiverDown
    ? `${to} is down, so ${name} from ${from} is lost.`
    : `The network loses ${name} on its way from ${from} to ${to}.`;
}
