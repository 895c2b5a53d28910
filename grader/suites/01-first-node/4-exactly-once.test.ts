import { test } from "vitest";
import type { Exercise, Request } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { clientNames, counterNames } from "./unit/names.ts";
import { addOf, type Make, manyClients, remains, ServerHarness, told } from "./unit/server-harness.ts";

const exercise: Exercise = work;

const make = () => new exercise.OnceServer();

function harness(): ServerHarness {
  return new ServerHarness(make);
}

test("the first copy of an Add is done, and gets an answer", () => {
  const server = harness();
  const first = server.add("c1", 1, "seats", 5);
  assertEqual(
    told(first),
    "Counted 5 to c1 (request 1)",
    "What s1 sent after c1 added 5 to seats, which was 0",
  );
  const second = server.add("c1", 2, "seats", -7);
  assertEqual(told(second), "Refused to c1 (request 2)", "What s1 sent when c1 would take 7 from 5 seats");
  assertEqual(server.readValue("seats"), 5, "seats, after 5 were added and 7 were refused");
  const third = server.add("c1", 3, "seats", -5);
  assertEqual(told(third), "Counted 0 to c1 (request 3)", "What s1 sent when c1 took all of 5 seats");
});

test("a later copy changes nothing and gets the same answer (invariant 6)", () => {
  const server = harness();
  const first = server.add("c1", 1, "seats", 5);
  server.add("c2", 9, "seats", 10, 1);
  const again = server.add("c1", 1, "seats", 5);
  const value = server.readValue("seats");
  assertThat(
    value === 15,
    `c1 added 5, c2 added 10, and a copy of c1's request 1 came: seats is ${value}, not 15.`,
  );
  assertEqual(told(again), told(first), "The answer to the copy of request 1, after c2 had added 10");
});

test("a refused Add stays refused (invariants 4 and 6)", () => {
  const server = harness();
  server.add("c1", 1, "seats", -3);
  server.add("c2", 9, "seats", 10, 1);
  const again = server.add("c1", 1, "seats", -3);
  assertThat(
    again[0]?.message.type === "Refused" && server.readValue("seats") === 10,
    `c1 was Refused when it would take 3 from 0 seats, and believes that they never will be taken. Then c2 added 10, and a copy of the refused request came: s1 sent ${told(again)}, and seats is ${server.readValue("seats")}.`,
  );
});

test("an Add that was done stays done (invariant 6)", () => {
  const server = harness();
  server.add("c1", 1, "seats", 10);
  const first = server.add("c1", 2, "seats", -10, 1);
  assertEqual(
    told(first),
    "Counted 0 to c1 (request 2)",
    "The answer to request 2, which took all of 10 seats",
  );
  const again = server.add("c1", 2, "seats", -10, 1);
  assertEqual(told(again), told(first), "The answer to a copy of request 2");
  server.add("c2", 9, "seats", 25, 1);
  const late = server.add("c1", 2, "seats", -10, 1);
  const value = server.readValue("seats");
  assertThat(
    value === 25 && told(late) === told(first),
    `c1's request 2 took all of 10 seats and was told Counted 0. c2 added 25, and a copy of request 2 came: s1 sent ${told(late)}, and seats is ${value}, not 25.`,
  );
});

test("two requests of one client don't mix (invariant 6)", () => {
  const server = harness();
  const first = server.add("c1", 1, "seats", 1);
  const second = server.add("c1", 2, "seats", 2, 1);
  const third = server.add("c1", 3, "seats", 4, 1);
  assertEqual(
    told(third),
    "Counted 7 to c1 (request 3)",
    "The answer to c1's third request, while it still waits for its first",
  );
  const copies = [addOf(1, "seats", 1), addOf(2, "seats", 2, 1), addOf(3, "seats", 4, 1)].map((copy) =>
    server.node.receive("c1", copy),
  );
  const value = server.readValue("seats");
  assertThat(
    value === 7,
    `c1 waits for requests 1, 2 and 3, which added 1, 2 and 4. Copies of all three came: seats is ${value}, not 7.`,
  );
  for (const [i, answer] of [first, second, third].entries()) {
    assertEqual(
      told(copies[i] ?? []),
      told(answer),
      `The answer to the copy of request ${i + 1}, for which c1 still waits`,
    );
  }
});

