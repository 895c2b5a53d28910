import { assertThat, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { canonical } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type {
  LogMessage,
  LogWriterConfig,
  ObjectReply,
  ObjectRequest,
  Segment,
} from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import { formatKey } from "../scenarios/object-store.ts";

type Message<Type> = Extract<LogMessage, { type: Type }>;

/**
 * The contract of one writer process, from its Open to its crash.
 *
 * Results are judged by what the store really holds, and not by the replies that the writer has seen. A put is judged
 * when it is sent, because the network could deliver it at any later time.
 */
export class LogContract {
  readonly epoch: number;
  readonly #config: LogWriterConfig;
  readonly #node: NodeDriver<LogMessage>;
  readonly #readLog: () => readonly Segment[];
  readonly #appends: (Message<"Append"> & { readonly atMs: number })[] = [];
  /** The positions in `#appends` of the unanswered Appends, by seq. */
  readonly #unanswered = new Map<number, number>();
  /** The number of Appends that have been in a put, and the highest segment that a put with records was for. */
  #putCount = 0;
  #lastBatchIndex = -1;
  #lastPartialMs = Number.NEGATIVE_INFINITY;
  #isOpen = false;
  /** When the writer first sent Fenced. */
  #fencedMs = Number.POSITIVE_INFINITY;
  /** Everything that the writer has asked the store for. */
  readonly #subjects = new Set<string>();
  #latest: { readonly request: ObjectRequest; isAnswered: boolean } | undefined;
  /** The times at which requests were sent, by what they ask for. Any reply clears it. */
  readonly #sentMs = new Map<string, number>();
  #lastReplyMs = Number.NEGATIVE_INFINITY;
  readonly #unansweredIds = new Set<string>();
  /** Increases with every request, and with the first reply to one. */
  #progress = 0;

  constructor(
    epoch: number,
    config: LogWriterConfig,
    node: NodeDriver<LogMessage>,
    readLog: () => readonly Segment[],
  ) {
    this.epoch = epoch;
    this.#config = config;
    this.#node = node;
    this.#readLog = readLog;
  }

  get #isReplaced(): boolean {
    return (this.#readLog().at(-1)?.epoch ?? 0) > this.epoch;
  }

  get #isFenced(): boolean {
    return Number.isFinite(this.#fencedMs);
  }

  get #answeredCount(): number {
    return this.#appends.length - this.#unanswered.size;
  }

  /** Describes something that the writer still owes its application. */
  get unfinished(): string | undefined {
    if (!this.#isOpen && !this.#isReplaced) return "Opened";
    const [seq] = this.#unanswered.keys();
    return seq === undefined ? undefined : `an answer to Append ${seq}`;
  }

  /** Whether the writer can't go on without a reply from the store. */
  get #needsReply(): boolean {
    return this.#isOpen ? this.#answeredCount < this.#putCount : this.unfinished !== undefined;
  }

  onAppend(append: Message<"Append">): void {
    this.#unanswered.set(append.seq, this.#appends.length);
    this.#appends.push({ ...append, atMs: this.#node.nowMs });
    this.#expectNextStep();
  }

  onReply(message: ObjectReply): void {
    this.#sentMs.clear();
    this.#lastReplyMs = this.#node.nowMs;
    if (this.#unansweredIds.delete(message.id)) this.#expectRetry();
    const latest = this.#latest;
    if (latest?.request.id !== message.id || latest.isAnswered) return;
    latest.isAnswered = true;
    if (message.type !== "PutOk" || latest.request.type !== "PutObject" || latest.request.key !== message.key)
      return;
    // A writer may fence the log before reading it, and the reply might be for an earlier process that chose the same ID.
    const index = Number(message.key.slice(4));
    if (!this.#isOpen || this.#readLog()[index]?.epoch !== this.epoch) return;
    const count = this.#countOwnRecords(index + 1);
    this.#node.expectWithin(
      0,
      () => this.#latest !== latest || this.#answeredCount >= count,
      anomalies.lateResult.of(message.key),
      () => `w1 got PutOk for ${message.key}. Expected ${this.unfinished} at once, got nothing`,
    );
  }

  onRequest(request: ObjectRequest): void {
    if (request.type === "PutObject") this.#checkPut(request);
    if (this.#node.gradesMinorRules) this.#checkNeed(request);
    this.#latest = { request, isAnswered: false };
    this.#unansweredIds.add(request.id);
    this.#expectRetry();
  }

  #checkNeed(request: ObjectRequest): void {
    const { nowMs } = this.#node;
    const subject = `${request.type} for ${request.type === "ListObjects" ? `the keys after ${request.after}` : request.key}`;
    assertThat(
      nowMs <= this.#fencedMs + maxBatchMs || this.#subjects.has(subject),
      anomalies.needlessRequests.of(request.id),
      `w1 knows that it is fenced, but sent a ${subject}. Expected no new requests`,
    );
    this.#subjects.add(subject);
    const elapsedMs = nowMs - (this.#sentMs.get(subject) ?? Number.NEGATIVE_INFINITY);
    assertThat(
      elapsedMs + maxBatchMs >= this.#config.retryMs,
      anomalies.earlyRetry.of(request.id),
      `w1 repeated its ${subject} after ${elapsedMs} ms without a reply. Expected it to wait ${this.#config.retryMs} ms`,
    );
    // A request that follows a reply this closely may have been decided on before that reply.
    if (nowMs > this.#lastReplyMs + maxBatchMs) this.#sentMs.set(subject, nowMs);
  }

  /** Requires another request, or a new reply, within `retryMs`. */
  #expectRetry(): void {
    const progress = ++this.#progress;
    this.#node.expectWithin(
      this.#config.retryMs,
      () => this.#progress > progress || !this.#needsReply,
      anomalies.stalledWriter.of("w1"),
      () =>
        `w1 owes its application ${this.unfinished}, but has sent no request for ${this.#config.retryMs} ms. Expected a retry`,
    );
  }

  #countOwnRecords(endIndex: number): number {
    const own = this.#readLog().filter(({ epoch }, i) => i < endIndex && epoch === this.epoch);
    return own.reduce((sum, { records }) => sum + records.length, 0);
  }

  #checkPut({ key, body, ifAbsent }: Message<"PutObject">): void {
    const log = this.#readLog();
    const index = Number(String(key).slice(4));
    assertThat(
      Number.isInteger(index) && index >= 0 && key === formatKey(index) && Array.isArray(body?.records),
      anomalies.malformedMessage.of(key),
      `w1 put ${formatValue(body)} at ${formatValue(key)}. Expected a segment, at a key from toSegmentKey`,
    );
    assertThat(
      ifAbsent,
      anomalies.unconditionalPut.of(key),
      `w1's put of ${key} would overwrite whatever another writer has put there by the time it arrives. Expected ifAbsent to be true`,
    );
    assertThat(
      index <= log.length,
      anomalies.gap.of(key),
      `w1 sent a put of ${key}, but ${formatKey(log.length)} doesn't exist yet`,
    );
    assertThat(
      body.epoch === this.epoch,
      anomalies.wrongEpoch.of(key),
      `the epoch of w1's segment: expected ${this.epoch}, got ${body.epoch}`,
    );
    assertThat(
      index < log.length || !this.#isReplaced,
      anomalies.zombieWriter.of(key),
      `w1 has epoch ${this.epoch}, but sent a put of ${key}, which follows a segment of epoch ${log.at(-1)?.epoch}. Expected it to stop`,
    );
    const start = this.#countOwnRecords(index);
    const end = start + body.records.length;
    const expected = this.#appends.slice(start, end).map(({ record }) => record);
    assertThat(
      canonical(expected) === canonical(body.records),
      anomalies.wrongRecords.of(key),
      `in ${key}, w1's earlier segments hold the first ${start} of its Appends, ` +
        `so expected ${formatComparison(body.records, expected)}`,
    );
    this.#putCount = Math.max(this.#putCount, end);
    if (!this.#node.gradesMinorRules) return;
    const { maxRecords } = this.#config;
    assertThat(
      end - start <= maxRecords,
      anomalies.oversizedSegment.of(key),
      `expected at most ${maxRecords} records in ${key}, got ${end - start}`,
    );
    if (index > this.#lastBatchIndex && log[index - 1]?.epoch === this.epoch)
      this.#checkBatch(index, end - start);
  }

  #checkBatch(index: number, size: number): void {
    const { maxRecords, batchMs } = this.#config;
    this.#lastBatchIndex = index;
    assertThat(
      size > 0,
      anomalies.emptySegment.of(formatKey(index)),
      `w1 is already in the log, but put no records in ${formatKey(index)}`,
    );
    if (size === maxRecords) return;
    const elapsedMs = this.#node.nowMs - this.#lastPartialMs;
    assertThat(
      elapsedMs + maxBatchMs >= batchMs,
      anomalies.tooManyPuts.of(formatKey(index)),
      `w1 put two segments that weren't full ${elapsedMs} ms apart. Expected at least ${batchMs} ms`,
    );
    this.#lastPartialMs = this.#node.nowMs;
  }

  onOpened({ records }: Message<"Opened">): void {
    const log = this.#readLog();
    const first = log.findIndex(({ epoch }) => epoch === this.epoch);
    assertThat(!this.#isOpen, anomalies.duplicateResponse.of("w1"), "w1 sent Opened twice. Expected it once");
    assertThat(
      first >= 0,
      anomalies.missingFence.of("w1"),
      `w1 sent Opened, but the log has no segment of its epoch, ${this.epoch}, so it has fenced nobody`,
    );
    const expected = log.slice(0, first).flatMap((segment) => segment.records);
    assertThat(
      canonical(expected) === canonical(records),
      anomalies.wrongRecovery.of(formatKey(first)),
      `expected Opened to list the records before ${formatKey(first)}, ${formatComparison(records, expected)}`,
    );
    this.#isOpen = true;
    this.#expectNextStep();
  }

  onAnswer(answer: Message<"Appended" | "Fenced">): void {
    const position = this.#unanswered.get(answer.seq);
    assertThat(
      position !== undefined,
      anomalies.duplicateResponse.of(answer.seq),
      `w1 sent ${answer.type} for seq ${answer.seq}, but no such Append is waiting. Expected one answer per Append`,
    );
    this.#unanswered.delete(answer.seq);
    const summary = `w1 sent ${answer.type} for Append ${answer.seq} (${formatValue(this.#appends[position]?.record)})`;
    const log = this.#readLog();
    const isInLog = position < this.#countOwnRecords(log.length);
    if (answer.type === "Fenced") {
      assertThat(
        !isInLog,
        anomalies.falseFailure.of("w1"),
        `${summary}, but its put succeeded. Expected Appended`,
      );
      assertThat(
        this.#isReplaced,
        // A put that is still in flight could yet add the record.
        (position < this.#putCount ? anomalies.falseFailure : anomalies.needlessRefusal).of("w1"),
        `${summary}, but no segment has an epoch above its own, ${this.epoch}`,
      );
      this.#fencedMs = Math.min(this.#fencedMs, this.#node.nowMs);
    } else {
      assertThat(isInLog, anomalies.unwrittenRecord.of("w1"), `${summary}, which is not in the log`);
      assertThat(
        this.#isOpen,
        anomalies.strayMessage.of("w1"),
        `${summary} before Opened. Expected Opened first`,
      );
      const offset = log.reduce(
        (sum, { epoch, records }) => sum + (epoch < this.epoch ? records.length : 0),
        position,
      );
      assertThat(
        answer.offset === offset,
        anomalies.wrongOffset.of("w1"),
        `${summary}. Expected offset ${offset}, got ${answer.offset}`,
      );
    }
    this.#expectNextStep();
  }

  /** Sets the deadline for the waiting Appends, if nothing is holding them up. */
  #expectNextStep(): void {
    const { maxRecords, batchMs } = this.#config;
    const count = this.#appends.length;
    const putCount = this.#putCount;
    const answeredCount = this.#answeredCount;
    if (this.#isFenced) {
      this.#node.expectWithin(
        0,
        () => this.#answeredCount >= count,
        anomalies.unansweredAppend.of("w1"),
        () => `w1 knows that it is fenced. Expected ${this.unfinished} at once, got none`,
      );
    }
    const oldest = this.#appends[putCount];
    if (
      !this.#node.gradesMinorRules ||
      this.#isFenced ||
      !this.#isOpen ||
      answeredCount < putCount ||
      !oldest
    )
      return;
    const isFull = count - putCount >= maxRecords;
    this.#node.expectWithin(
      isFull ? 0 : Math.max(0, oldest.atMs + batchMs - this.#node.nowMs),
      () => this.#putCount > putCount || this.#isFenced,
      anomalies.latePut.of("w1"),
      () => {
        const reason = isFull
          ? `enough records for a full segment (${maxRecords}) are waiting`
          : `Append ${oldest.seq} has waited more than batchMs (${batchMs} ms)`;
        return `${reason}, and no put is unsettled. Expected a put, got none`;
      },
    );
  }
}
