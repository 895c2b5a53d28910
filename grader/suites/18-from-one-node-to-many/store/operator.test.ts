import { expect, test, vi } from "vitest";
import { fullMigration, MigrationOperator } from "./operator.ts";

test("starts a step once all gateways confirm the previous one, and backfills through one gateway", () => {
  const operator = new MigrationOperator(["n2", "n3"]);
  for (const step of fullMigration) operator.schedule(step);
  const ack = { type: "SetPhaseOk", step: 1 } as const;
  expect(operator.confirm("n2", ack)).toBeUndefined();
  expect(operator.status).toBe('"phase dualWrite" is waiting for n3.');
  expect(operator.confirm("n3", ack)).toBe("phase dualWrite");
  expect(operator.confirm("n2", ack)).toBeUndefined();
  expect(operator.pendingInstruction("n2")).toEqual({ type: "Backfill", step: 2 });
  expect(operator.pendingInstruction("n3")).toBeUndefined();
});

test("an operator that starts from the saved progress repeats the interrupted step, under the same number", () => {
  const save = vi.fn();
  const first = new MigrationOperator(["n2"], undefined, save);
  for (const step of fullMigration) first.schedule(step);
  first.confirm("n2", { type: "SetPhaseOk", step: 1 });
  const second = new MigrationOperator(["n2"], save.mock.lastCall![0]);
  expect(second.pendingInstruction("n2")).toEqual({ type: "Backfill", step: 2 });
});

test("rejects a step that could lose writes, and names the allowed ones", () => {
  const operator = new MigrationOperator(["n2"]);
  expect(() => operator.schedule("backfill")).toThrow(
    '"backfill" is not allowed now. Type "phase dualWrite" to continue.',
  );
  for (const step of ["phase dualWrite", "backfill", "phase old", "phase dualWrite"]) operator.schedule(step);
  expect(() => operator.schedule("phase new")).toThrow(
    'Type "backfill" to continue, or "phase old" to roll back.',
  );
});
