import { expect, test } from "vitest";
import type { Json } from "#lib/sim";
import { SqlSession } from "./sql-session.ts";
import type { ClientResponse } from "./store-client.ts";

const debit = "UPDATE accounts SET balance = balance - 100 WHERE id = 'A'";
const read = "SELECT * FROM accounts";

/** Creates a session whose database returns the given responses in order. */
function createSession(...responses: readonly (ClientResponse | readonly Json[])[]) {
  const requests: unknown[] = [];
  const session = new SqlSession(async (sql) => {
    const response = responses[requests.length]!;
    requests.push(sql);
    return "length" in response ? { output: response } : response;
  });
  const run = async (sql: string) =>
    (await session.run(sql)).flatMap((message) => {
      if ("tag" in message) return message.tag;
      return "code" in message ? message.code : [];
    });
  return { requests, run, session };
}

test("statements between BEGIN and COMMIT return preview results and write nothing", async () => {
  const row = { id: "A", balance: 400 };
  const { requests, run, session } = createSession([1], [1, [row]], [1, [row]]);
  expect(await run("BEGIN;")).toEqual(["BEGIN"]);
  expect(await run(`${debit};`)).toEqual(["UPDATE 1"]);
  expect(await run(`${read};`)).toEqual(["SELECT 1"]);
  expect(session.state).toBe("T");
  expect(await run("COMMIT;")).toEqual(["COMMIT"]);
  expect(session.state).toBe("I");
  expect(requests).toEqual([`${debit};ROLLBACK`, `${debit};${read};ROLLBACK`, `${debit};${read}`]);
});

test("warns if a statement's result at COMMIT differs from its preview", async () => {
  const { run } = createSession([[{ id: "A", balance: 500 }]], [[{ id: "A", balance: 7 }]]);
  await run(`BEGIN; ${read}`);
  expect(await run("COMMIT")).toEqual(["01000", "COMMIT"]);
});

test("a failed transaction writes nothing and ends with ROLLBACK", async () => {
  const { requests, run, session } = createSession([1], { port: null });
  await run(`BEGIN; ${debit};`);
  expect(await run(read)).toEqual(["57P03"]);
  expect(session.state).toBe("E");
  expect(await run(debit)).toEqual(["25P02"]);
  expect(await run("COMMIT")).toEqual(["ROLLBACK"]);
  expect([session.state, requests.length]).toEqual(["I", 2]);
});

test("reports an error if the outcome of a commit is unknown", async () => {
  const { run, session } = createSession([1], { unknown: "no answer" });
  await run("BEGIN");
  await run(debit);
  expect(await run("COMMIT")).toEqual(["08007"]);
  expect(session.state).toBe("I");
});
