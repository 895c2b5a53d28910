import { test } from "vitest";
import type { Exercise } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import * as rules from "./unit/store.ts";

const exercise: Exercise = work;

test("a read gives what was written last", () => rules.readsWhatWasWritten(exercise));

test("a cas replaces a value only if it is equal", () => rules.swapsIfEqual(exercise));

test("a store can begin again from a saved state (invariant 3)", () => rules.beginsAgainFromAState(exercise));
