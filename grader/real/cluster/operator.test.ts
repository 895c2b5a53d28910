import { expect, test } from "vitest";
import { fullMigration, MigrationOperator } from "./operator.ts";

test("starts a step once all gateways confirm the previous one, and backfills through one gateway", () => {
  const operator = new MigrationOperator(["n2", "n3"]);
  for (const step of fullMigration) operator.schedule(step);
  const entered = { type: "Entered", step: 1 } as const;
  expect(operator.confirm("n2", entered)).toBeUndefined();
  expect(operator.status).toBe('"enter bridge" is waiting for n3.');
  expect(operator.confirm("n3", entered)).toBe("enter bridge");
  expect(operator.confirm("n2", entered)).toBeUndefined();
  expect(operator.pendingInstruction("n2")).toEqual({ type: "Fill", step: 2 });
  expect(operator.pendingInstruction("n3")).toBeUndefined();
});

test("rejects a step that could lose writes, and names the allowed ones", () => {
  const operator = new MigrationOperator(["n2"]);
  expect(() => operator.schedule("fill")).toThrow(
    '"fill" is not allowed now. Type "enter bridge" to continue.',
  );
  for (const step of ["enter bridge", "fill", "enter old", "enter bridge"]) operator.schedule(step);
  expect(() => operator.schedule("enter new")).toThrow(
    'Type "fill" to continue, or "enter old" to roll back.',
  );
});
