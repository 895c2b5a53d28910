/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const freshReports: ShortAnswerTemplate = {
  name: "15.1/fresh-reports",
  points: 2,
  make({ random, people: [ann] }) {
    const mustBeFresh = random.chance(0.5);
    const choice = mustBeFresh
      ? "Use it, since it makes reports linearizable, and only they wait."
      : "Don't use it, since no report could run while the row store is down. Label each result with its age instead.";
    const need = mustBeFresh
      ? "must include every sale that was acknowledged before it began"
      : `may be ${random.between(2, 9)} minutes old, but must be served while the row store is down`;
    return {
      setting: `${ann}'s shop commits sales in a row store, and runs reports on a column store. A sale may never wait
        for the column store. A report ${need}.`,
      tasks: [
        {
          ask: `Define change data capture. What must the column store do so that no crash or duplicate makes it lose or
            repeat a change?`,
          answer: `It is exporting a database's log as a stream of row changes. The column store applies only the entry
            after its position, and saves the new position in one atomic write with the data.`,
          marks: [`Following the log in order, and a position that is saved atomically with the data.`],
        },
        {
          ask: `Should reports use a read index? Say how that works, and defend your choice.`,
          answer: `With one, a report first asks the row store for its position, and waits until the column store has
            reached it. ${choice}`,
          marks: [`The mechanism, and the choice with its reason.`],
        },
      ],
      mistakes: `Having the application write to both stores. Letting the column store judge by itself whether it is up
        to date.`,
    };
  },
};

export const templates = [freshReports];
