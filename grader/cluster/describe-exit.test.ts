import { expect, test } from "vitest";
import { describeExit } from "./describe-exit.ts";

test.each([
  [
    "node:events:497\n  throw er;\n  ^\n\nError: read ECONNRESET\n    at TCP.onread (node:net:1:1)\n\nNode.js v20\n",
    "Error: read ECONNRESET",
  ],
  [
    "<--- JS stacktrace --->\n\nFATAL ERROR: JavaScript heap out of memory\n 1: 0xb8cf03 node::Abort()\n",
    "FATAL ERROR: JavaScript heap out of memory",
  ],
  ["the thread failed\n", "its process exited with code 1: the thread failed"],
])("finds the error in %j", (stderr, expected) => {
  expect(describeExit(stderr, 1, null)).toBe(expected);
});

test("names the signal that killed a silent process", () => {
  expect(describeExit("", null, "SIGKILL")).toBe("its process was killed by SIGKILL");
});
