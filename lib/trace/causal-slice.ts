/*
 * Selects the lines that explain a failure. This is a dynamic slice (Korel and Laski, "Dynamic Program Slicing", 1988)
 * at the level of events. The whole causal past is nearly the whole run, so each dependency has a length, and the lines
 * closest to the witnesses are taken until there is no more room.
 */
import { type FoldedRepeats, getLineShape } from "./fold-repeats.ts";
import type { LineTopics } from "./line-topics.ts";
import type { EventLine } from "./lines.ts";
import type { MemoryChanges } from "./memory-changes.ts";
import type { Trace } from "./trace.ts";
import { containsSubject, type TraceSubjects } from "./truncate.ts";
import { findMostRelevant, isInFlightBetweenNodes } from "./witnesses.ts";

/** The input of {@link sliceTrace}. */
export interface SliceRequest {
  readonly trace: Trace;
  /** The lines to choose from. */
  readonly lines: readonly EventLine[];
  readonly topics: LineTopics;
  readonly memory: MemoryChanges;
  /** The lines that are taken regardless of the room. */
  readonly witnesses: ReadonlySet<EventLine>;
  /** Lines that probably matter although nothing points to them, such as faults. Later ones are closer. */
  readonly leads: readonly EventLine[];
  /** The lines of the faults, which are also taken regardless of the room. */
  readonly faultLines: readonly EventLine[];
  /** The lines that put the nodes into their state, best first. They are taken regardless of their height. */
  readonly milestones: readonly EventLine[];
  /** The handlers that may hold the bug, best first. They get the lines that the milestones leave, and at least a few. */
  readonly likelyCauses: readonly EventLine[];
  /** Further changes to that state, best first. They come before any causes, and may take a little more than the room. */
  readonly changes: readonly EventLine[];
  /** The values that the failure is about, apart from the names of nodes. */
  readonly values: TraceSubjects;
  readonly repeats: ReadonlyMap<EventLine, FoldedRepeats>;
  readonly maxHeight: number;
  measureHeight(line: EventLine): number;
}

/** The lengths of the dependencies. */
const lengths = {
  /** From a message or a timer to the handler that produced it. */
  directCause: 1,
  /** From an event to an earlier one on its node, whose state it saw, or to a message that it sent. */
  related: 1,
  /** Added in proportion to how little two lines have in common. */
  unrelated: 3,
  /** Added for an earlier event that changed nothing. */
  readOnly: 0.75,
  /** Added for each event that the node handled in between, up to `maxSkipped`. */
  skipped: 0.1,
  maxSkipped: 1,
  /** Added for each line of the same shape that has been taken, since protocols repeat themselves. */
  repetition: 0.75,
  /** Added for an event on a node that no witness involves, such as another follower that got the same broadcast. */
  bystander: 3,
  lead: 1.5,
  earlierLead: 0.25,
  /** A line that is further away is left out even if there is room. */
  max: 8,
};

/** The number of events that the run's diagram has room for. Only the witnesses, the faults and a few causes may exceed it. */
const maxLines = 14;
/** The number of likely causes that are added even if there is no room. */
const minLikelyCauses = 4;
/** The multiple of the height to aim for at which the `changes` stop. */
const maxChangesHeight = 1.3;

