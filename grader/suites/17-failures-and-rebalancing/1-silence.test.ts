import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import * as rules from "./unit/1-timeouts.ts";

const exercise: Exercise = work;

test("a gap that is longer than the timeout is a false alarm", () => rules.countsAlarms(exercise));

test("the shortest timeout causes no more false alarms than allowed", () => rules.findsTheTimeout(exercise));

test("both functions agree about links with thousands of heartbeats", () => rules.agree(exercise));
