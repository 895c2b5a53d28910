import { test } from "vitest";
import type { Exercise } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/5-reader.ts";

const { Reader }: Exercise = work;

test("a write goes to the leader until it is acknowledged, and the application is told once", () =>
  rules.writesToLeader(Reader));

test("a read goes to the nearest follower, and to the next server if that is behind or silent", () => {
  rules.goesOn(Reader);
  rules.managesWithoutFollowers(Reader);
});

test("a read asks for all that the application has written or seen", () => rules.remembersWhatItSaw(Reader));

test("a read is as fresh as the application wants it", () => rules.boundsStaleness(Reader));

test("each of several open requests gets its own answer", () => rules.answersEach(Reader));

test("on a calm network, followers answer most reads", () => {
  runScenario(scenarios.quietReader, work, { minCompleted: 150 });
});

test("an application never goes back in time, whatever goes wrong", async () => {
  await fuzz(scenarios.reader, work, { minCompleted: 60 });
});
