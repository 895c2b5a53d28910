import { expect, test } from "vitest";
import type { Json } from "#lib/sim";
import type { ClientResponse } from "./listener.ts";
import { SqlSession } from "./sql-session.ts";

const debit = "UPDATE accounts SET balance = balance - 100 WHERE id = 'A'";
const read = "SELECT * FROM accounts";

/** A session whose database gives these answers, one after another. */
function sessionWith(...answers: readonly (ClientResponse | readonly Json[])[]) {
  const asked: unknown[] = [];
  const session = new SqlSession(async (sql) => {
    const answer = answers[asked.length]!;
    asked.push(sql);
    return "length" in answer ? { output: answer } : answer;
  });
  const run = async (sql: string) =>
    (await session.run(sql)).flatMap((word) => {
      if ("tag" in word) return word.tag;
      return "code" in word ? word.code : [];
    });
  return { asked, run, session };
}

test("between BEGIN and COMMIT, a client sees what the transaction would do, and nothing changes", async () => {
  const row = { id: "A", balance: 400 };
  const { asked, run, session } = sessionWith([1], [1, [row]], [1, [row]]);
  expect(await run("BEGIN;")).toEqual(["BEGIN"]);
  expect(await run(`${debit};`)).toEqual(["UPDATE 1"]);
  expect(await run(`${read};`)).toEqual(["SELECT 1"]);
  expect(session.state).toBe("T");
  expect(await run("COMMIT;")).toEqual(["COMMIT"]);
  expect(session.state).toBe("I");
  expect(asked).toEqual([`${debit};ROLLBACK`, `${debit};${read};ROLLBACK`, `${debit};${read}`]);
});

test("if the COMMIT finds something else than the client has seen, the client is told so", async () => {
  const { run } = sessionWith([[{ id: "A", balance: 500 }]], [[{ id: "A", balance: 7 }]]);
  await run(`BEGIN; ${read}`);
  expect(await run("COMMIT")).toEqual(["01000", "COMMIT"]);
});

test("a transaction that has failed changes nothing, and ends with ROLLBACK", async () => {
  const { asked, run, session } = sessionWith([1], { port: null });
  await run(`BEGIN; ${debit};`);
  expect(await run(read)).toEqual(["57P03"]);
  expect(session.state).toBe("E");
  expect(await run(debit)).toEqual(["25P02"]);
  expect(await run("COMMIT")).toEqual(["ROLLBACK"]);
  expect([session.state, asked.length]).toEqual(["I", 2]);
});

test("if it is unknown how a transaction has ended, the client is told so", async () => {
  const { run, session } = sessionWith([1], { unknown: "no answer" });
  await run("BEGIN");
  await run(debit);
  expect(await run("COMMIT")).toEqual(["08007"]);
  expect(session.state).toBe("I");
});
