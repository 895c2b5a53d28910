import { test } from "vitest";
import type { Exercise, Operation } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { twinSeed } from "./cluster/scripted-scenarios.ts";
import { scenarios } from "./scenarios.ts";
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

function waitsOf(asked: readonly Asked[]): number[] {
  return asked.slice(1).map(({ ms }, i) => ms - (asked[i] as Asked).ms);
}

// Every wait lies between 1 ms and capMs, and the first within three times baseMs.
test("a wait is from 1 ms to capMs, and the first one at most three times baseMs", () => {
  const Client = exercise.Client;
  for (let seed = 1; seed <= 30; seed++) {
    const client = new ClientHarness(Client, seed);
    client.call(take, 8000);
    client.advance(7999);
    const waits = waitsOf(client.asked);
    assertThat(waits.length > 0, "c1 had no reply in 8,000 ms and asked only once.");
    const first = waits[0] as number;
    assertThat(
      first <= 150,
      `With baseMs 50, c1 waited ${first} ms before its first retry: 150 ms is the most.`,
    );
    const longest = Math.max(...waits);
    assertThat(
      longest <= 800,
      `With capMs 800, c1 waited ${longest} ms between two copies: it sent them ${timesOf(client.asked)}.`,
    );
    const shortest = Math.min(...waits);
    assertThat(
      shortest >= 1,
      `c1 sent two copies of one request at the same moment: ${timesOf(client.asked)}.`,
    );
  }
});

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

/** The first waits of many clients that ask at the same moment. */
function firstWaits(Client: Exercise["Client"], clientCount: number, waitCount: number): number[][] {
  return Array.from({ length: clientCount }, (_, i) => {
    const config = { server: "s1", baseMs: 10, capMs: 100_000 };
    const client = new ClientHarness(Client, 1000 + i, config);
    client.call(take, 1_000_000);
    while (client.asked.length <= waitCount && client.node.nowMs < 900_000) client.advance(200);
    return waitsOf(client.asked).slice(0, waitCount);
  });
}

// Waits grow, on average over many clients.
test("on average, each wait is at least half as long again as the one before", () => {
  const Client = exercise.Client;
  const all = firstWaits(Client, 300, 5);
  assertThat(
    all.every((waits) => waits.length === 5),
    "A client that had no reply for 900,000 ms sent fewer than six copies.",
  );
  const means = [0, 1, 2, 3, 4].map((k) =>
    Math.round(all.reduce((sum, waits) => sum + (waits[k] as number), 0) / all.length),
  );
  for (let k = 1; k < means.length; k++) {
    assertThat(
      (means[k] as number) >= 1.35 * (means[k - 1] as number),
      `300 clients with baseMs 10 and capMs 100,000 waited, on average, ${means.join(", ")} ms between their first copies: the waits should grow by half at least, until capMs is near.`,
    );
  }
});

// A call that waits for long is sent again as seldom at its end as in its middle.
test("waits that have come near capMs stay there", () => {
  const Client = exercise.Client;
  const all = Array.from({ length: 10 }, (_, i) => {
    const client = new ClientHarness(Client, 2000 + i);
    client.call(take, 60_000);
    client.advance(59_000);
    return waitsOf(client.asked);
  });
  const count = Math.min(...all.map((waits) => waits.length));
  for (let k = 8; k + 8 <= count; k += 4) {
    const some = all.flatMap((waits) => waits.slice(k, k + 8));
    const mean = Math.round(some.reduce((sum, wait) => sum + wait, 0) / some.length);
    assertThat(
      mean >= 200,
      `With baseMs 50 and capMs 800, 10 clients waited ${mean} ms on average after their copies ${k + 1} to ${k + 8}: waits that have come near capMs should stay there, at 200 ms or more on average.`,
    );
  }
});

function mostCommon(values: readonly number[]): { value: number; count: number } {
  const counts = new Map<number, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const [[value, count]] = [...counts].sort((a, b) => b[1] - a[1]) as [[number, number]];
  return { value, count };
}

