/* Finds the handler on which a failing run opens. A test often notices a failure several events after the one that caused it. */
import { canonical, type Failure, simulatorAnomalies } from "#lib/sim";
import { LineTopics } from "../line-topics.ts";
import { buildLines, type EventLine } from "../lines.ts";
import { hasHandler, type Trace, type TraceRow } from "../trace.ts";
import {
  type AnyOperation,
  findCitedLine,
  findOperationLines,
  getViolatingRow,
  listOperationTopics,
} from "../witnesses.ts";

/**
 * What is known about the event from which to start looking for a bug.
 *
 * - `"rejected"`: the test rejected this message.
 * - `"threw"`: this handler threw, or had to be stopped.
 * - `"violating"`: a check failed right after this handler, or as this message arrived. It may have been about something else.
 * - `"related"`: of the handlers and messages that the failure is about, this is the last.
 */
export type DecisiveReason = "rejected" | "threw" | "violating" | "related";

/** A handler of a node under test, or a message that one sent. */
export interface DecisiveRow {
  readonly row: number;
  readonly reason: DecisiveReason;
}

/**
 * Returns the row from which to start looking for the cause of a failure, unless no node ran a handler. It goes by what the
 * failure cites, and never reads its message.
 *
 * @param operations The operations that prove the failure.
 */
export function findDecisiveRow(
  trace: Trace,
  failure: Partial<Pick<Failure, "kind" | "anomaly" | "about">>,
  operations: readonly AnyOperation[],
): DecisiveRow | undefined {
  const run = new FailedRun(trace, failure, operations);
  return run.findThrow() ?? run.findRejection() ?? run.findOperation() ?? run.findRelated();
}

class FailedRun {
  readonly #trace: Trace;
  readonly #operations: readonly AnyOperation[];
  readonly #lines: readonly EventLine[];
  /** The keys, IDs and nodes that the failure is about. */
  readonly #names: readonly string[];
  readonly #topics: LineTopics;
  readonly #handlers: readonly TraceRow[];
  /** The cited messages, each as the row of its send. */
  readonly #cited: readonly { readonly send: TraceRow; readonly isMistake: boolean }[];
  readonly #isStall: boolean;
  /** Whether the failure is an exception, as opposed to a check. */
  readonly #isException: boolean;
  /** Whether the failure may be that something didn't happen. */
  readonly #isAboutOmission: boolean;

