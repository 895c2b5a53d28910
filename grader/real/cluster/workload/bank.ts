import type { RegisterStep } from "#lib/check";
import type { Random } from "#lib/random";
import type { Json } from "#lib/sim";
import type { Row } from "#lib/sql";

/** One transaction, as a checker sees it: which accounts it reads, and what name it leaves in those that it changes. */
export type Steps = readonly RegisterStep[];

/** The accounts are on all three shards, and don't get in the way of A and B, which people type. */
export const accounts: readonly string[] = ["A1", "A2", "B1", "C1", "D1", "E1"];
const opening = 100;

export const openBank: readonly string[] = [
  "CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL, ref TEXT)",
  `INSERT INTO accounts (id, balance) VALUES ${accounts.map((id) => `('${id}', ${opening})`).join(", ")}`,
];

/** Counts all money; looks at two accounts and writes into one; or moves money between two. `ref` is a name for what it writes. */
export function nextTransaction(ref: string, random: Pick<Random, "next" | "shuffle">): Steps {
  const kind = random.next();
  if (kind < 0.25) return accounts.map((key) => ({ type: "read", key }));
  const [one, other] = random.shuffle(accounts) as [string, string];
  const reads = [one, other].map((key) => ({ type: "read", key }) as const);
  const written = kind < 0.5 ? [other] : [one, other];
  return [...reads, ...written.map((key) => ({ type: "write", key, value: ref }) as const)];
}

/** A transaction as SQL. If it writes into two accounts, it moves money from the first to the second. */
export function toSql(steps: Steps): string {
  const written = steps.filter(({ type }) => type === "write");
  if (written.length === 0) return "SELECT * FROM accounts";
  const statements = steps.map((step) => {
    if (step.type === "read") return `SELECT * FROM accounts WHERE id = '${step.key}'`;
    const sign = step === written[0] ? "-" : "+";
    const money = written.length > 1 ? `balance = balance ${sign} ${amountOf(String(step.value))}, ` : "";
    return `UPDATE accounts SET ${money}ref = '${step.value}' WHERE id = '${step.key}'`;
  });
  return `BEGIN; ${statements.join("; ")}; COMMIT`;
}

/** "c1.17" moves 18. */
const amountOf = (ref: string) => 1 + (Number(ref.split(".")[1]) % 30);

/** The steps with what the reads have found. `rows` are those of all SELECTs. */
export function answeredSteps(steps: Steps, rows: readonly Row[]): Steps {
  const refOf = (key: string): Json => rows.find(({ id }) => id === key)?.ref ?? null;
  return steps.map((step) => (step.type === "read" ? { ...step, value: refOf(step.key) } : step)) as Steps;
}

/** What is wrong with the money, if a transaction has seen all accounts. */
export function missingMoney(steps: Steps, rows: readonly Row[]): string | undefined {
  if (steps.some(({ type }) => type === "write")) return undefined;
  const ours = rows.filter(({ id }) => accounts.includes(String(id)));
  const [found, total] = [ours.reduce((sum, row) => sum + Number(row.balance), 0), opening * accounts.length];
  if (found === total) return undefined;
  const all = ours.map(({ id, balance }) => `${id} = ${balance}`).join(", ");
  return `A client found ${found} in all accounts, and there should be ${total}: ${all}.`;
}
