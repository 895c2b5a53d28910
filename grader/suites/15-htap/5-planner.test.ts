import { test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import * as rules from "./unit/5-planner.ts";

const exercise: Exercise = work;

test("the column store reads only the columns and chunks that a query needs (invariant 9)", () =>
  rules.countsColumns(exercise));

test("the row store reads only the rows that the best index finds (invariant 9)", () =>
  rules.usesIndexes(exercise));

test("waiting rows make the column store read more (invariant 9)", () => rules.countsWaitingRows(exercise));
