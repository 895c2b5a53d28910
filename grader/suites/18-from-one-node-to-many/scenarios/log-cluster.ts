import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, Invariant, NodeId, SimEvent, Violation } from "#lib/sim";
import type { Exercise, LogMessage, LogWriterConfig } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import { ObjectStore } from "./object-store.ts";

/** When an application opens the log, and when it appends each record. All records of a run must differ. */
export interface ProducerPlan {
  readonly openMs: number;
  readonly appends: readonly (readonly [atMs: number, record: string])[];
}

/** An Append, and what became of it. */
export interface AppendOutcome {
  readonly writer: NodeId;
  readonly record: string;
  readonly sentMs: number;
  result?: Extract<LogMessage, { type: "Appended" | "Fenced" }>;
  answeredMs?: number;
}

/** The combined observations of all the applications in a run. */
export class LogHistory {
  readonly appends: AppendOutcome[] = [];
  readonly openings: {
    readonly writer: NodeId;
    readonly epoch: number;
    readonly records: readonly string[];
  }[] = [];
  lastEpoch = 0;
}

/** An application that opens the log with a new epoch whenever its writer starts, and appends on a schedule. */
class Producer implements Application<LogMessage, string> {
  readonly #plan: ProducerPlan;
  readonly #history: LogHistory;
  readonly #shouldIssue: (index: number) => boolean;
  readonly #unanswered = new Map<number, AppendOutcome>();
  #epoch: number | undefined;
  #next = 0;
  isUp = true;

  constructor(plan: ProducerPlan, history: LogHistory, shouldIssue: (index: number) => boolean) {
    this.#plan = plan;
    this.#history = history;
    this.#shouldIssue = shouldIssue;
  }

  /** Describes what is left to do, or is undefined if nothing is. */
  get unfinished(): Violation | undefined {
    const [first] = this.#unanswered.values();
    if (first)
      return {
        text: `${first.writer} never answered the Append of "${first.record}", sent at ${first.sentMs} ms.`,
        about: [first.writer, first.record],
      };
    return this.#next < this.#plan.appends.length ? "an application still has records to append." : undefined;
  }