/** Returns the lines to show, in order. */
export function sliceTrace(request: SliceRequest): EventLine[] {
  const { trace, lines, witnesses, leads, maxHeight, measureHeight } = request;
  const graph = new DependencyGraph(request);
  const distances = new Map<EventLine, number>();
  const taken = new Set<EventLine>();
  const shapeCounts = new Map<string, number>();
  let room = maxHeight;
  const offer = (line: EventLine, distance: number) => {
    if (!taken.has(line) && !graph.isIdle(line) && !isInFlightBetweenNodes(line, trace))
      distances.set(line, Math.min(distance, distances.get(line) ?? distance));
  };
  const take = (line: EventLine, distance: number) => {
    taken.add(line);
    distances.delete(line);
    room -= measureHeight(line);
    shapeCounts.set(graph.getShape(line), (shapeCounts.get(graph.getShape(line)) ?? 0) + 1);
    for (const [other, length] of graph.listDependencies(line)) offer(other, distance + length);
  };
  for (const [i, line] of leads.toReversed().entries()) offer(line, lengths.lead + i * lengths.earlierLead);
  for (const line of witnesses) take(line, 0);
  const last = lines.findLast((line) => witnesses.has(line));
  for (const witness of witnesses) {
    // The run ended with this handler, so what it sent is still in flight.
    const sent = graph.listChildren(witness).filter((line) => mayBeViolation(line, request));
    const best = findMostRelevant(sent.toReversed(), request.topics);
    if (best && !taken.has(best) && witness === last) take(best, lengths.related);
    // A message or a timer makes no sense without the event that produced it.
    const parent = graph.getParent(witness);
    const grandparent = parent?.row.kind === "timer" ? graph.getParent(parent) : undefined;
    // One tick of a periodic timer says nothing about the next.
    for (const line of [parent, grandparent?.what === parent?.what ? undefined : grandparent])
      if (line && !taken.has(line)) take(line, distances.get(line) ?? 0);
  }
  // A wrong message often comes from a timer, and only reveals how the node handled its last input.
  const input = last && graph.findLastChangingInput(last);
  if (input && !isUnrelated(input, last, request) && !taken.has(input)) take(input, lengths.related);
  for (const line of request.faultLines) if (!taken.has(line)) take(line, lengths.lead);
  for (const line of request.milestones)
    if (taken.size < maxLines && !taken.has(line)) take(line, lengths.lead);
  const causes = request.likelyCauses.filter((line) => !taken.has(line));
  for (const line of causes.slice(0, Math.max(minLikelyCauses, maxLines - taken.size)))
    take(line, lengths.lead);
  for (const line of request.changes) {
    const height = maxHeight - room + measureHeight(line);
    const fits = taken.size < maxLines && height <= maxChangesHeight * maxHeight;
    if (fits && !taken.has(line)) take(line, lengths.lead);
  }
  const involved = new Set([...witnesses].flatMap(({ row }) => [row.actor, row.peer]));
  const isBystander = (actor: string) =>
    trace.nodes.size > 1 && trace.nodes.has(actor) && !involved.has(actor);
  while (room > 0) {
    let closest: EventLine | undefined;
    let minCost = lengths.max;
    for (const [line, distance] of distances) {
      const cost =
        distance +
        lengths.repetition * (shapeCounts.get(graph.getShape(line)) ?? 0) +
        lengths.bystander * Number(isBystander(line.row.actor));
      if (cost < minCost) {
        closest = line;
        minCost = cost;
      }
    }
    if (!closest) break;
    take(closest, distances.get(closest) as number);
  }
  return lines.filter((line) => taken.has(line));
}

/** Reports whether a line is a message in flight that is more than routine traffic between the nodes. */
function mayBeViolation(line: EventLine, { trace, values }: SliceRequest): boolean {
  const { kind, payload } = line.row;
  return kind === "send" && (!isInFlightBetweenNodes(line, trace) || containsSubject(payload, values));
}

/** In a cluster, a node's last input may as well belong to another transaction than the witness does. */
function isUnrelated(
  input: EventLine,
  witness: EventLine,
  { trace, memory, topics, values }: SliceRequest,
): boolean {
  const isAboutValues = (line: EventLine) =>
    memory.listPlaces(line, values).length > 0 ||
    [...values].some((value) => topics.listMentions(value).includes(line));
  return trace.nodes.size > 1 && isAboutValues(witness) && !isAboutValues(input);
}

class DependencyGraph {
  readonly #idleLines = new Set<EventLine>();
  readonly #topics: LineTopics;
  readonly #parents = new Map<EventLine, EventLine>();
  readonly #children = new Map<EventLine, EventLine[]>();
  readonly #linesByActor = new Map<string, EventLine[]>();
  readonly #shapes = new Map<EventLine, string>();
  /** The rows of the events that changed a node's state. It is empty if the trace has no states. */
  readonly #changingRows: ReadonlySet<number>;

