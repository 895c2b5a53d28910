import type { RegisterStep } from "#lib/check";
import type { Random } from "#lib/random";
import type { Json } from "#lib/sim";
import type { Row } from "#lib/sql";

/** One transaction, as a checker sees it: which accounts it reads, and what name it leaves in those that it changes. */
export type BankTransaction = readonly RegisterStep[];

/** The accounts are on all three shards, and don't get in the way of A and B, which people type. */
export const accounts: readonly string[] = ["A1", "A2", "B1", "C1", "D1", "E1"];
const openingBalance = 100;

export const bankSetupSql: readonly string[] = [
  "CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL, ref TEXT)",
  `INSERT INTO accounts (id, balance) VALUES ${accounts.map((id) => `('${id}', ${openingBalance})`).join(", ")}`,
];

/** Counts all money; looks at two accounts and writes into one; or moves money between two. `ref` is a name for what it writes. */
export function nextTransaction(ref: string, random: Pick<Random, "next" | "shuffle">): BankTransaction {
  const kind = random.next();
  if (kind < 0.25) return accounts.map((key) => ({ type: "read", key }));
  const [one, other] = random.shuffle(accounts) as [string, string];
  const reads = [one, other].map((key) => ({ type: "read", key }) as const);
  const writes = kind < 0.5 ? [other] : [one, other];
  return [...reads, ...writes.map((key) => ({ type: "write", key, value: ref }) as const)];
}

/** A transaction as SQL. If it writes into two accounts, it moves money from the first to the second. */
export function toSql(steps: BankTransaction): string {
  const writes = steps.filter(({ type }) => type === "write");
  if (writes.length === 0) return "SELECT * FROM accounts";
  const statements = steps.map((step) => {
    if (step.type === "read") return `SELECT * FROM accounts WHERE id = '${step.key}'`;
    const sign = step === writes[0] ? "-" : "+";
    const money = writes.length > 1 ? `balance = balance ${sign} ${deriveAmount(String(step.value))}, ` : "";
    return `UPDATE accounts SET ${money}ref = '${step.value}' WHERE id = '${step.key}'`;
  });
  return `BEGIN; ${statements.join("; ")}; COMMIT`;
}

/** "c1.17" moves 18. */
const deriveAmount = (ref: string) => 1 + (Number(ref.split(".")[1]) % 30);

/** The steps with what the reads have found. `rows` are those of all SELECTs. */
export function withReadValues(steps: BankTransaction, rows: readonly Row[]): BankTransaction {
  const findRef = (key: string): Json => rows.find(({ id }) => id === key)?.ref ?? null;
  return steps.map((step) =>
    step.type === "read" ? { ...step, value: findRef(step.key) } : step,
  ) as BankTransaction;
}

/** What is wrong with the money, if a transaction has seen all accounts. */
export function checkTotalBalance(steps: BankTransaction, rows: readonly Row[]): string | undefined {
  if (steps.some(({ type }) => type === "write")) return undefined;
  const bankRows = rows.filter(({ id }) => accounts.includes(String(id)));
  const [found, total] = [
    bankRows.reduce((sum, row) => sum + Number(row.balance), 0),
    openingBalance * accounts.length,
  ];
  if (found === total) return undefined;
  const balances = bankRows.map(({ id, balance }) => `${id} = ${balance}`).join(", ");
  return `A client found ${found} in all accounts, and there should be ${total}: ${balances}.`;
}
