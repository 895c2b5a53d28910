import type { FailoverTrial } from "#cluster/compare/failover-trial.ts";
import type { ScenarioResult } from "#labs/result.ts";
import type { Verdict } from "#lib/check";
import { pluralize } from "#lib/text";

const formatSeconds = (ms: number) => `${(ms / 1_000).toFixed(2)} s`;

/** The three phases of a failover trial, each with the messages that report its measurements. */
const scenarios: readonly {
  readonly title: string;
  readonly describeOwn: (trial: FailoverTrial) => string;
  readonly describeOther: (trial: FailoverTrial) => string;
}[] = [
  {
    title: "five clients get linearizable results when there are no faults",
    describeOwn: ({ perSecond }) => `Your store served ${perSecond.toFixed(0)} requests per second`,
    describeOther: ({ title, perSecond }) => `${title} served ${perSecond.toFixed(0)}`,
  },
  {
    title: "the store stays available when the leader is killed",
    describeOwn: ({ killed, electionTimeMs, failoverMs }) =>
      `${killed} was killed. A new leader was elected after ${formatSeconds(electionTimeMs)}, ` +
      `and writes resumed after ${formatSeconds(failoverMs)}`,
    describeOther: ({ title, electionTimeMs, failoverMs }) =>
      `${title} took ${formatSeconds(electionTimeMs)} and ${formatSeconds(failoverMs)}`,
  },
  {
    title: "no acknowledged write is lost when all nodes are killed at once",
    describeOwn: ({ fullRestartMs, completedCount }) =>
      `Writes resumed after ${formatSeconds(fullRestartMs)}. Your store completed ${pluralize(completedCount, "request")} in total`,
    describeOther: ({ title, fullRestartMs, completedCount }) =>
      `${title} recovered after ${formatSeconds(fullRestartMs)} and completed ${pluralize(completedCount, "request")}`,
  },
];

/** The titles of the scenarios that `describeTrials` reports on. */
export const trialScenarios = scenarios.map(({ title }) => ({ title }));

/** Reports the learner's trial as three scenario results, adding the other store's measurements if there are any. */
export function describeTrials(own: FailoverTrial, other: FailoverTrial | undefined): ScenarioResult[] {
  return scenarios.map((scenario, i) => {
    const verdict = own.verdicts[i] as Verdict;
    const summary = [scenario.describeOwn(own), ...(other ? [scenario.describeOther(other)] : [])]
      .map((message) => `${message}.`)
      .join(" ");
    const passed = verdict.ok === true;
    const problem =
      verdict.ok === false
        ? `The history is not linearizable. ${verdict.witness.text}`
        : "The history has too many operations to check for linearizability.";
    const message = passed ? summary : problem;
    return {
      title: scenario.title,
      status: passed ? "passed" : "failed",
      message,
      timedOut: false,
      events: [],
    };
  });
}
