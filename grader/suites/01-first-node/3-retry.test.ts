import { test } from "vitest";
import type { Exercise, Operation } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { twinSeed } from "./cluster/scripted-scenarios.ts";
import { scenarios } from "./scenarios.ts";
import { checkGrowth, checkLimits, checkPlateau, checkSpread, checkTogether } from "./unit/3-back-off.ts";
import { checkTwins } from "./unit/3-views.ts";
import { type Asked, ClientHarness, endsOf, timesOf } from "./unit/client-harness.ts";

const exercise: Exercise = work;
const take: Operation = { type: "Add", counter: "seats", amount: -2 };

function harness(seed = 1): ClientHarness {
  return new ClientHarness(exercise.Client, seed);
}

test("a call is sent to the server at once, as a request", () => {
  const client = harness();
  client.call(take);
  const [first] = client.asked;
  assertThat(first !== undefined, "The program called at 0 ms, and c1 sent nothing to s1.");
  const { request: _number, oldest: _oldest, ...operation } = first.request;
  assertEqual(operation, take, "What c1 sent to s1 for this call, apart from its numbers");
  assertThat(
    client.done.length === 0,
    `No reply has arrived yet, but c1 has told its program ${JSON.stringify(client.done[0])}.`,
  );
});

test("all copies of a request are the same request (invariant 3)", () => {
  const client = harness();
  client.call(take);
  client.advance(1999);
  assertThat(
    client.asked.length > 3,
    `In 1,999 ms without a reply, with waits of 800 ms at most, c1 asked only ${timesOf(client.asked)}.`,
  );
  const [first] = client.asked as [Asked];
  for (const { ms, request } of client.asked) {
    assertThat(
      request.request === first.request.request,
      `c1 sent its call as request ${first.request.request} at ${first.ms} ms, and again as request ${request.request} at ${ms} ms. If both arrive, the server takes them for two requests.`,
    );
    const { oldest: _, ...copy } = request;
    assertEqual(copy, { ...take, request: first.request.request }, `The copy that c1 sent at ${ms} ms`);
  }
});

test("two calls have different numbers, which grow from 1 on", () => {
  const client = harness();
  const numbers = [1, 2, 3, 4].map(() => {
    client.call(take);
    return client.lastNumber;
  });
  const rise = numbers.every((number, i) => Number.isInteger(number) && number > (numbers[i - 1] ?? 0));
  assertThat(
    rise,
    `Four calls, one after another, were sent as requests ${numbers.join(", ")}: numbers are whole, rise, and begin at 1 or above.`,
  );
});

test("no number is used again after a crash (invariant 3)", () => {
  for (const survive of ["none", "all"] as const) {
    for (let count = 0, isWhole = false; !isWhole; count++) {
      const client = harness();
      client.call(take);
      client.call(take);
      const cut = client.callAndCrash(count, survive);
      isWhole = cut.isWhole;
      const before = client.asked.map(({ request }) => request.request);
      client.call(take);
      const highest = Math.max(...before);
      assertThat(
        client.lastNumber > highest,
        `c1 sent requests ${[...new Set(before)].join(", ")}, crashed ${cut.when}, started again, and sent a new call as request ${client.lastNumber}. The server may take it for a copy of the old one.`,
      );
    }
  }
});

test("oldest is the smallest number that the client is waiting for", () => {
  const client = harness();
  const numbers = [1, 2, 3].map(() => {
    client.call(take, 5000);
    return client.lastNumber;
  }) as [number, number, number];
  const oldestNow = (): number => {
    client.call(take, 5000);
    return client.asked.at(-1)?.request.oldest ?? -1;
  };
  assertEqual(
    oldestNow(),
    numbers[0],
    `oldest in a request that c1 sends while it waits for ${numbers.join(", ")} and this one`,
  );
  client.counted(numbers[1], 3);
  assertEqual(
    oldestNow(),
    numbers[0],
    `oldest after the answer to request ${numbers[1]}, while c1 waits for ${numbers[0]}`,
  );
  client.counted(numbers[0], 5);
  assertEqual(
    oldestNow(),
    numbers[2],
    `oldest after the answers to requests ${numbers[0]} and ${numbers[1]}`,
  );
  const before = client.asked.length;
  client.advance(1500);
  const copy = client.asked.slice(before).find(({ request }) => request.request === numbers[2]);
  assertEqual(
    copy?.request.oldest,
    numbers[2],
    `oldest in a copy of request ${numbers[2]} that is sent after those answers`,
  );
});