  constructor({ trace, lines, topics, repeats }: SliceRequest) {
    this.#topics = topics;
    this.#changingRows = new Set(trace.states.map(({ row }) => row));
    const byRow = new Map(lines.map((line) => [line.row.number, line]));
    for (const line of lines) {
      const { kind, cause, actor, interrupted } = line.row;
      const ofActor = this.#linesByActor.get(actor) ?? [];
      const isArrival = (kind === "message" || kind === "lost") && cause >= 0;
      const handler = byRow.get(isArrival ? trace.row(cause).cause : cause);
      const parent = kind === "crash" ? interrupted && ofActor.at(-1) : handler;
      if (parent) {
        this.#parents.set(line, parent);
        this.#children.set(parent, this.#children.get(parent) ?? []);
        this.#children.get(parent)?.push(line);
      }
      this.#shapes.set(line, getLineShape(line));
      if (kind !== "lost" && kind !== "send") this.#linesByActor.set(actor, ofActor).get(actor)?.push(line);
    }
    const getText = (line: EventLine) => line.who + line.what;
    const counts = new Map<string, number>();
    for (const line of lines) counts.set(getText(line), (counts.get(getText(line)) ?? 0) + 1);
    for (const line of trace.nodes.size > 1 ? lines.toReversed() : []) {
      const { kind, actor, peer = actor } = line.row;
      const isInternal =
        ["timer", "message", "send"].includes(kind) && trace.nodes.has(actor) && trace.nodes.has(peer);
      const isRoutine = kind === "send" || repeats.has(line) || (counts.get(getText(line)) ?? 0) > 2;
      const isQuiet =
        !this.hasChangedState(line) && this.listChildren(line).every((child) => this.isIdle(child));
      if (isInternal && isRoutine && isQuiet) this.#idleLines.add(line);
    }
  }

  /** Reports whether a line is like a heartbeat: it recurs between servers, and neither it nor its sequels change anything. */
  isIdle(line: EventLine): boolean {
    return this.#idleLines.has(line);
  }

  hasChangedState({ row, effects }: EventLine): boolean {
    return effects.length > 0 || this.#changingRows.has(row.number);
  }

  getParent(line: EventLine): EventLine | undefined {
    return this.#parents.get(line);
  }

  listChildren(line: EventLine): readonly EventLine[] {
    return this.#children.get(line) ?? [];
  }

  /** Returns the last message that changed the state of the node that handled or sent a line. */
  findLastChangingInput(line: EventLine): EventLine | undefined {
    const { actor, number } = (this.#parents.get(line) ?? line).row;
    return this.#linesByActor
      .get(actor)
      ?.findLast(
        ({ row }) => row.kind === "message" && row.number <= number && this.#changingRows.has(row.number),
      );
  }

  getShape(line: EventLine): string {
    return this.#shapes.get(line) ?? "";
  }

  /** Yields the lines that help to explain a line, each with the length of the dependency. */
  *listDependencies(line: EventLine): Generator<[EventLine, number]> {
    const parent = this.#parents.get(line);
    if (parent) yield [parent, lengths.directCause];
    for (const child of this.#children.get(line) ?? []) yield [child, this.#measure(line, child)];
    const { kind, actor, peer = actor, number } = line.row;
    // A test plays the sender of a message that has no parent, and may be answering what that peer received.
    const actors = kind === "lost" || kind === "send" ? [] : parent ? [actor] : new Set([actor, peer]);
    for (const name of actors) {
      const earlier = (this.#linesByActor.get(name) ?? []).filter(({ row }) => row.number < number);
      for (const [skipped, other] of earlier.reverse().entries()) {
        const isReadOnly = !this.hasChangedState(other);
        const penalty =
          Math.min(lengths.maxSkipped, skipped * lengths.skipped) + Number(isReadOnly) * lengths.readOnly;
        // Among equally distant lines, the later one wins.
        yield [other, this.#measure(line, other) + penalty + skipped * 1e-6];
      }
    }
  }

  #measure(from: EventLine, to: EventLine): number {
    const similarity = 0.6 * this.#topics.measureRelevance(to) + 0.4 * this.#topics.measureOverlap(from, to);
    return lengths.related + lengths.unrelated * (1 - similarity);
  }
}
