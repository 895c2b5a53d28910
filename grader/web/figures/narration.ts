import type { MessageFlight, NodeStep, RecordedRun } from "./worker-protocol.ts";

/** One step of a narrated run: an event of a node, or the loss of a message. */
export interface NarrationStep {
  readonly ms: number;
  readonly about: NodeStep | MessageFlight;
  /** The message that arrives or is lost, and those that are sent. */
  readonly flights: readonly MessageFlight[];
  readonly text: string;
}

/** What a figure draws of a run, and what it writes at a message. */
interface Drawn extends Pick<RecordedRun, "steps" | "flights"> {
  getLabel?(flight: MessageFlight): string | undefined;
}

type Namer = (flight: MessageFlight) => string;

const list = new Intl.ListFormat("en-US");

/** Tells what is drawn of a run, in its order. The sentences know no protocol, so they are true of any code. */
export function narrate(run: RecordedRun, drawn: Drawn): NarrationStep[] {
  const nameOf: Namer = (flight) => {
    const name = (drawn.flights.includes(flight) && drawn.getLabel?.(flight)) || flight.message.type;
    return name ? `“${name}”` : "a message";
  };
  const events = drawn.steps.flatMap((step): NarrationStep[] => {
    const { ms, node, kind, count } = step;
    if (kind === "crash") return [{ ms, about: step, flights: [], text: crashOf(run, step) }];
    const taken = run.flights.find(({ to, receivedBy }) => to === node && receivedBy === count);
    const sent = run.flights.filter(({ from, sentBy }) => from === node && sentBy[0] === count);
    const deeds = deedsOf(step, sent, nameOf);
    if (kind === "start" && deeds.length === 0) return [];
    const cause = {
      start: `${node} starts.`,
      restart: `${node} starts again.`,
      timer: `A timer of ${node} runs out.`,
      message: `${node} gets ${taken ? `${nameOf(taken)} from ${seenBy(node, taken.from)}` : "a message"}.`,
    }[kind];
    const text = deeds.length === 0 ? cause : `${cause} ${node} ${list.format(deeds)}.`;
    return [{ ms, about: step, flights: taken ? [taken, ...sent] : sent, text }];
  });
  const losses = drawn.flights
    .filter(({ isLost }) => isLost)
    .map((it): NarrationStep => ({ ms: it.endMs, about: it, flights: [it], text: lossOf(it, nameOf(it)) }));
  return [...events, ...losses].sort((a, b) => a.ms - b.ms);
}

const seenBy = (node: string, other: string) => (other === `${node}'s app` ? "its application" : other);

/** What a handler does, in its order. What it does several times in a row is said once. */
function deedsOf({ node, effects }: NodeStep, sent: readonly MessageFlight[], nameOf: Namer): string[] {
  const deeds: { readonly words: string; readonly receivers: Set<string> }[] = [];
  const add = (words: string, receiver?: string) => {
    if (deeds.at(-1)?.words !== words) deeds.push({ words, receivers: new Set() });
    if (receiver) deeds.at(-1)?.receivers.add(seenBy(node, receiver));
  };
  for (const [i, effect] of effects.entries()) {
    const flight = sent.find(({ sentBy }) => sentBy[1] === i);
    if (flight) add(`sends ${nameOf(flight)} to `, flight.to);
    if (effect === "write") add("writes to its disk");
    if (effect === "sync") add("syncs");
  }
  return deeds.map(({ words, receivers }) => words + list.format(receivers));
}

function crashOf({ steps }: RecordedRun, crash: NodeStep): string {
  const before = steps.slice(0, steps.indexOf(crash)).filter(({ node }) => node === crash.node);
  const life = before.slice(before.findLastIndex(({ kind }) => kind === "crash") + 1);
  const effects = life.flatMap((step) => step.effects);
  return effects.lastIndexOf("write") > effects.lastIndexOf("sync")
    ? `${crash.node} crashes before it can sync. So it loses its memory, and may lose what it wrote last.`
    : `${crash.node} crashes, and loses everything that isn't on its disk.`;
}

function lossOf({ from, to, isReceiverDown }: MessageFlight, name: string): string {
  return isReceiverDown
    ? `${to} is down, so ${name} from ${from} is lost.`
    : `The network loses ${name} on its way from ${from} to ${to}.`;
}
