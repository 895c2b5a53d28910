import { join } from "node:path";
import { expect, test } from "vitest";
import type { AnyNode } from "#lib/sim";
import { parse } from "#lib/sql";
import type { Exercise } from "#protocol/19-your-database";
import { compile } from "../../../../compiler/compile-folder.ts";
import { projectRoot } from "../../../../course/paths.ts";
import { instantiate } from "../../compute.ts";
import { type ConsoleAction, linkIds, nodeIds } from "./console-data.ts";
import { findRecordedSession, listRecordedSessions, openingAction } from "./console-recordings.ts";
import { runConsole } from "./console-run.ts";
import { examples, parseInput } from "./console-sql.ts";

const slug = "19-your-database";
const work = (await instantiate(compile(slug, [join(projectRoot, "solutions", slug)]))) as Exercise;
const opening = runConsole(work, [openingAction]);
const total = (target: string): ConsoleAction => ({ type: "run", target, statements: parse(examples.Total) });
const getOutcome = (actions: ConsoleAction[], code = work) =>
  runConsole(code, actions).steps.at(-1)?.outcomes.at(-1);

test.each([...nodeIds, ...linkIds])(
  "losing %s at any step of a transfer leaves the total unchanged",
  (target) => {
    const type = nodeIds.includes(target) ? "crash" : "cut";
    const query = total(nodeIds.find((id) => !target.includes(id))!);
    for (const step of opening.steps.keys())
      expect(getOutcome([openingAction, { type, target, step }, query])?.results, `step ${step}`).toEqual([
        1000,
      ]);
  },
);

test("an isolated gateway times out, and answers once it is reconnected", () => {
  const actions: ConsoleAction[] = [
    { type: "cut", target: "n1–n2" },
    { type: "cut", target: "n1–n3" },
    total("n1"),
  ];
  expect(getOutcome(actions)).toMatchObject({ status: "timedOut", obstacle: "n1 can’t reach a majority." });
  actions.push({ type: "repair", target: "n1–n2" }, { type: "repair", target: "n1–n3" });
  expect(getOutcome(actions)?.results).toEqual([1000]);
});

test("a node that is down refuses a statement", () => {
  expect(getOutcome([{ type: "crash", target: "n1" }, total("n1")])?.status).toBe("refused");
});

test("a design that bundles its messages still has steps to watch", () => {
  const { steps } = runConsole({ ...work, Database: work.FastDatabase }, [openingAction]);
  expect(steps.at(-1)?.outcomes[0]?.status).toBe("done");
  expect(steps.flatMap(({ flights }) => flights.map(({ chip }) => chip.text))).toContain("commit A");
  expect(steps.length).toBeLessThan(40);
});

test("a database that never answers gets an error", () => {
  class Database implements AnyNode {
    onMessage() {}
  }
  expect(() => runConsole({ ...work, Database }, [openingAction])).toThrow("couldn't create its table");
});

test.each([
  ["DELETE FROM accounts", "The console supports"],
  ["BEGIN;", "no statement to run"],
  ["SELECT * FROM acounts", "no table named acounts"],
  ["SELECT SUM(balanse) FROM accounts", "column named balanse"],
  ["UPDATE accounts SET debt = debt + 1 WHERE id = 'A'", "column named debt"],
])("%s is rejected", (sql, message) => {
  expect(() => parseInput(sql, [])).toThrow(message);
});

test("after any recorded session, every example and every fault leads to another one", () => {
  const sessions = listRecordedSessions(opening);
  const actions = [
    ...Object.values(examples).map((sql) => ({ ...total("n3"), statements: parse(sql) })),
    ...nodeIds.map((target) => ({ type: "crash", target, step: 3 }) as const),
    ...linkIds.map((target) => ({ type: "cut", target }) as const),
  ];
  for (const session of sessions) {
    const recoveries = session
      .filter(({ type }) => type === "crash" || type === "cut")
      .map(({ type, target }) => ({ type: type === "cut" ? "repair" : "restart", target }) as const);
    for (const action of [...actions, ...recoveries])
      expect(findRecordedSession(sessions, session, action)?.at(-1)).toMatchObject({
        type: action.type,
        target: action.target,
      });
  }
});
