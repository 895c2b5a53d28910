import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  checkProperty,
  receiveAndSettle,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import * as work from "#work/09-consistency-models";
import { checkGatewayLife } from "./directed/long-life.ts";
import {
  assertDeps,
  checkSession,
  checkSessionKeys,
  checkTokenSize,
  createConfig,
  sendRequest,
  startGateway,
} from "./directed/sessions.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const enabled = ["read your writes"] as const;
const options = { runs: 20 };

/** Sends a gateway a Write, answers its Put twice, and returns its replies to the browser. */
function answerWriteTwice() {
  const gateway = startGateway(work, createConfig(enabled), "g1");
  const { to, message: put } = sendRequest(gateway, {
    type: "Write",
    id: 7,
    key: vary("x"),
    value: vary("Nice!"),
    token: null,
  });
  const response = { type: "PutReply", opId: put.opId, write: { node: to, seq: 1 } } as const;
  return [response, response]
    .flatMap((message) => receiveAndSettle(gateway, to, message))
    .flatMap(({ message }) => (message.type === "Reply" ? [message] : []));
}

describe("Step 1: Forward a request", () => {
  test("a request goes to a replica, and succeeds once that replica answers", () => {
    checkProperty((random) => checkSession(work, random, []), options);
    const ids = answerWriteTwice().map(({ id }) => id);
    assertEqual(
      ids,
      [7],
      (ids.length === 0 ? anomalies.stalledRequest : anomalies.strayReply).of("g1"),
      "g1 got a Write with the ID 7, and the replica's PutReply arrived twice. The IDs in its replies to the browser",
    );
  });

  test("overlapping reads each get one reply, with their own value", () => {
    const gateway = startGateway(work, createConfig(enabled), "g1");
    const reads = [vary("Nice!"), 0, null].map((value, i) => {
      const request = { type: "Read", id: i + 7, key: vary(`k${i}`), token: null } as const;
      return { ...request, value, sent: sendRequest(gateway, request) };
    });
    for (const { id, key, value, sent } of reads.toReversed()) {
      const write = value === null ? null : { node: sent.to, seq: id };
      const response = { type: "GetReply", opId: sent.message.opId, value, write } as const;
      const replies = [response, response]
        .flatMap((message) => receiveAndSettle(gateway, sent.to, message))
        .flatMap(({ message }) => (message.type === "Reply" ? { id: message.id, value: message.value } : []));
      const miscount = replies.length === 0 ? anomalies.stalledRequest : anomalies.strayReply;
      const anomaly = replies.length === 1 ? anomalies.wrongValue : miscount;
      assertEqual(
        replies,
        [{ id, value }],
        anomaly.of("g1", key),
        `g1 got three Reads, and then the GetReply for request ${id} arrived twice. Its replies to the browser`,
      );
    }
  });

  test("no two writes share an opId, even at different gateways", () => {
    const usedBy = new Map<string, string>();
    // The IDs g1 and g11, with counters up to 12, catch parts that are concatenated without a separator.
    for (const [self, count] of Object.entries({ g2: 2, g1: 12, g11: 2 })) {
      const gateway = startGateway(work, createConfig(enabled), self);
      for (let id = 1; id <= count; id++) {
        const value = `request ${id} of ${self}`;
        const { opId } = sendRequest(gateway, {
          type: "Write",
          id,
          key: vary("x"),
          value,
          token: null,
        }).message;
        assertThat(
          !usedBy.has(opId),
          anomalies.reusedOpId.of(opId),
          `${JSON.stringify(opId)} identifies both ${usedBy.get(opId)} and ${value}. ` +
            "A replica would discard the second write as a duplicate",
        );
        usedBy.set(opId, value);
      }
    }
  });
});

describe("Step 2: Session tokens", () => {
  test("a read waits for all of its session's writes, whichever gateways they went through", () => {
    checkProperty((random) => checkSession(work, random, enabled), { runs: 60 });
    checkSessionKeys(work, enabled);
  });

  test("a user who reloads the page sees her own comment", () => {
    runScenario(scenarios.ownComments, work, { minCompleted: 10 });
  });

  test("a token doesn't grow with the number of requests", () => checkTokenSize(work, enabled));

  test("a request waits for no more than its guarantee requires", () => {
    const gateway = startGateway(work, createConfig(enabled), "g1");
    const key = vary("x");
    // Each session writes once. There are enough of them to reach several replicas.
    for (let i = 0; i < 8; i++) {
      const { to, message } = sendRequest(gateway, { type: "Write", id: 2 * i, key, value: i, token: null });
      const write = { node: to, seq: i + 1 };
      const sent = receiveAndSettle(gateway, to, { type: "PutReply", opId: message.opId, write });
      const token = sent.map((each) => each.message).find((each) => each.type === "Reply")?.token ?? null;
      const read = sendRequest(gateway, { type: "Read", id: 2 * i + 1, key, token });
      assertDeps(enabled, { token, steps: [{ action: "wrote", write }] }, read.message, true);
      receiveAndSettle(gateway, read.to, { type: "GetReply", opId: read.message.opId, value: i, write });
    }
    for (const guarantees of [enabled, []])
      checkProperty((random) => checkSession(work, random, guarantees, true), options);
  });
});

describe("The whole part", () => {
  test("it keeps serving, and serves again after a long outage", () => checkGatewayLife(work));
});

describe("Costs and conventions", () => {
  test("the reply to a write has no value", () =>
    assertEqual(
      answerWriteTwice()[0]?.value,
      null,
      anomalies.unusualReply.of("g1"),
      "a replica answered g1's Put. The value in g1's Reply",
    ));
});