test("after a crash, the client waits for nothing from before", () => {
  const client = harness();
  client.call(take);
  client.crashAndRestart();
  client.advance(3000);
  client.call(take);
  assertEqual(
    client.asked.at(-1)?.request.oldest,
    client.lastNumber,
    "oldest in the first request after a restart",
  );
});

test("a wait is from 1 ms to capMs, and the first one at most three times baseMs", () =>
  checkLimits(exercise.Client));

test("a request is sent again until it is answered", () => {
  const client = harness();
  client.call(take, 10_000);
  client.advance(9900);
  const lastMs = client.asked.at(-1)?.ms ?? 0;
  assertThat(
    lastMs >= 9000,
    `c1 asked ${timesOf(client.asked)} and then no more, though the call had 10,000 ms and no wait is longer than 800 ms.`,
  );
});

test("on average, each wait is at least half as long again as the one before", () =>
  checkGrowth(exercise.Client));
test("waits that have come near capMs stay there", () => checkPlateau(exercise.Client));
test("clients that begin together don't retry together", () => checkSpread(exercise.Client));

test("a request isn't sent again after its answer", () => {
  const client = harness();
  client.call(take);
  client.advance(300);
  client.counted(client.lastNumber, 4);
  const before = client.asked.length;
  client.advance(4000);
  assertThat(
    client.asked.length === before,
    `Request ${client.lastNumber} was answered at 300 ms, and c1 sent it again at ${client.asked[before]?.ms} ms.`,
  );
});

test("Counted ends a call as ok, with its value", () => {
  const client = harness();
  const call = client.call(take);
  client.advance(20);
  client.counted(client.lastNumber, 4);
  assertEqual(
    endsOf(client),
    [{ call, outcome: "ok", value: 4 }],
    "What c1 told its program after Counted 4",
  );
});

test("Refused ends a call as fail (invariant 4)", () => {
  const client = harness();
  const call = client.call(take);
  client.advance(20);
  client.refused(client.lastNumber);
  assertEqual(
    endsOf(client),
    [{ call, outcome: "fail", value: null }],
    "What c1 told its program after Refused",
  );
});

test("after silence until the deadline, the outcome is info (invariants 4 and 5)", () => {
  for (const withinMs of [700, 1234]) {
    const client = harness();
    client.call(take, withinMs);
    client.advance(withinMs - 1);
    assertThat(
      client.done.length === 0,
      `The call had ${withinMs} ms, and c1 ended it as ${client.done[0]?.outcome} after ${client.done[0]?.ms} ms: a reply could still have come in time.`,
    );
    client.advance(1);
    const [end] = client.done;
    assertThat(
      end !== undefined,
      `The call had ${withinMs} ms, they have passed without a reply, and c1 has told its program nothing.`,
    );
    assertThat(
      end.outcome === "info" && end.value === null,
      `No reply came in ${withinMs} ms, and c1 told its program "${end.outcome}" with value ${end.value}. c1 can't know whether s1 has taken the seats: a lost reply looks like a lost request.`,
    );
    client.advance(5000);
    const again = client.asked.find(({ ms }) => ms > withinMs);
    assertThat(
      again === undefined,
      `The call ended at ${withinMs} ms, and c1 asked again at ${again?.ms} ms.`,
    );
  }
});

