import MagicString from "magic-string";
import { afterEach, expect, test, vi } from "vitest";
import { CompilerError, compileFiles, generateCode } from "./compile-files.ts";
import { hardCases } from "./transforms/hard-cases.ts";
import { stripTypes } from "./transforms/strip-types.ts";

function compile(text: string) {
  const files = [{ file: "main.ts", path: "main.ts", text }];
  return compileFiles({ slug: "99-compiler", files, indexes: [], libraries: [] }).files[0];
}

afterEach(() => vi.restoreAllMocks());

test.each(hardCases)("runs %s", (_, code, expected) => {
  // This skips the restrictions, which would reject `out` as shared state.
  for (const source of [code, code.replaceAll("\n", "\r\n")]) {
    for (const alwaysTransform of [false, true]) {
      const generated = generateCode(stripTypes(source, { alwaysTransform }), "main.ts").code;
      const program = `"use strict"; let out; ${generated} return out;`;
      expect(new Function("__enter", "__iterate", "console", program)(Number, Number)).toEqual(expected);
    }
  }
});

test.each([
  ["const a = ;", "main.ts:2 does not parse: unexpected token."],
  ["const a = 1, a = 2;", "main.ts:2 does not parse: identifier `a` has already been declared."],
  ["const a = /(/;", "main.ts:2 does not parse: invalid regular expression: /(/: Unterminated group."],
  ["const a = 1 + 1 as number * 2;", "main.ts:2 does not parse"],
  ["@sealed class A {}", "main.ts:2 has a decorator, which Node can't run"],
  ["class A { accessor a = 1 }", "main.ts:2 has an `accessor` field"],
  ["{ await using a = null }", "main.ts:2 has a `using` declaration"],
  ["{ using a = null }", "main.ts:2 has a `using` declaration"],
  ["namespace N { export let a = 1 }", "main.ts:2 keeps a in a module variable"],
  ["const a = <number>Date.now();", "main.ts:2 uses Date"],
])("rejects %s", (code, message) => {
  expect(compile(`\n${code}`)?.error).toContain(message);
});

test.each([
  "const cl\ufffd = 1;",
  "\ufffd\ufffdconst a = 1;",
  "f({ \ufffdt\ufffd: 1 });",
  "f('🙂é', a.cl\ufffd);",
  "class A { #cl\ufffd = 1 }",
  "let a: Cl\ufffd;",
  "c\0o\0n\0s\0t\0",
])(
  "a byte that isn't valid text is reported on the line where it stops the parser, with the cure: %j",
  (code) => {
    expect(compile(`// Zo\ufffd\nconst b = "\ufffd";\n${code}`)).toMatchObject({
      error: expect.stringMatching(/^main.ts:3 does not parse.*Save the file as UTF-8/),
      hasInvalidText: true,
    });
  },
);

test("such a byte in a comment or a string is neither an error nor blamed for one", () => {
  const code = '// Zo\ufffd\nconst b = "\ufffd";\n';
  expect(compile(code)?.error).toBeUndefined();
  expect(compile(`${code}const a = ;`)?.error).toBe("main.ts:3 does not parse: unexpected token.");
  expect(compile(`${code}const a = ;`)).not.toHaveProperty("hasInvalidText");
});

test.each(["const a = ; // Zo\ufffd", 'f("\ufffd🙂", ;', "/* \ufffd */ const a = ;"])(
  "such a byte isn't blamed for another error on its line: %j",
  (code) => {
    expect(compile(code)?.error).toBe("main.ts:1 does not parse: unexpected token.");
    expect(compile(code)).not.toHaveProperty("hasInvalidText");
  },
);

test("a missing brace is traced back to the block that it should close", () => {
  const code = "class A {\n  f() {\n    if (1) {\n      g();\n    h();\n  }\n}\n";
  expect(compile(code)?.error).toMatch(/^main.ts:8 does not parse: .* Is the `\{` on line 3 closed\?$/);
  expect(compile(code.replace("h();", "} h(;"))?.error).not.toContain("closed");
});

test("a file that overflows SWC's stack is rejected, and doesn't affect the next one", () => {
  const nested = `export const run = ${"a=>".repeat(1500)}1`;
  expect(compile(nested)?.error).toBe("main.ts could not be compiled: it is too long or too deeply nested.");
  expect(compile("const a: number = 1;")?.code).toMatch(/const a +=/);
});

test("invalid output for a valid file is reported as the grader's failure", () => {
  vi.spyOn(MagicString.prototype, "toString").mockReturnValue("const = ;");
  expect(() => compile("export const run = () => 1")).toThrow(CompilerError);
  expect(() => compile("export const run = () => 1")).toThrow("a bug in the grader, not in that file");
});
