import { expect, test } from "vitest";
import { checkFunction } from "./validation.ts";

const check = (value: unknown) => () => checkFunction(value, "workload", "() => 1");

test("classes and async functions are rejected, but functions that resemble them are accepted", () => {
  function plain() {}
  const methods = { class() {}, async() {} };
  for (const value of [methods.class, methods.async, Object.freeze(plain), String])
    expect(check(value)).not.toThrow();
  expect(check((async () => {}).bind(null))).toThrow("got an async function");
  expect(check(Object.freeze(class {}))).toThrow("got a class");
});