test("a call ends once", () => {
  const client = harness();
  const first = client.call(take);
  const number = client.lastNumber;
  client.advance(100);
  client.counted(number, 4);
  client.counted(number, 4);
  client.advance(5000);
  assertThat(
    endsOf(client).length === 1,
    `The reply to ${first} came twice, and c1 told its program ${client.done.length} times how it ended.`,
  );
  client.call(take, 500);
  client.advance(500);
  client.counted(client.lastNumber, 2);
  assertThat(
    endsOf(client).length === 2,
    `The second call ended as info at its deadline. Then its reply came, and c1 told its program again: ${JSON.stringify(endsOf(client).at(-1))}.`,
  );
});

test("a reply ends the call whose request has its number, and no other (invariant 1)", () => {
  const client = harness();
  const first = client.call({ type: "Read", counter: "seats" });
  const one = client.lastNumber;
  const second = client.call({ type: "Read", counter: "rows" });
  const two = client.lastNumber;
  client.counted(two, 22);
  assertEqual(
    endsOf(client),
    [{ call: second, outcome: "ok", value: 22 }],
    `What c1 told its program after the reply to request ${two}`,
  );
  client.counted(one, 11);
  assertEqual(
    endsOf(client)[1],
    { call: first, outcome: "ok", value: 11 },
    `What c1 told its program after the reply to request ${one}`,
  );
  const third = client.call({ type: "Read", counter: "seats" }, 400);
  client.counted(one, 99);
  client.refused(two);
  assertThat(
    endsOf(client).length === 2,
    `c1 waits for the reply to request ${client.lastNumber} (${third}). A second copy of the reply to request ${one} came, and c1 took it: it told its program ${JSON.stringify(endsOf(client)[2])}.`,
  );
  client.advance(400);
  assertEqual(
    endsOf(client)[2],
    { call: third, outcome: "info", value: null },
    `How ${third}, which got no reply, ended`,
  );
});

test("a reply to a request from before a crash ends no call (invariants 1 and 3)", () => {
  const client = harness();
  client.call({ type: "Read", counter: "rows" });
  const old = client.lastNumber;
  client.crashAndRestart();
  client.call({ type: "Read", counter: "seats" });
  client.counted(old, 77);
  assertThat(
    endsOf(client).length === 0,
    `Before it crashed, c1 asked for rows (request ${old}). After its restart it asked for seats (request ${client.lastNumber}), and then the old reply came: c1 told its program that seats is ${client.done[0]?.value}.`,
  );
});

test("an old timer doesn't touch a call that is still waiting", () => {
  const client = harness();
  client.call(take);
  const stale = client.node.timers.map(({ timer }) => timer);
  client.counted(client.lastNumber, 4);
  const second = client.call(take);
  for (const timer of stale) client.fire(timer);
  const wrong = client.done.find(({ call }) => call === second);
  assertThat(
    wrong === undefined,
    `A timer of the first call, which was over, ran out while the second waited, and c1 told its program that the second is ${wrong?.outcome}.`,
  );
  assertThat(
    endsOf(client).length === 1,
    `A timer of the first call ran out after its end, and c1 ended it a second time, as ${client.done[1]?.outcome}.`,
  );
  const repeated = client.asked.filter(({ request }) => request.request !== client.lastNumber).length;
  assertThat(
    repeated === 1,
    "A timer of the first call ran out after its end, and c1 sent that request again.",
  );
});

test("open calls don't keep each other from being sent again", () => checkTogether(exercise.Client));

test("slow and dead look alike until the reply arrives (invariant 4)", () => {
  checkTwins(exercise);
  runScenario(scenarios.slow, exercise, { seed: twinSeed });
  runScenario(scenarios.dead, exercise, { seed: twinSeed });
});

test("if replies get lost, a call still ends with the truth", () => {
  runScenario(scenarios.lost, exercise);
});

test("every call ends once, in time and with the truth, whatever goes wrong", async () => {
  await fuzz(scenarios.retry, exercise);
});