test("the same number from two clients means two requests (invariant 6)", () => {
  const server = harness();
  server.add("c1", 1, "seats", 5);
  const other = server.add("c2", 1, "seats", 2);
  assertEqual(
    told(other),
    "Counted 7 to c2 (request 1)",
    "The answer to c2's request 1, which adds 2, after c1's request 1 added 5",
  );
  const again = server.add("c1", 1, "seats", 5);
  assertEqual(told(again), "Counted 5 to c1 (request 1)", "The answer to a copy of c1's request 1");
});

test("a Read returns the present value and changes nothing", () => {
  const server = harness();
  server.add("c1", 1, "seats", 5);
  const read: Request = { type: "Read", request: 2, oldest: 2, counter: "seats" };
  assertEqual(
    told(server.node.receive("c1", read)),
    "Counted 5 to c1 (request 2)",
    "The answer to a Read of seats, which is 5",
  );
  server.add("c2", 1, "seats", 1);
  const sent = server.read("c2", 2, "seats");
  assertEqual(told(sent), "Counted 6 to c2 (request 2)", "The answer to a Read of seats, which is 6 by now");
});

test("the server recognizes a copy after a crash (invariant 6)", () => {
  const server = harness();
  const answers = [
    server.add("c1", 1, "seats", 5),
    server.add("c1", 2, "seats", -9, 1),
    server.add("c2", 1, "seats", 3),
  ];
  server.crashAndRestart();
  assertEqual(
    server.readValue("seats"),
    8,
    "seats, which c2 was told is 8, after s1 crashed and started again",
  );
  const again = [
    server.add("c1", 1, "seats", 5),
    server.add("c1", 2, "seats", -9, 1),
    server.add("c2", 1, "seats", 3),
  ];
  for (const [i, answer] of answers.entries()) {
    assertEqual(
      told(again[i] ?? []),
      told(answer),
      "The answer to a copy that came after s1 had crashed and started again",
    );
  }
  const value = server.readValue("seats");
  assertThat(
    value === 8,
    `5 and 3 were added, s1 crashed, and copies of all requests came: seats is ${value}, not 8.`,
  );
});

test("the change of an Add and its answer are safe together or not at all (invariants 2 and 6)", () => {
  for (const survive of remains) {
    for (let count = 0, isWhole = false; !isWhole; count++) {
      const server = harness();
      server.add("c2", 1, "seats", 1);
      const cut = server.addAndCrash("c1", addOf(1, "seats", 5), count, survive);
      isWhole = cut.isWhole;
      const between = server.readValue("seats");
      const again = server.add("c1", 1, "seats", 5);
      const value = server.readValue("seats");
      const story = `seats was 1. s1 got request 1 of c1, which adds 5, and crashed ${cut.when}; seats was ${between} then. A copy of the request came, s1 sent ${told(again)}, and seats is ${value}`;
      assertThat(
        value !== 11,
        `${story}: the Add was done twice. The value was on the disk without the memory of the request.`,
      );
      assertThat(
        value === 6,
        `${story}, not 6: the Add is lost. The memory of the request was on the disk without its value.`,
      );
      assertEqual(told(again), "Counted 6 to c1 (request 1)", "The answer to the copy after the crash");
    }
  }
});

