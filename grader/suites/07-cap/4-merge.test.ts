import { test } from "vitest";
import type { Exercise } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import * as rules from "./unit/4-merge.ts";

const exercise: Exercise = work;

test("a counter counts up and down (invariant 9)", () => rules.countsAlone(exercise));

test("merged counters have the sum of all changes, each once (invariants 8 and 9)", () =>
  rules.countsTogether(exercise));

test("a cart has what was put in and not taken out (invariant 9)", () => rules.cartsAlone(exercise));

test("a take removes only the puts that it has seen (invariant 9)", () => rules.putWinsIfUnseen(exercise));

test("carts merge in any order, and however often (invariants 8 and 9)", () =>
  rules.mergesInAnyOrder(exercise));

test("a cart doesn't grow by what is gone", () => rules.forgetsWhatIsGone(exercise));
