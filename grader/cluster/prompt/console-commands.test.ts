import { expect, test } from "vitest";
import { commonHelp, createUnknownCommandError, parseConsoleCommand } from "./console-commands.ts";

const ids = ["n1", "n2", "n3"];
const parse = (line: string) => parseConsoleCommand(line, ids, "n2");

test('parses commands, and expands "leader" and "all"', () => {
  expect(parse("kill leader")).toEqual({ type: "kill", nodes: ["n2"] });
  expect(parse("start all")).toEqual({ type: "start", nodes: ids });
  expect(parse("  partition n1|n2 n3 # a comment")).toEqual({ type: "cut", groups: [["n1"], ["n2", "n3"]] });
  expect(parse("drop n1 10%")).toEqual({ type: "drop", nodes: ["n1"], amount: 10 });
  expect(parse("Kill n1;")).toEqual({ type: "kill", nodes: ["n1"] });
  expect(parse("# nothing")).toBeUndefined();
});

test("explains how to fix an invalid command", () => {
  expect(() => parse("kill")).toThrow('Invalid arguments for "kill". For example, type:\n  kill n2');
  expect(() => parse("resume")).toThrow('Invalid arguments for "resume". For example, type:\n  resume n2');
  expect(() => parse("kill n9")).toThrow('Unknown node "n9": expected one of n1, n2, n3.');
  expect(() => parse("partition n1 n2")).toThrow("partition n1 | n2 n3");
  expect(() => parse("partition n1 | n1 n2")).toThrow("n1 can't be on both sides.");
  expect(() => parse("drop n1 200%")).toThrow("drop n1 10%");
  expect(() => parse("wait long")).toThrow("wait 3");
  expect(() => parseConsoleCommand("kill leader", ids, undefined)).toThrow(
    "No node leads this cluster. Name one instead, such as n1.",
  );
});

test.each([
  ["gte", "get"],
  ["kil", "kill"],
  ["restart", "start"],
  ["exit", "quit"],
])("%s gets the suggestion %s", (word, name) => {
  expect(createUnknownCommandError(word, ["get", "kill", "start", "quit"]).message).toContain(
    `Did you mean ${name}?`,
  );
});

test("every example in the help text parses", () => {
  for (const [example] of commonHelp)
    expect(parseConsoleCommand(example, ["n1", "n2", "n3", "n4", "n5"], "n1")).toBeDefined();
});
