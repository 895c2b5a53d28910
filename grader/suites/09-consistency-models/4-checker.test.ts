import { test } from "vitest";
import type { Exercise } from "#protocol/09-consistency-models";
import * as work from "#work/09-consistency-models";
import * as rules from "./unit/4-checker.ts";

const { orderOf }: Exercise = work;

test("a read returns the last write before it (invariant 11)", () => rules.explainsReads(orderOf));

test("calls that overlap may happen in either order (invariant 11)", () => rules.overlapsFreely(orderOf));

test("a write without an answer may happen late, or never (invariant 11)", () =>
  rules.allowsForSilence(orderOf));

test("1,200 histories are judged right (invariant 11)", () => rules.agreesWithOurs(orderOf));

test("the search doesn't try the same thing twice (invariant 12)", () =>
  rules.remembersWhereItHasBeen(orderOf));
