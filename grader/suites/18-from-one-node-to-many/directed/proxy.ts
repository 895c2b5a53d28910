/* The proxy is supplied, but a learner edits its methods, and may replace its RPC client. */
import { assertThat, checkIdsAfterEarlyCrash, fail, largeCount, vary } from "#engine/testkit/index.ts";
import { jsonEquals } from "#lib/check";
import { app } from "#lib/sim";
import type { Exercise, GatewayMessage } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import { GatewayHarness, type SentRequest } from "./gateway-harness.ts";

/** Returns the requests for a boot's Puts. One boot has enough to use up a block of reserved IDs. */
function sendPuts(harness: GatewayHarness, boot: number): SentRequest[] {
  const count = boot === 11 && harness.node.self === "g2" ? largeCount : 12;
  for (let i = 0; i < count; i++) harness.put(vary("x"), `boot ${boot}`);
  return harness.takeRequests();
}

/** Checks that no two requests share an ID, across gateways and crashes. */
export function checkUniqueIds(work: Exercise): void {
  const firstUses = new Map<
    string,
    { readonly self: string; readonly boot: number; readonly sent: SentRequest }
  >();
  for (const self of ["g1", "g11", "g2", "g111"]) {
    const harness = new GatewayHarness(work, [], self);
    for (let boot = 1; boot <= 12; boot++) {
      const earlierCount = firstUses.size;
      for (const sent of sendPuts(harness, boot)) {
        const { id } = sent.request;
        const first = firstUses.get(id);
        // A gateway may retransmit early, or persist its pending requests and resend them after a crash.
        if (first && !(first.self === self && jsonEquals(first.sent, sent)))
          fail(
            anomalies.idCollision.of(id, first.self, self),
            `${JSON.stringify(id)} was used by ${first.self} in boot ${first.boot} ` +
              `and by ${self} in boot ${boot}. The store would discard the second Write as a duplicate`,
          );
        if (!first) firstUses.set(id, { self, boot, sent });
      }
      assertThat(
        firstUses.size > earlierCount,
        anomalies.stalledRequest.of(self),
        `${self} received several Puts, but sent no Write`,
      );
      harness.node.crash();
      // A gateway can also crash while it is starting.
      for (let count = 0; count < 3; count++) harness.crashDuringStart(count);
      harness.restart();
    }
  }
  for (const type of ["Put", "Get"] as const)
    checkIdsAfterEarlyCrash<GatewayMessage>({
      start: () => new GatewayHarness(work),
      listRequests: (round) =>
        [10 * round + 1, 10 * round + 2].map((seq) => {
          const key = vary(`k${seq}`);
          return [app, type === "Put" ? { type, seq, key, value: vary("v") } : { type, seq, key }];
        }),
      readId: (message) => ("id" in message ? message.id : undefined),
      createAnomaly: (id) => anomalies.idCollision.of(id, "g1"),
    });
}

/** Has more Puts in flight at once than any generated run. */
export function checkManyPuts(work: Exercise): void {
  const harness = new GatewayHarness(work);
  for (let i = 0; i < largeCount; i++) harness.put(vary(`k${i}`), vary("v1"));
  harness.finishRequests(`${largeCount} Puts were in flight at once`);
}