test("no answer leaves before it is safe (invariants 2 and 4)", () => {
  for (const survive of ["none", "all"] as const) {
    for (let count = 0, isWhole = false; !isWhole; count++) {
      const server = harness();
      server.add("c2", 1, "seats", 1);
      const done = server.addAndCrash("c1", addOf(1, "seats", 5), count, survive);
      isWhole = done.isWhole;
      const value = server.readValue("seats");
      assertThat(
        done.sent.length === 0 || value === 6,
        `s1 sent ${told(done.sent)} and crashed ${done.when}. After its restart seats is ${value}: the answer left before its value was safe.`,
      );
    }
    for (let count = 0, isWhole = false; !isWhole; count++) {
      const server = harness();
      const refused = server.addAndCrash("c1", addOf(1, "seats", -5), count, survive);
      isWhole = refused.isWhole;
      if (refused.sent.length === 0) continue;
      server.add("c2", 1, "seats", 9);
      const again = server.add("c1", 1, "seats", -5);
      assertThat(
        again[0]?.message.type === "Refused",
        `s1 refused request 1 of c1 and crashed ${refused.when}. After its restart c2 added 9 seats, a copy of request 1 came, and s1 sent ${told(again)}: the refusal was not safe on the disk when it left.`,
      );
    }
  }
});

test("an answer is kept while its client waits for it, however old it is (invariant 7)", () => {
  const server = harness();
  server.add("c1", 1, "seats", 5);
  for (let hour = 1; hour <= 48; hour++) {
    server.node.advance(3_600_000);
    if (hour % 24 !== 0) continue;
    for (let i = 1; i <= 200; i++) server.add("c2", hour * 1000 + i, "rows", 1);
    const again = server.add("c1", 1, "seats", 5);
    const value = server.readValue("seats");
    assertThat(
      value === 5 && told(again) === "Counted 5 to c1 (request 1)",
      `c1 still waits for the answer to request 1. A copy of it came ${hour} hours after the first, and s1 sent ${told(again)}; seats is ${value}, not 5.`,
    );
  }
});

test("an answer is forgotten when its client no longer waits for it (invariant 7)", () => {
  const server = harness();
  for (let number = 1; number <= 600; number++) {
    server.add("c1", number, "seats", number % 5 === 0 ? -1_000_000 : 1);
    if (number % 3 === 0) server.add("c2", number, "rows", 1, number - 6);
    if (number % 50 !== 0) continue;
    const size = sizeOf(server);
    // Two counters, two clients (an observer reads too), and at most four answers that are waited for.
    const limit = 2000 + 200 * (2 + 3 + 4);
    assertThat(
      size <= limit,
      `After ${number} requests of c1, which waits for one answer at a time, and ${Math.floor(number / 3)} of c2, which waits for at most three, the disk holds ${size} characters: ${limit} would be enough for the counters and for what is waited for.`,
    );
  }
});

function sizeOf(server: ServerHarness): number {
  const { records: cells, entries } = server.node.disk;
  return JSON.stringify([...cells]).length + JSON.stringify(entries).length;
}

/** A crash may fall into the forgetting: what is forgotten then must be known as old. */
function checkCut(make: Make): void {
  for (const survive of remains) {
    for (let count = 0, isWhole = false; !isWhole; count++) {
      const server = new ServerHarness(make);
      server.add("c1", 1, "seats", 5);
      const cut = server.addAndCrash("c1", addOf(2, "seats", 20), count, survive);
      isWhole = cut.isWhole;
      const before = server.readValue("seats");
      server.add("c1", 1, "seats", 5);
      const value = server.readValue("seats");
      assertThat(
        value === before,
        `c1's request 1 added 5 to seats. Request 2 said that c1 waits for nothing below 2, and s1 crashed ${cut.when}. After its restart seats was ${before}. Then a late copy of request 1 came, and seats is ${value}: the answer was forgotten before it was safe on the disk that request 1 is old.`,
      );
    }
  }
}

test("a late copy below oldest does nothing (invariant 6)", () => {
  const server = harness();
  server.add("c1", 1, "seats", 5);
  server.add("c1", 2, "rows", 1, 2);
  const late = server.add("c1", 1, "seats", 5);
  const value = server.readValue("seats");
  assertThat(
    value === 5,
    `c1's request 1 added 5 to seats. Its request 2, for rows, said that it waits for nothing below 2. Then a late copy of request 1 came, and seats is ${value}, not 5: the Add was done again.`,
  );
  assertEqual(
    told(late),
    "nothing",
    "What s1 sent for a late copy of request 1, whose answer c1 no longer waits for",
  );
  server.crashAndRestart();
  server.add("c1", 1, "seats", 5);
  assertEqual(
    server.readValue("seats"),
    5,
    "seats, after s1 crashed, started again, and got one more late copy of request 1",
  );
  checkCut(make);
});

