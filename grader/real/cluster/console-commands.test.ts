import { expect, test } from "vitest";
import { helpLines, parseConsoleCommand } from "./console-commands.ts";

const ids = ["n1", "n2", "n3"];
const read = (line: string) => parseConsoleCommand(line, ids, "n2");

test("a line is read, and names the leader and all nodes", () => {
  expect(read("kill leader")).toEqual({ deed: "kill", nodes: ["n2"] });
  expect(read("start all")).toEqual({ deed: "start", nodes: ids });
  expect(read("  split n1|n2 n3 # a comment")).toEqual({ deed: "cut", groups: [["n1"], ["n2", "n3"]] });
  expect(read("lose n1 10%")).toEqual({ deed: "lose", nodes: ["n1"], amount: 10 });
  expect(read("# nothing")).toBeUndefined();
});

test("a line that can't be read gets one sentence that says what to write", () => {
  expect(() => read("kill")).toThrow('"kill" is written like this: kill n3');
  expect(() => read("go")).toThrow('"go" is written like this: go n3');
  expect(() => read("kill n9")).toThrow('There is no node "n9": there are n1, n2, n3.');
  expect(() => read("split n1 n2")).toThrow("split n1 n2 | n3 n4 n5");
  expect(() => read("split n1 | n1 n2")).toThrow("n1 can't be on both sides.");
  expect(() => read("lose n1 200%")).toThrow("lose n1 10%");
  expect(() => read("wait long")).toThrow("wait 3");
  expect(() => read("explode")).toThrow("write help");
  expect(() => parseConsoleCommand("kill leader", ids, undefined)).toThrow("No node leads now: name a node.");
});

test("the help tells every deed in the form in which it can be written", () => {
  for (const line of helpLines)
    expect(parseConsoleCommand(line.slice(2, 26), ["n1", "n2", "n3", "n4", "n5"], "n1")).toBeDefined();
});
