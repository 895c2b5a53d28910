import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import * as rules from "./unit/1-documents.ts";

const exercise: Exercise = work;

test("a document is found by its fields", () => rules.findsFields(exercise));

test("a field that isn't there has no value", () => rules.knowsWhatIsThere(exercise));

test("numbers are compared with numbers, and texts with texts", () => rules.compares(exercise));

test("a path goes on in each element of a list", () => rules.looksIntoLists(exercise));

test("an index lists a document once under each of its values (invariant 1)", () =>
  rules.indexAgrees(exercise));

test("a search asks one shard only if no other shard can have a matching document (invariant 2)", () =>
  rules.asksFewShards(exercise));