// Clients that begin together wait for different times.
test("clients that begin together don't retry together", () => {
  const Client = exercise.Client;
  const all = firstWaits(Client, 40, 3);
  for (const [k, name] of [
    [0, "first"],
    [2, "third"],
  ] as const) {
    const waits = all.map((each) => each[k] as number);
    const different = new Set(waits).size;
    const common = mostCommon(waits);
    assertThat(
      different >= (k === 0 ? 6 : 15),
      `40 clients lost a server at the same moment. Before their ${name} retry, ${common.count} of them waited ${common.value} ms: they come back as one crowd. A wait is drawn from ctx.random.`,
    );
  }
});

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

/** However many calls wait, the next one is sent without a wait. */
function checkAtOnce(Client: Exercise["Client"]): void {
  const client = new ClientHarness(Client);
  for (let count = 1; count <= 100; count++) {
    client.call(take);
    assertThat(
      client.asked.length === count,
      `The program made ${count} calls at 0 ms, and c1 should have sent ${count} requests at once: it sent ${client.asked.length}.`,
    );
  }
}

function copiesOf(client: ClientHarness, number: number, sinceMs = -1): Asked[] {
  return client.asked.filter(({ ms, request }) => ms > sinceMs && request.request === number);
}

function checkAfterAnEnd(Client: Exercise["Client"], seed: number): void {
  const client = new ClientHarness(Client, seed);
  client.call(take);
  const one = client.lastNumber;
  const call = client.call(take);
  const two = client.lastNumber;
  client.counted(one, 4);
  const before = copiesOf(client, two).length;
  client.advance(1000);
  assertThat(
    copiesOf(client, two).length > before || client.done.some((done) => done.call === call),
    `c1 waited for the replies to requests ${one} and ${two}, and that to ${one} came. In the next 1,000 ms c1 did not send request ${two} again: does the end of one call stop the retries of another?`,
  );
}

/** Every call keeps to the limits, however many wait. */
function checkEachWait(client: ClientHarness): void {
  const nowMs = client.node.nowMs;
  for (const number of new Set(client.asked.map(({ request }) => request.request))) {
    const copies = copiesOf(client, number);
    const times = [...copies.map(({ ms }) => ms), nowMs];
    for (let k = 1; k < times.length; k++) {
      const waitMs = (times[k] as number) - (times[k - 1] as number);
      const limitMs = k === 1 ? 150 : 800;
      assertThat(
        waitMs <= limitMs,
        `While other calls waited too, c1 sent request ${number} ${timesOf(copies)}, until ${nowMs} ms. After copy ${k} it waited ${waitMs} ms, and should have asked again within ${limitMs} ms: each call has waits of its own.`,
      );
    }
  }
}

// Each call that waits is sent again in its own time, whatever other calls begin or end.
test("open calls don't keep each other from being sent again", () => {
  const Client = exercise.Client;
  checkAtOnce(Client);
  for (let seed = 1; seed <= 5; seed++) {
    checkAfterAnEnd(Client, seed);
    const [quiet, busy] = [new ClientHarness(Client, seed), new ClientHarness(Client, seed)];
    for (const client of [quiet, busy]) {
      client.call(take, 9000);
      client.advance(3000);
    }
    const first = busy.lastNumber;
    quiet.advance(2000);
    for (let ms = 0; ms < 2000; ms += 20) {
      busy.call(take, 9000);
      busy.advance(20);
    }
    checkEachWait(busy);
    const [alone, among] = [quiet, busy].map((client) => copiesOf(client, first, 3000).length) as [
      number,
      number,
    ];
    assertThat(
      among <= 3 * alone + 10,
      `c1 waited for the reply to request ${first}. From 3,000 to 5,000 ms it sent ${alone} copies of it; when another call began every 20 ms, it sent ${among}: each call has waits of its own.`,
    );
  }
});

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
