import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import * as rules from "./unit/1-statements.ts";

const exercise: Exercise = work;

test("UPDATE modifies the row with the given ID", () => rules.updatesARow(exercise));

test("CREATE TABLE makes an empty table, and INSERT adds rows to it", () => rules.beginsATable(exercise));

test("SELECT returns the matching rows or their sum", () => rules.selects(exercise));

test("keysOf returns exactly the keys that a statement needs", () => rules.needsNoMore(exercise));