test("a late message doesn't bring back an older oldest (invariant 6)", () => {
  const server = harness();
  server.add("c1", 1, "seats", 1);
  server.add("c1", 4, "seats", 2, 4);
  server.add("c1", 5, "seats", 4, 1);
  server.add("c1", 1, "seats", 1);
  server.add("c1", 2, "seats", 8, 1);
  const value = server.readValue("seats");
  assertThat(
    value === 7,
    `A copy of c1's request 4 said oldest: 4. Request 5, which c1 had sent before that copy, said oldest: 1 and came after it; then came late copies of requests 1 and 2. They do nothing, so seats should be 7, and is ${value}.`,
  );
});

// Of two requests that overtake each other, both are done.
test("a request that isn't below oldest is done, in whatever order it arrives (invariant 6)", () => {
  for (const oldest of [4, 3]) {
    const server = new ServerHarness(make);
    for (const request of [1, 2, 3]) server.add("c1", request, "seats", 1);
    const add = (request: 4 | 5) =>
      server.add("c1", request, "seats", request === 4 ? 100 : 10, request === 4 ? oldest : 4);
    const story = `seats was 3. c1 sent request 4, which adds 100 and says oldest: ${oldest}, and then request 5, which adds 10 and says oldest: 4. Request 5 arrived first.`;
    assertEqual(told(add(5)), "Counted 13 to c1 (request 5)", `${story} The answer to it`);
    const fourth = add(4);
    const value = server.readValue("seats");
    assertThat(
      told(fourth) === "Counted 113 to c1 (request 4)" && value === 113,
      `${story} Then request 4 came, for the first time. No oldest was above 4, so c1 waits for it, and it is done: seats should be 113. s1 sent ${told(fourth)}, and seats is ${value}.`,
    );
    const copies = [...add(4), ...add(5)];
    assertEqual(
      told(copies),
      "Counted 113 to c1 (request 4), Counted 13 to c1 (request 5)",
      `${story} Then request 4 came, and then copies of 4 and 5. The answers to the copies`,
    );
    assertEqual(
      server.readValue("seats"),
      113,
      `${story} Then request 4 came, and then copies of 4 and 5. seats`,
    );
  }
});

// Which answers are kept depends on the size of a number, not on how it is written.
test("an answer from oldest on is kept, whatever its number (invariant 7)", () => {
  for (const number of [8, 98, 4]) {
    const server = new ServerHarness(make);
    for (const request of [number, number + 1, number + 2]) server.add("c1", request, "seats", 1, number);
    const oldest = number + 1;
    server.add("c1", number + 3, "seats", 1, oldest);
    for (const request of [oldest, number + 2]) {
      const again = server.add("c1", request, "seats", 1, number);
      const value = server.readValue("seats");
      const answer = `Counted ${request - number + 1} to c1 (request ${request})`;
      const asText =
        String(request) < String(oldest)
          ? ` As text, "${request}" comes before "${oldest}"; as numbers, it does not.`
          : "";
      assertThat(
        told(again) === answer && value === 4,
        `c1's requests ${number}, ${number + 1}, ${number + 2} and ${number + 3} added 1 each, and the last one said oldest: ${oldest}. A copy of request ${request}, for whose answer c1 still waits, came: s1 should send ${answer} and leave seats at 4. It sent ${told(again)}, and seats is ${value}.${asText}`,
      );
    }
  }
});

