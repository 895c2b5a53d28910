import type { Verdict } from "#lib/check";
import { pluralize } from "#lib/trace";
import type { SceneResult } from "../../suite/result.ts";
import type { Trial } from "./failover-trial.ts";
import { seconds } from "./table.ts";

/** What should be so when a store's nodes are killed, and what is told of it. */
const scenes: readonly {
  readonly title: string;
  readonly own: (trial: Trial) => string;
  readonly other: (trial: Trial) => string;
}[] = [
  {
    title: "while nothing is wrong, five clients get right answers",
    own: ({ perSecond }) => `Your store answered ${perSecond.toFixed(0)} requests a second`,
    other: ({ title, perSecond }) => `${title} answered ${perSecond.toFixed(0)}`,
  },
  {
    title: "if the leader is killed, the clients go on",
    own: ({ killed, leaderMs, writeMs }) =>
      `${killed} was killed. Another node led after ${seconds(leaderMs)}, and a client could write after ${seconds(writeMs)}`,
    other: ({ title, leaderMs, writeMs }) => `${title} took ${seconds(leaderMs)} and ${seconds(writeMs)}`,
  },
  {
    title: "if all nodes are killed at once, no acknowledged write is lost",
    own: ({ allBackMs, answeredCount }) =>
      `A client could write again ${seconds(allBackMs)} later. Your store gave ${pluralize(answeredCount, "answer")} in all`,
    other: ({ title, allBackMs, answeredCount }) =>
      `${title} was back after ${seconds(allBackMs)}, and gave ${pluralize(answeredCount, "answer")}`,
  },
];

export const sceneTitles = scenes.map(({ title }) => ({ title }));

/** The learner's trial in three scenes, and beside it that of another store, if there is one. */
export function scenesOf(own: Trial, other: Trial | undefined): SceneResult[] {
  return scenes.map((scene, i) => {
    const verdict = own.verdicts[i] as Verdict;
    const told = [scene.own(own), ...(other ? [scene.other(other)] : [])]
      .map((sentence) => `${sentence}.`)
      .join(" ");
    const isRight = verdict.ok === true;
    const why = verdict.ok === false ? verdict.witness.text : "There were too many answers to judge";
    const sentence = isRight ? told : `No linearizable store gives these answers: ${why}.`;
    return { title: scene.title, status: isRight ? "passed" : "failed", sentence, isLate: false, story: [] };
  });
}
