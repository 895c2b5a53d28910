/* The local transactions of a service, as far as its messages reveal them, and the search for their order. */

import { assertThat, fail } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { SagaEvent, SagaResult, SagaStep } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";

/** A period in which something took effect, in ticks of a counter. An end that isn't known yet is infinite. */
export interface Period {
  from: number;
  until: number;
}

/** The output of a local transaction, where `to` is `app` for a result. */
export interface TransactionOutput {
  readonly to: NodeId;
  readonly action: SagaEvent["action"] | SagaResult["outcome"];
}

/** A request or an event, which must cause exactly one local transaction. */
export interface ServiceInput extends Period {
  /** The peer that sent the event, or `app` for a `StartSaga`. */
  readonly sender: NodeId;
  /** The event's number, or 0 for a `StartSaga`. */
  readonly seq: number;
  readonly action: SagaEvent["action"];
  readonly sagaId: string;
  readonly steps: readonly SagaStep[];
  /** The step of the service under test. */
  readonly step: SagaStep;
  /** The outputs that the contract allows. For an `execute`, the second is the refusal. */
  readonly allowed: readonly TransactionOutput[];
  output?: TransactionOutput;
  outputSeq?: number;
  /** The incarnation in which the transaction first became possible. */
  incarnation?: number;
}

/** A `GetBalance` and its reply. */
export interface BalanceRead extends Period {
  readonly account: string;
  balance: number;
}

type Operation = ServiceInput | BalanceRead;

/** Returns the outputs that an action allows at `self`. */
export function listOutputs(
  self: NodeId,
  action: SagaEvent["action"],
  steps: readonly SagaStep[],
): TransactionOutput[] {
  if (action === "complete") return [{ to: "app", action: "completed" }];
  const services = steps.map(({ service }) => service);
  const before = services[services.indexOf(self) - 1];
  const after = services[services.indexOf(self) + 1];
  const back: TransactionOutput = { to: before ?? "app", action: before ? "compensate" : "aborted" };
  if (action === "compensate") return [back];
  return [{ to: after ?? (services[0] as NodeId), action: after ? "execute" : "complete" }, back];
}

/** Returns a noun phrase such as "event 2 from p3 (execute s1)". */
export function describeInput({ sender, seq, action, sagaId }: ServiceInput): string {
  const id = formatValue(sagaId);
  return seq === 0 ? `StartSaga ${id}` : `event ${seq} from ${sender} (${action} ${id})`;
}

/** Returns whether `a` must have taken effect before `b`. */
export function precedes(a: Operation, b: Operation): boolean {
  if ("seq" in a && "seq" in b && a.seq > 0 && a.sender === b.sender) return a.seq < b.seq;
  return a.until < b.from;
}

function getChange(operation: Operation): number {
  if (!("step" in operation)) return 0;
  if (operation.action === "compensate") return -operation.step.amount;
  return operation.output === operation.allowed[0] ? operation.step.amount : 0;
}

function isPossible(operation: Operation, balance: number): boolean {
  if (!("step" in operation)) return operation.balance === balance;
  const isCovered = operation.step.amount > 0 || balance >= -operation.step.amount;
  return operation.action === "compensate" || isCovered === (getChange(operation) !== 0);
}

/**
 * Checks that some order of an account's operations explains every refusal and every read. Batching and crashes hide
 * the real order, so the search tries all those that the messages allow.
 */
export function checkAccount(account: string, opening: number, operations: readonly Operation[]): void {
  const visited = new Set<bigint>();
  let longest: { done: readonly Operation[]; balance: number; blocked: Operation } | undefined;
  const search = (done: readonly Operation[], mask: bigint, balance: number): boolean => {
    if (done.length === operations.length) return true;
    if (visited.has(mask)) return false;
    visited.add(mask);
    const remaining = operations.filter((operation) => !done.includes(operation));
    for (const next of remaining) {
      if (remaining.some((other) => precedes(other, next))) continue;
      if (!isPossible(next, balance)) {
        if (!longest || done.length > longest.done.length) longest = { done, balance, blocked: next };
        continue;
      }
      const change = getChange(next);
      if (search([...done, next], mask | (1n << BigInt(operations.indexOf(next))), balance + change))
        return true;
      // An operation that changes nothing can't be a wrong choice, so the others needn't be tried.
      if (change === 0) return false;
    }
    return false;
  };
  if (search([], 0n, opening) || !longest) return;
  const { done, balance, blocked } = longest;
  const changes = done.map(getChange).filter((change) => change !== 0);
  const explanation =
    `${formatValue(account)} opened with ${opening}, ` +
    `and the service's messages imply the changes ${formatValue(changes)}`;
  assertThat(
    "step" in blocked,
    anomalies.wrongServiceBalance.of(account),
    `${explanation}. Expected ${balance}, got ${(blocked as BalanceRead).balance}`,
  );
  const { step } = blocked as ServiceInput;
  const verdict = getChange(blocked) === 0 ? "it to run, but it was refused" : "a refusal, but it ran";
  fail(
    anomalies.wrongDecision.citing({ sagaId: (blocked as ServiceInput).sagaId }).of(account),
    `${explanation}, which leaves ${balance}. Then ${describeInput(blocked as ServiceInput)} adds ${step.amount}. Expected ${verdict}`,
  );
}
