import { commonAnomalies } from "#engine/course/rules.ts";
import type { Anomaly, MessageCitation } from "#lib/sim";
import { formatNumber, pluralize } from "#lib/text";
import { formatMessage } from "#lib/trace";
import type { AttemptedOperation, LifeClients } from "./clients.ts";
import { streakLength, type VainWait } from "./phases.ts";

/** The verdict on a system that has stopped serving. */
interface StopExplanation {
  readonly anomaly: Anomaly;
  readonly text: string;
  /** The time of the last event that the anomaly cites. */
  readonly shownUntilMs: number;
}

/** Gives an account of the kind of operation that has been failing for longest. */
export function explainStop<Message>(
  { life, sim, attempts }: LifeClients<Message>,
  wait: VainWait<Message>,
): StopExplanation {
  if (wait.loss) return explainLoss(wait.loss, describeWait(wait, sim.now), life.timeoutMs);
  const isServed = ({ outcome }: AttemptedOperation<Message>) => outcome === "served";
  const { noun, success, failures } = Object.keys(life.operations)
    .map((noun) => {
      const own = attempts.filter((attempt) => attempt.noun === noun);
      const index = own.findLastIndex(isServed);
      return { noun, success: own[index], failures: own.slice(index + 1) };
    })
    .reduce((worst, each) => (each.failures.length > worst.failures.length ? each : worst));
  const isForGood =
    failures.length >= streakLength / 2 && (success?.startMs ?? 0) < (wait.startMs + sim.now) / 2;
  const shown = isForGood
    ? failures
    : attempts.filter((each) => each.startMs >= wait.startMs && !isServed(each));
  const [first] = shown;
  // Any design may fail during an outage, and just after it.
  const example = (wait.outage && shown.find(({ startMs }) => startMs > wait.startMs)) ?? first;
  const stop = success
    ? `the last ${noun} that succeeded began at ${formatMs(success.startMs)}, and all ${formatNumber(failures.length)} after it failed.`
    : `no ${noun} ever succeeded.`;
  const sentences = [
    isForGood
      ? stop
      : `expected ${streakLength} operations in a row to succeed, but some kept failing or took too long.`,
    describeWait(wait, sim.now),
    ...(example ? [describeEnding(example)] : []),
  ];
  const citations = [
    ...cite(isForGood && success?.reply, { mark: "the last success", isLast: true }),
    ...cite(first?.reply ?? first?.request, { mark: "the first failure" }),
    ...cite(example !== first && (example?.reply ?? example?.request), {
      mark: "still failing",
      isLast: true,
    }),
  ];
  const cited = [isForGood ? success : undefined, first, example];
  return {
    anomaly: commonAnomalies.stoppedServing.citing(...citations).of(),
    text: sentences.join(" "),
    shownUntilMs: Math.max(
      ...cited.map((each) => (each ? each.lastMs + (each.reply ? 0 : life.timeoutMs) : 0)),
    ),
  };
}

/** Gives an account of a system that serves, but no longer retries. */
function explainLoss<Message>(
  { type, attempts }: NonNullable<VainWait<Message>["loss"]>,
  history: string,
  timeoutMs: number,
): StopExplanation {
  const first = attempts[0] as AttemptedOperation<Message>;
  const citations = [
    ...cite(first.request, { isLast: true }),
    ...cite(first.reply, { mark: "never retried", isLast: true }),
  ];
  return {
    anomaly: commonAnomalies.stoppedRetrying.citing(...citations).of(),
    text:
      `a ${first.noun} fails if its first ${type} is lost, although a newly started node makes up for that. ${history} ` +
      `Ordinary operations succeeded meanwhile, but none of the ${attempts.length} that lost a message did. ${describeEnding(first)}`,
    shownUntilMs: first.lastMs + (first.reply ? 0 : timeoutMs),
  };
}

function describeWait<Message>({ startMs, outage, loss }: VainWait<Message>, nowMs: number): string {
  const trying = `kept trying for ${pluralize(Math.floor((nowMs - startMs) / 1000), "second")}`;
  if (!outage) return loss ? `The test ${trying}.` : `There were no faults, and the test ${trying}.`;
  const { description, endMs } = outage;
  const from = `From ${formatMs(outage.startMs)}`;
  if (endMs === undefined) return `${from} on, ${description}, which leaves a quorum. The test ${trying}.`;
  return `${from} to ${formatMs(endMs)}, ${description}. The test then ${trying}${loss ? "" : ", without faults"}.`;
}

function describeEnding<Message>({ noun, startMs, reply }: AttemptedOperation<Message>): string {
  return `The ${noun} at ${formatMs(startMs)} ${reply ? `ended with ${formatMessage(reply)}` : "never finished"}`;
}

function cite(message: unknown, details: MessageCitation): MessageCitation[] {
  return message ? [{ ...message, ...details }] : [];
}

function formatMs(ms: number): string {
  return `${formatNumber(ms)} ms`;
}
