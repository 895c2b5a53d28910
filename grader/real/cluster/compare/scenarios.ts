import type { Verdict } from "#lib/check";
import { pluralize } from "#lib/trace";
import type { ScenarioResult } from "../../lab/result.ts";
import type { FailoverTrial } from "./failover-trial.ts";
import { formatSeconds } from "./table.ts";

/** What should be so when a store's nodes are killed, and what is told of it. */
const scenarios: readonly {
  readonly title: string;
  readonly describeOwn: (trial: FailoverTrial) => string;
  readonly describeOther: (trial: FailoverTrial) => string;
}[] = [
  {
    title: "while nothing is wrong, five clients get right answers",
    describeOwn: ({ perSecond }) => `Your store answered ${perSecond.toFixed(0)} requests a second`,
    describeOther: ({ title, perSecond }) => `${title} answered ${perSecond.toFixed(0)}`,
  },
  {
    title: "if the leader is killed, the clients go on",
    describeOwn: ({ killed, electionTimeMs: leaderMs, failoverMs: writeMs }) =>
      `${killed} was killed. Another node led after ${formatSeconds(leaderMs)}, and a client could write after ${formatSeconds(writeMs)}`,
    describeOther: ({ title, electionTimeMs: leaderMs, failoverMs: writeMs }) =>
      `${title} took ${formatSeconds(leaderMs)} and ${formatSeconds(writeMs)}`,
  },
  {
    title: "if all nodes are killed at once, no acknowledged write is lost",
    describeOwn: ({ fullRestartMs: allBackMs, completedCount }) =>
      `A client could write again ${formatSeconds(allBackMs)} later. Your store gave ${pluralize(completedCount, "answer")} in all`,
    describeOther: ({ title, fullRestartMs: allBackMs, completedCount }) =>
      `${title} was back after ${formatSeconds(allBackMs)}, and gave ${pluralize(completedCount, "answer")}`,
  },
];

export const trialScenarios = scenarios.map(({ title }) => ({ title }));

/** The learner's trial in three scenes, and beside it that of another store, if there is one. */
export function describeTrials(own: FailoverTrial, other: FailoverTrial | undefined): ScenarioResult[] {
  return scenarios.map((scenario, i) => {
    const verdict = own.verdicts[i] as Verdict;
    const summary = [scenario.describeOwn(own), ...(other ? [scenario.describeOther(other)] : [])]
      .map((message) => `${message}.`)
      .join(" ");
    const passed = verdict.ok === true;
    const reason = verdict.ok === false ? verdict.witness.text : "There were too many answers to judge";
    const message = passed ? summary : `No linearizable store gives these answers: ${reason}.`;
    return {
      title: scenario.title,
      status: passed ? "passed" : "failed",
      message,
      timedOut: false,
      events: [],
    };
  });
}
