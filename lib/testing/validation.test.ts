import { expect, test } from "vitest";
import { checkFunction } from "./validation.ts";

const check = (value: unknown) => () => checkFunction(value, "workload", "() => 1");

test("a function is judged by what it is, and not by how its source starts", () => {
  function plain() {}
  const methods = { class() {}, async() {} };
  for (const value of [methods.class, methods.async, Object.freeze(plain)])
    expect(check(value)).not.toThrow();
  expect(check((async () => {}).bind(null))).toThrow("got an async function");
  expect(check(new Proxy(class {}, {}))).toThrow("got a class");
});
