import type { Exercise, Operation } from "#protocol/01-first-node";
import { assertThat } from "../../../testkit/index.ts";
import { type Asked, ClientHarness, timesOf } from "./client-harness.ts";

/* How long a client waits between two copies of a request. */

const take: Operation = { type: "Add", counter: "seats", amount: -2 };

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

/** Every wait lies between 1 ms and capMs, and the first within three times baseMs. */
export function checkLimits(Client: Exercise["Client"]): void {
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
}

/** Each call that waits is sent again in its own time, whatever other calls begin or end. */
export function checkTogether(Client: Exercise["Client"]): void {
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

function copiesOf(client: ClientHarness, number: number, sinceMs = -1): Asked[] {
  return client.asked.filter(({ ms, request }) => ms > sinceMs && request.request === number);
}

/** Waits grow, on average over many clients. */
export function checkGrowth(Client: Exercise["Client"]): void {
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
}

/** A call that waits for long is sent again as seldom at its end as in its middle. */
export function checkPlateau(Client: Exercise["Client"]): void {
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
}

/** Clients that begin together wait for different times. */
export function checkSpread(Client: Exercise["Client"]): void {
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
}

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

function mostCommon(values: readonly number[]): { value: number; count: number } {
  const counts = new Map<number, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const [[value, count]] = [...counts].sort((a, b) => b[1] - a[1]) as [[number, number]];
  return { value, count };
}

function waitsOf(asked: readonly Asked[]): number[] {
  return asked.slice(1).map(({ ms }, i) => ms - (asked[i] as Asked).ms);
}
