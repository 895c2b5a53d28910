/* The clients of `load`, which make transfers between accounts of their own. */
import type { Supervisor } from "#cluster/supervisor.ts";
import type { ClientWorkload, OperationRecord } from "#cluster/workload/generator.ts";
import { pluralize } from "#lib/text";
import type { SubmitResult, WorkResult } from "#protocol/10-two-phase-commit";
import { type BankCall, coordinators, loadBalance, nameLoadAccount } from "./index.ts";

/** Sends every transfer to the first coordinator that is running, as the measurement of costs does. */
export function createTransferLoad(supervisor: Supervisor): ClientWorkload {
  let count = 0;
  const request = async (custom: unknown) => {
    const coordinator = coordinators.find((id) => supervisor.listRunning().includes(id));
    if (!coordinator) return "refused";
    const response = await supervisor.execute(coordinator, { custom } as Parameters<
      Supervisor["execute"]
    >[1]);
    if (!response || !("output" in response)) return "unknown";
    const { outcome, results } = response.output as unknown as SubmitResult;
    return outcome === "commit" ? { answer: results } : "refused";
  };
  return {
    connect: () => ({ request, close() {} }),
    next(ref): BankCall {
      count++;
      const add = (participant: string, amount: number) =>
        [{ op: "add", account: nameLoadAccount(participant, count), amount, ref }] as const;
      return { work: { n2: add("n2", -1), n3: add("n3", 1) }, isLast: false };
    },
    keys: ["transfer"],
    getWrittenKeys: () => ["transfer"],
  };
}

/** Checks that every transfer found its two accounts with the total that they started with. */
export function checkTransfers(operations: readonly OperationRecord[]) {
  const totals = operations.flatMap(({ answer }) => {
    const rows = Object.values((answer ?? {}) as { [participant: string]: WorkResult }).flat();
    return answer ? rows.reduce((sum, { balance }) => sum + balance, 0) : [];
  });
  const wrong = totals.find((total) => total !== 2 * loadBalance);
  const text =
    wrong === undefined
      ? `${pluralize(totals.length, "transfer")} committed, and each found the right total in its two accounts.`
      : `A transfer found a total of ${wrong} in its two accounts, which started with ${2 * loadBalance}.`;
  return { isValid: wrong === undefined, text };
}
