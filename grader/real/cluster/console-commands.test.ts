import { expect, test } from "vitest";
import { helpLines, parseConsoleCommand } from "./console-commands.ts";

const ids = ["n1", "n2", "n3"];
const parse = (line: string) => parseConsoleCommand(line, ids, "n2");

test("a line is read, and names the leader and all nodes", () => {
  expect(parse("kill leader")).toEqual({ type: "kill", nodes: ["n2"] });
  expect(parse("start all")).toEqual({ type: "start", nodes: ids });
  expect(parse("  split n1|n2 n3 # a comment")).toEqual({ type: "cut", groups: [["n1"], ["n2", "n3"]] });
  expect(parse("lose n1 10%")).toEqual({ type: "drop", nodes: ["n1"], amount: 10 });
  expect(parse("# nothing")).toBeUndefined();
});

test("a line that can't be read gets one sentence that says what to write", () => {
  expect(() => parse("kill")).toThrow('"kill" is written like this: kill n3');
  expect(() => parse("resume")).toThrow('"resume" is written like this: go n3');
  expect(() => parse("kill n9")).toThrow('There is no node "n9": there are n1, n2, n3.');
  expect(() => parse("split n1 n2")).toThrow("split n1 n2 | n3 n4 n5");
  expect(() => parse("split n1 | n1 n2")).toThrow("n1 can't be on both sides.");
  expect(() => parse("lose n1 200%")).toThrow("lose n1 10%");
  expect(() => parse("wait long")).toThrow("wait 3");
  expect(() => parse("explode")).toThrow("write help");
  expect(() => parseConsoleCommand("kill leader", ids, undefined)).toThrow("No node leads now: name a node.");
});

test("the help tells every deed in the form in which it can be written", () => {
  for (const line of helpLines)
    expect(parseConsoleCommand(line.slice(2, 26), ["n1", "n2", "n3", "n4", "n5"], "n1")).toBeDefined();
});
