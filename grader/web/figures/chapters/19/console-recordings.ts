/* The static book and handouts have no solution to run. Until the reader's code works, they play these sessions. */

import { parse } from "#lib/sql";
import { type ConsoleAction, type ConsoleRun, findCommitStep, linkIds, nodeIds } from "./console-data.ts";
import { examples } from "./console-sql.ts";

type Actions = readonly ConsoleAction[];

const run = (sql: string, target = "n1"): ConsoleAction => ({ type: "run", target, statements: parse(sql) });
const listQueries = (node?: string) => [run(examples.Total, node), run(examples.Rows, node)];

export const openingAction = run(examples.Transfer);

/** Lists the sessions to record, given the run of `openingAction`. Every prefix of a session is in the list too. */
export function listRecordedSessions(opening: ConsoleRun): Actions[] {
  const sessions = new Map<string, Actions>();
  const add = (...actions: Actions) => {
    for (const i of actions.keys())
      sessions.set(JSON.stringify(actions.slice(0, i + 1)), actions.slice(0, i + 1));
  };
  for (const node of nodeIds) {
    for (const sql of Object.values(examples)) add(run(sql, node));
    for (const query of listQueries(node)) add(openingAction, query);
  }
  for (const query of listQueries()) add(openingAction, run(examples.Insert), query);
  const commitStep = findCommitStep(opening);
  const lockStep = opening.steps.findIndex(({ request }) => request?.type === "Prewrite");
  for (const when of [{ step: 0 }, { step: lockStep }, { step: commitStep }, {}]) {
    for (const target of [...nodeIds, ...linkIds]) {
      const isNode = nodeIds.includes(target);
      const prefix = [openingAction, { type: isNode ? "crash" : "cut", target, ...when }] as const;
      const recovery = { type: isNode ? "restart" : "repair", target } as const;
      // The console reconnects to n2 when n1 crashes.
      const queries = listQueries(target === "n1" ? "n2" : "n1");
      for (const query of queries) add(...prefix, query);
      add(...prefix, recovery);
      if (when.step !== commitStep) continue;
      for (const query of queries) add(...prefix, recovery, query);
      if (!isNode) continue;
      for (const query of queries) add(...prefix, query, recovery);
      const second = { type: "crash", target: target === "n3" ? "n2" : "n3" } as const;
      for (const restart of [recovery, { ...recovery, target: second.target }]) {
        add(...prefix, second, restart);
        add(...prefix, second, queries[0]!, restart);
      }
    }
  }
  return [...sessions.values()];
}

/**
 * Returns the recorded session that comes closest to `actions` followed by `next`. A fault may move to another step,
 * and as few as possible of the latest actions are undone.
 */
export function findRecordedSession(
  sessions: readonly Actions[],
  actions: Actions,
  next: ConsoleAction,
): Actions | undefined {
  const toKey = (prefix: Actions, { type, target, statements }: ConsoleAction) =>
    JSON.stringify([prefix, type, target, statements]);
  const getStep = ({ step = Number.MAX_SAFE_INTEGER }: ConsoleAction) => step;
  const prefixes = [actions, ...actions.map((_, i) => actions.slice(0, -1 - i)), [openingAction]];
  for (const prefix of prefixes) {
    const wanted = toKey(prefix, next);
    const matches = sessions.filter((session) => toKey(session.slice(0, -1), session.at(-1)!) === wanted);
    const match = matches.findLast((session) => getStep(session.at(-1)!) <= getStep(next)) ?? matches[0];
    if (match) return match;
  }
  return undefined;
}
