import { describe, test } from "vitest";
import { assertEqual, assertThat, fuzz, runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/07-cap";
import { checkSaleCrashes, createOffices, retryMs, runOffices } from "./directed/ticket-offices.ts";
import { type Customer, checkTicketOffices } from "./model/ticket-offices.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

function assertSold({ ok, office, id }: Customer, setup: string): void {
  assertThat(
    ok === true,
    anomalies.missedSale.of(office, id),
    `${setup}. Expected a sale, got ${ok === undefined ? "no reply" : "a rejection"}`,
  );
}

describe("Step 1: Sell your own share", () => {
  test("an office sells its own tickets immediately, even when isolated", () => {
    const offices = createOffices(work, { n1: 2, n2: 1 });
    assertEqual(
      ["n1", "n2", "n1"].map((office) => offices.sell(office).ok ?? "no reply"),
      [true, true, true],
      anomalies.missedSale.of("n1", "n2"),
      "n1 has two tickets and n2 has one, and both are isolated. The immediate results of Sells at n1, n2 and n1",
    );
  });
});

describe("Step 2: The bounded counter", () => {
  test("an isolated office that has sold out asks for tickets until the deadline", () => {
    const offices = createOffices(work, { n1: 2, n2: 1 });
    for (const office of ["n1", "n2", "n1", "n1", "n11"]) offices.sell(office);
    // The model checks each request and reply.
    runOffices(offices, 10 * retryMs, []);
  });

  test("an office without tickets gets some from the others, as often as it needs", () => {
    const offices = createOffices(work, { n1: 6 });
    for (let count = 0; count < 6; count++) {
      const customer = offices.sell("n2");
      runOffices(offices, 2 * retryMs, ["n1", "n2"]);
      assertSold(
        customer,
        `n1 started with 6 tickets, and is connected to n2 for ${2 * retryMs} ms. n2 has sold ${count}, and a customer arrives there`,
      );
    }
  });

  test("a transfer serves every waiting customer that it can", () => {
    const offices = createOffices(work, { n1: 6 });
    const customers = [1, 2, 3].map(() => offices.sell("n2"));
    const request = offices.inFlight.splice(0).findLast(({ to }) => to === "n1");
    if (request) offices.deliver(request);
    runOffices(offices, 30, ["n2"]);
    const before = offices.soldCount;
    offices.sell("n2");
    assertThat(
      before >= customers.length || offices.soldCount === before,
      anomalies.unservedCustomer.of("n2"),
      `three customers were waiting at n2 when a transfer arrived, and it served ${before}. ` +
        "Expected it to have no tickets left, but it sold another as soon as a fourth customer arrived",
    );
  });

  test("a ticket is never lost in transit", () => {
    const lost = createOffices(work, { n1: 1 });
    const customer = lost.sell("n2");
    runOffices(lost, 2 * retryMs, ["n1"]);
    runOffices(lost, 2 * retryMs, ["n1", "n2"]);
    assertSold(
      customer,
      "n1 has the last ticket, and a customer arrives at n2. " +
        `n1's replies are lost for ${2 * retryMs} ms, and then delivered for ${2 * retryMs} ms`,
    );
    const late = createOffices(work, { n1: 1 });
    late.sell("n2");
    runOffices(late, 10, ["n1"]);
    const transfer = late.inFlight.splice(0);
    runOffices(late, 6 * retryMs, []);
    for (const packet of transfer) late.deliver(packet);
    const next = late.sell("n11");
    runOffices(late, 3 * retryMs, ["n2", "n11"]);
    assertSold(
      next,
      "n1's transfer of the last ticket reaches n2 after its customer has timed out. " +
        `Then a customer arrives at n11, which can reach only n2, for ${3 * retryMs} ms`,
    );
  });

  test("an office that has passed its tickets on gets more", () => {
    const offices = createOffices(work, { n1: 6 });
    offices.sell("n2");
    runOffices(offices, 10, ["n1"]);
    const transfer = offices.inFlight.splice(0);
    runOffices(offices, 6 * retryMs, []);
    for (const packet of transfer) offices.deliver(packet);
    for (let count = 0; count < 5; count++) {
      offices.sell("n11");
      runOffices(offices, 6 * retryMs, ["n2", "n11"]);
    }
    const { soldCount } = offices;
    const customer = offices.sell("n2");
    runOffices(offices, 3 * retryMs, ["n1", "n2", "n11"]);
    assertSold(
      customer,
      "n1 started with 6 tickets. Its transfer reached n2 too late for a customer, " +
        `and n11, which could reach only n2, sold ${soldCount}. ` +
        `Then the network heals for ${3 * retryMs} ms, and a customer arrives at n2`,
    );
  });

  test("lost, duplicated and reordered messages never cause overselling", () =>
    checkTicketOffices(work, false, 50));
});

describe("Step 3: Never spend a ticket twice", () => {
  test("a crash during a sale or a transfer never causes overselling", () => {
    checkSaleCrashes(work);
    checkTicketOffices(work, true, 50);
  });
});

describe("The whole part", () => {
  test("the last ticket can be sold at any office", () => {
    runScenario(scenarios.lastTicket, work, { minCompleted: 5 });
  });

  test("every ticket is sold exactly once under random faults", async () => {
    checkSaleCrashes(work);
    await fuzz(scenarios.tickets, work, { minCompleted: 2, runs: 170 });
  });
});
