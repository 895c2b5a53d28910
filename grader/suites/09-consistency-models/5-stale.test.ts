import { test } from "vitest";
import type { Exercise } from "#protocol/09-consistency-models";
import * as work from "#work/09-consistency-models";
import * as rules from "./unit/5-stale.ts";

const { staleReads }: Exercise = work;

test("a read is stale if none of the first answers has the write", () => rules.countsMisses(staleReads));

test("every trial counts, and times are compared as numbers", () => rules.sortsByTime(staleReads));