  constructor(
    trace: Trace,
    { kind, anomaly, about = [] }: Parameters<typeof findDecisiveRow>[1],
    operations: readonly AnyOperation[],
  ) {
    this.#trace = trace;
    this.#operations = operations;
    this.#isStall = kind === "eventually";
    this.#isAboutOmission = (anomaly?.rule.class ?? "progress") === "progress";
    const { exception, misuse } = simulatorAnomalies;
    this.#isException = [exception, misuse].some(({ rule }) => rule.id === anomaly?.rule.id);
    this.#lines = buildLines(trace);
    this.#names = [...new Set([...(anomaly?.subjects ?? []), ...about, ...listOperationTopics(operations)])];
    this.#topics = new LineTopics(this.#lines, this.#names);
    this.#handlers = [...trace.rows()].filter((row) => this.#isHandler(row));
    this.#cited = (anomaly?.citations ?? []).flatMap((citation) => {
      const line = findCitedLine(citation, this.#lines);
      return line ? [{ send: this.#getSend(line.row), isMistake: citation.mark !== undefined }] : [];
    });
  }

  findThrow(): DecisiveRow | undefined {
    // A node that throws as it starts has no state yet, and so isn't known to be one.
    const last = [...this.#trace.rows()].findLast(
      ({ kind, actor }) => kind === "start" || (hasHandler(kind) && this.#trace.nodes.has(actor)),
    );
    const isUnfinished = last && last.effectCount === undefined && this.#isException;
    return isUnfinished ? { row: last.number, reason: "threw" } : undefined;
  }

  /** Finds the message or the handler that a check objected to. */
  findRejection(): DecisiveRow | undefined {
    const mistake = this.#cited.findLast(({ send, isMistake }) => isMistake && this.#isOutput(send));
    if (mistake) return { row: mistake.send.number, reason: "rejected" };
    const violating = this.#isStall ? undefined : getViolatingRow(this.#trace);
    if (!violating) return undefined;
    if (this.#isHandler(violating)) return { row: violating.number, reason: "violating" };
    const send = this.#getSend(violating);
    const reason = violating.number === this.#trace.rejectedRow ? "rejected" : "violating";
    return this.#isOutput(send) ? { row: send.number, reason } : undefined;
  }

  /** Finds the last reply among the operations that prove the failure or, if one got none, the last work on its request. */
  findOperation(): DecisiveRow | undefined {
    const sends = this.#operations
      .flatMap((operation) => findOperationLines(operation, this.#trace, this.#lines, this.#topics))
      .map(({ row }) => this.#getSend(row));
    const [last] = sends.sort((a, b) => b.number - a.number);
    return last && this.#follow(last);
  }

  /**
   * Finds the last handler or message that is cited, or else that has to do with the failure's subjects. A test stops at its
   * first failure, so only what is plainly about something else is passed over.
   */
  findRelated(): DecisiveRow | undefined {
    const [cited] = this.#cited.map(({ send }) => send).sort((a, b) => b.number - a.number);
    const followed = cited && this.#follow(cited);
    if (followed) return followed;
    const actors = new Set(this.#lines.flatMap(({ row }) => [row.actor, row.peer]));
    const mentions = this.#names.flatMap((name) => (actors.has(name) ? [] : this.#topics.listMentions(name)));
    const related = new Set(
      mentions.map(({ row }) => (this.#isHandler(row) ? row.number : this.#getSend(row).cause)),
    );
    // A timer carries on the work of the handler that set it.
    for (const { kind, number, cause } of this.#handlers)
      if (kind === "timer" && related.has(cause)) related.add(number);
    const nodes = this.#names.filter((name) => this.#trace.nodes.has(name));
    // A test can object only to what it sees, which is messages and the disk.
    const effects = [...this.#trace.rows()].filter(({ kind }) => kind === "send" || kind === "write");
    const acting = new Set(effects.map(({ cause }) => cause));
    const candidates = [
      ({ number }: TraceRow) => related.has(number),
      ({ actor }: TraceRow) => nodes.length === 0 || nodes.includes(actor),
      ({ number }: TraceRow) => this.#isAboutOmission || acting.has(number),
    ].reduce((rows, isWanted) => (rows.some(isWanted) ? rows.filter(isWanted) : rows), this.#handlers);
    const handler = candidates.at(-1);
    if (!handler) return undefined;
    const send = mentions
      .map(({ row }) => this.#getSend(row))
      .find((row) => row.kind === "send" && row.cause === handler.number);
    return { row: (send ?? handler).number, reason: "related" };
  }

  /** Returns a message that a node sent. For one that it received, returns the last handler that it led to, without any timer. */
  #follow(send: TraceRow): DecisiveRow | undefined {
    if (this.#isOutput(send)) return { row: send.number, reason: "related" };
    const isRequest = (row: TraceRow) =>
      row.actor === send.actor && canonical(row.payload) === canonical(send.payload);
    const reached = new Set<number>();
    for (const handler of this.#handlers) {
      const origin =
        handler.kind === "message" && handler.number > send.number ? this.#getSend(handler) : undefined;
      if (origin && (reached.has(origin.cause) || isRequest(origin))) reached.add(handler.number);
    }
    const row = [...reached].at(-1);
    return row === undefined ? undefined : { row, reason: "related" };
  }

  /** A test that connects several harnesses records a delivery for each send, whether or not it ever hands the message over. */
  #isHandler({ actor, effectCount }: TraceRow): boolean {
    return effectCount !== undefined && this.#trace.nodes.has(actor);
  }

  #isOutput({ kind, cause }: TraceRow): boolean {
    return kind === "send" && cause >= 0 && this.#isHandler(this.#trace.row(cause));
  }

  /** Returns the send of a delivery or a loss, and any other row as it is. */
  #getSend(row: TraceRow): TraceRow {
    return (row.kind === "message" || row.kind === "lost") && row.cause >= 0
      ? this.#trace.row(row.cause)
      : row;
  }
}
