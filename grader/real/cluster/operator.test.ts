import { expect, test } from "vitest";
import { fullMigration, MigrationOperator } from "./operator.ts";

test("a step begins when all gateways have confirmed the step before, and one gateway fills", () => {
  const operator = new MigrationOperator(["n2", "n3"]);
  for (const step of fullMigration) operator.schedule(step);
  const entered = { type: "Entered", step: 1 } as const;
  expect(operator.confirm("n2", entered)).toBeUndefined();
  expect(operator.status).toBe('"enter bridge" waits for n3.');
  expect(operator.confirm("n3", entered)).toBe("enter bridge");
  expect(operator.confirm("n2", entered)).toBeUndefined();
  expect(operator.pendingInstruction("n2")).toEqual({ type: "Fill", step: 2 });
  expect(operator.pendingInstruction("n3")).toBeUndefined();
});

test("a step that would lose writes is refused, and a sentence says what can come next", () => {
  const operator = new MigrationOperator(["n2"]);
  expect(() => operator.schedule("fill")).toThrow(`"fill" can't come next. Write "enter bridge" to go on.`);
  for (const step of ["enter bridge", "fill", "enter old", "enter bridge"]) operator.schedule(step);
  expect(() => operator.schedule("enter new")).toThrow('Write "fill" to go on, or "enter old" to go back.');
});
