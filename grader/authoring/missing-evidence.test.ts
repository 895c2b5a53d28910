import { expect, test } from "vitest";
import { listMissingEvidence, type PrintedFailure } from "./missing-evidence.ts";

const events: PrintedFailure["events"] = [
  { kind: "send", actor: "r1", peer: "d", payload: { type: "GetMap" } },
  { kind: "send", actor: "r1", peer: "n1", payload: { type: "Request", seq: 1, key: "k1", mapVersion: 4 } },
  { kind: "send", actor: "r1", peer: "n10", payload: { type: "Request", seq: 2, key: "k10", mapVersion: 4 } },
];
const excerpt = ["  3  5 ms  r1 → n10  Request seq = 2, key = k10, …"];
const check = (message: string) => listMissingEvidence({ message, excerpt, events });

test.each([
  ["Stall: r1 sent a GetMap, which went unanswered", "GetMap"],
  ["Stall: n1 never answered", "n1"],
  ["Stale read: r1 read k1", "k1"],
  ["Stale map: r1 used the wrong mapVersion", "mapVersion"],
  ["Stall: nobody answered seq 1", "seq 1"],
  ["Repeat: r1 sent Request seq = 1 again", "Request with seq = 1"],
  ["Wrong map: expected a Request, got a GetMap", "GetMap"],
])("the excerpt lacks the evidence for %j", (message, name) => {
  expect(check(message)).toEqual([`the message names ${name}, which the run has but the excerpt omits`]);
});

test.each([
  "Repeat: r1 sent n10 Request seq = 2, key = k10 again",
  "Stall: r1 has no map. Expected a GetMap, got none",
  "Stall: r1 sent no GetMap",
  "Stall: r1 never sent that node a GetMap",
  "Stall: r1 has no unconfirmed GetMap",
  "Stall: no router has sent GetMap",
  "Stall: r1 never got a MapReply",
])("the excerpt is enough for %j", (message) => {
  expect(check(message)).toEqual([]);
});

test("two values must not print the same", () => {
  const message = "Lost causality: expected a vector after { n1: 1, n…, got { n1: 1, n…";
  const compare = (text: string) => listMissingEvidence({ message: text, excerpt: [], events: [] });
  expect(compare(message)).toEqual(['"expected" and "got" both print as { n1: 1, n…']);
  expect(compare("Wrong value: expected 1, got 1. In this run, n1 crashed")).toHaveLength(1);
  expect(compare("Wrong value: expected 1, got 11")).toEqual([]);
});
