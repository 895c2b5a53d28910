import { test } from "vitest";
import type { Exercise } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import * as rules from "./unit/1-outage.ts";

const exercise: Exercise = work;

test("an outage lasts from a question to the next answer (invariant 1)", () =>
  rules.endsWithAnAnswer(exercise));

test("an outage needs a client without an answer (invariant 1)", () => {
  rules.needsSomeoneWhoWaits(exercise);
  rules.measuresAnyLog(exercise);
});

test("a write is lost if no later write explains the value that is left (invariant 2)", () =>
  rules.countsWhatIsLost(exercise));

test("the loss reaches back to the first lost write (invariant 2)", () => {
  rules.measuresTheLoss(exercise);
  rules.judgesAnyFailure(exercise);
});

test("the database is back when it acknowledges a new write (invariant 2)", () =>
  rules.measuresTheReturn(exercise));