// Many answers of one client, and the answers of many clients, are all waited for, also after a crash.
test("an answer is kept while its client waits for it, however many there are (invariant 7)", () => {
  const server = new ServerHarness(make);
  const asked = [
    ...Array.from({ length: 200 }, (_, i) => ({ from: "c1", add: addOf(i + 1, "seats", 1, 1) })),
    ...manyClients.map((from) => ({ from, add: addOf(1, "seats", 1) })),
  ];
  const answers = asked.map(({ from, add }) => told(server.node.receive(from, add)));
  for (const when of ["", "Then s1 crashed and started again. "]) {
    if (when !== "") server.crashAndRestart();
    for (const [i, { from, add }] of asked.entries()) {
      const again = told(server.node.receive(from, add));
      assertThat(
        again === answers[i],
        `c1 waits for the answers to its requests 1 to 200, and ${manyClients.length} other clients wait for one each. ${when}A copy of request ${add.request} of ${from} came, and s1 should send ${answers[i]} again: it sent ${again}.`,
      );
    }
  }
  assertEqual(
    server.readValue("seats"),
    asked.length,
    `seats, after ${asked.length} requests added 1 each, and copies came`,
  );
});

// The name of one client may be the beginning of the name of another.
test("two clients don't mix, whatever their names (invariants 6 and 7)", () => {
  for (const [i, long] of clientNames.entries()) {
    const short = clientNames[i - 1];
    if (short === undefined) continue;
    const server = new ServerHarness(make);
    server.add(short, 11, "seats", 5);
    const first = server.add(long, 1, "seats", 2);
    assertEqual(
      told(first),
      `Counted 7 to ${long} (request 1)`,
      `The answer to request 1 of ${long}, which adds 2, after request 11 of ${short} has added 5`,
    );
    server.add(short, 12, "seats", 1);
    const again = server.add(long, 1, "seats", 2);
    const value = server.readValue("seats");
    assertThat(
      told(again) === told(first) && value === 8,
      `${short}'s request 12 said that ${short} waits for nothing below 12. Then a copy of request 1 of ${long} came, which still waits for it: s1 should send ${told(first)} and leave seats at 8. It sent ${told(again)}, and seats is ${value}: what ${short} needs no longer, ${long} may need.`,
    );
  }
});

// What a server remembers, of whom, and under which names.

// A counter may be called like a client, or like any cell that the server has on its disk.
test("a counter may have any name", () => {
  const server = new ServerHarness(make);
  const first = server.add("c1", 1, "seats", 5);
  server.add("c2", 1, "seats", -50);
  const names = new Set([...server.node.disk.records.keys(), ...counterNames]);
  names.delete("seats");
  for (const [i, name] of [...names].entries()) {
    const before = server.readValue(name);
    assertThat(
      before === 0,
      `A counter is called "${name}". No client has added to it, so a Read should be told 0, not ${JSON.stringify(before)}: what else is in that cell of the disk?`,
    );
    const added = server.add("c3", i + 1, name, 3);
    assertEqual(
      told(added),
      `Counted 3 to c3 (request ${i + 1})`,
      `The answer when c3 adds 3 to the counter "${name}"`,
    );
    for (const when of ["", ", s1 crashed and started again,"]) {
      if (when !== "") server.crashAndRestart();
      const again = server.add("c1", 1, "seats", 5);
      const [value, seats] = [server.readValue(name), server.readValue("seats")];
      assertThat(
        told(again) === told(first) && value === 3 && seats === 5,
        `c1's request 1 added 5 to seats. c3 added 3 to a counter called "${name}"${when} and a copy of c1's request 1 came. s1 sent ${told(again)}, seats is ${seats} (it should be 5), and "${name}" is ${JSON.stringify(value)} (it should be 3): cells of two kinds need names that cannot meet.`,
      );
    }
  }
});

test("after a lost reply, nothing counts twice", () => {
  runScenario(scenarios.copies, exercise);
});

test("after a crash between the disk and the reply, nothing counts twice", () => {
  runScenario(scenarios.between, exercise);
});

test("every Add counts at most once and every answer is true, whatever goes wrong", async () => {
  await fuzz(scenarios.once, exercise);
});
