import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import * as rules from "./unit/6-data-centers.ts";

const exercise: Exercise = work;

test("each level waits for the answers that it needs", () => rules.countsAnswers(exercise));

test("an operation survives the loss of a data center only if enough copies are left", () =>
  rules.survivesALoss(exercise));

test("`alwaysFinds` notices every case in which a read can miss a write", () => rules.findsWrites(exercise));
