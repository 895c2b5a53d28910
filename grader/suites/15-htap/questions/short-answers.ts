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
          ask: `A change to one row reaches the column store. In chapter 15's design, where does it go, and in what
            layout? What does that add to each report's work, and until when?`,
          answer: `It is appended to the delta store, still as a row, and the compressed row groups are left alone.
            Every report reads the whole delta store, and uses its rows in place of those in the row groups. Once the
            delta store reaches a threshold, a merge writes it into the row groups, and empties it.`,
          marks: [
            `A separate area that holds rows, which every report reads and lets override the columns, until a merge.
              Half a point for saying that the change stays in the form of a row, which reports have to read as well.`,
          ],
        },
        {
          ask: `Should reports use a read index? Say how that works, and defend your choice.`,
          answer: `With one, a report first asks the row store for its position, and waits until the column store has
            reached it. ${choice}`,
          marks: [
            `The mechanism, and the choice with its reason. Half a point for the mechanism: the report gets the row
              store's position, and waits for the column store to reach it.`,
          ],
        },
      ],
      mistakes: `Updating each column in place. Letting the column store judge by itself whether it is up to date.`,
    };
  },
};

export const templates = [freshReports];