  onStart(ctx: Context<LogMessage, string>): void {
    ctx.setTimer("next", this.#plan.openMs);
  }

  onCrash(): void {
    this.#unanswered.clear();
    this.#epoch = undefined;
  }

  onTimer(ctx: Context<LogMessage, string>): void {
    if (!this.isUp) return ctx.setTimer("next", 50);
    if (this.#epoch === undefined) {
      this.#epoch = ++this.#history.lastEpoch;
      ctx.send(ctx.self, { type: "Open", epoch: this.#epoch });
    } else {
      this.#append(ctx, this.#next++);
    }
    const next = this.#plan.appends[this.#next];
    if (next) ctx.setTimer("next", Math.max(0, next[0] - ctx.now));
  }

  #append(ctx: Context<LogMessage, string>, seq: number): void {
    const record = this.#plan.appends[seq]?.[1];
    if (record === undefined || !this.#shouldIssue(seq)) return;
    const outcome = { writer: ctx.self, record, sentMs: ctx.now };
    this.#unanswered.set(seq, outcome);
    this.#history.appends.push(outcome);
    ctx.send(ctx.self, { type: "Append", seq, record });
  }

  onMessage(ctx: Context<LogMessage, string>, _from: NodeId, message: LogMessage): void {
    if (message.type === "Opened")
      this.#history.openings.push({ writer: ctx.self, epoch: this.#epoch ?? 0, records: message.records });
    if (message.type !== "Appended" && message.type !== "Fenced") return;
    const outcome = this.#unanswered.get(message.seq);
    if (outcome) Object.assign(outcome, { result: message, answeredMs: ctx.now });
    this.#unanswered.delete(message.seq);
  }
}

const listRecords = (store: ObjectStore) => store.segments.flatMap(({ records }) => records);

function findLostRecord(store: ObjectStore, { appends }: LogHistory): Violation | undefined {
  const log = listRecords(store);
  for (const { writer, record, result } of appends) {
    if (result?.type !== "Appended" || log[result.offset] === record) continue;
    const actual = JSON.stringify(log[result.offset]) ?? "nothing";
    return {
      anomaly: anomalies.lostRecord.citing({ record }, { ...result, sender: writer }).of(writer, record),
      text: `${writer} acknowledged "${record}" at offset ${result.offset}, but the log has ${actual} there.`,
    };
  }
  return undefined;
}

function findExtraRecord(store: ObjectStore, { appends }: LogHistory): Violation | undefined {
  const log = listRecords(store);
  const repeated = log.find((record, i) => log.indexOf(record) < i);
  if (repeated !== undefined)
    return {
      anomaly: anomalies.duplicateRecord.of(repeated),
      text: `"${repeated}" was appended once, but the log has it twice.`,
    };
  const refused = appends.find(({ record, result }) => result?.type === "Fenced" && log.includes(record));
  return (
    refused && {
      anomaly: anomalies.falseFailure
        .citing({ ...refused.result, sender: refused.writer })
        .of(refused.writer, refused.record),
      text: `${refused.writer} answered Fenced for "${refused.record}", which is in the log.`,
    }
  );
}

function findMissedRecord(store: ObjectStore, { openings }: LogHistory): Violation | undefined {
  const { segments } = store;
  for (const { writer, epoch, records } of openings) {
    const older = JSON.stringify(
      segments.flatMap((segment) => (segment.epoch < epoch ? segment.records : [])),
    );
    if (older !== JSON.stringify(records))
      return {
        anomaly: anomalies.wrongRecovery.of(writer),
        text: `${writer} opened the log in epoch ${epoch} with ${JSON.stringify(records)}, but earlier epochs wrote ${older}.`,
      };
  }
  return undefined;
}

/** Reading the whole log after every event would be slow, so only an unconditional put is checked on the spot. */
function createInvariants(store: ObjectStore, history: LogHistory): Invariant[] {
  const mayOverwrite = ({ node, message }: SimEvent) => {
    const request = message as LogMessage | undefined;
    return node === "s3" && request?.type === "PutObject" && !request.ifAbsent;
  };
  return [
    {
      anomaly: anomalies.lostRecord,
      onEvent: (event) => (mayOverwrite(event) ? findLostRecord(store, history) : undefined),
      onEnd: () => findLostRecord(store, history),
    },
    { anomaly: anomalies.duplicateRecord, onEnd: () => findExtraRecord(store, history) },
    { anomaly: anomalies.wrongRecovery, onEnd: () => findMissedRecord(store, history) },
  ];
}

/** Builds a cluster of an object store named s3, and writers with their applications. */
export function buildLogCluster(
  setting: ScenarioContext,
  config: Omit<LogWriterConfig, "store">,
  plans: { readonly [writer: NodeId]: ProducerPlan },
  history = new LogHistory(),
): Cluster<Exercise> {
  const store = new ObjectStore();
  const producers = new Map(
    Object.entries(plans).map(([id, plan]) => [
      id,
      new Producer(plan, history, (i) => setting.shouldIssue(id, i)),
    ]),
  );
  const createWriter = (work: Exercise) => new work.LogWriter({ ...config, store: "s3" }) as never;
  return {
    nodes: Object.fromEntries(Object.keys(plans).map((id) => [id, createWriter])),
    applications: { ...Object.fromEntries(producers), s3: store } as never,
    script(_, { node, kind, inApp }) {
      if (!inApp && (kind === "crash" || kind === "restart")) producers.get(node)!.isUp = kind === "restart";
    },
    invariants: createInvariants(store, history),
    eventually: [
      {
        anomaly: anomalies.stalledWriter,
        check: () => [...producers.values()].find(({ unfinished }) => unfinished)?.unfinished ?? true,
      },
    ],
    completed: () => history.appends.filter(({ result }) => result?.type === "Appended").length,
  };
}
