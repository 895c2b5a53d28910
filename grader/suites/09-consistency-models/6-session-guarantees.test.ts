import { describe, test } from "vitest";
import {
  assertThat,
  checkIdsAfterEarlyCrash,
  checkNode,
  checkProperty,
  fuzz,
  hasTimeToRetry,
  maxBatchMs,
  patientTimeoutMs,
  RestartableHarness,
  runScenario,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { GatewayMessage } from "#protocol/09-consistency-models";
import * as work from "#work/09-consistency-models";
import {
  checkSession,
  checkTokenSize,
  createConfig,
  sendRequest,
  startGateway,
} from "./directed/sessions.ts";
import { GatewayModel } from "./model/gateway.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { guarantees } from "./scenarios/users.ts";

const options = { runs: 20 };

describe("Step 1: The other three guarantees", () => {
  test("monotonic reads: a read waits for the session's read set", () =>
    checkProperty((random) => checkSession(work, random, ["monotonic reads"]), options));

  test("monotonic writes: a write waits for the session's write set", () =>
    checkProperty((random) => checkSession(work, random, ["monotonic writes"]), options));

  test("writes follow reads: a write waits for the session's read set", () =>
    checkProperty((random) => checkSession(work, random, ["writes follow reads"]), options));
});

describe("Step 2: Retries and deadlines", () => {
  test("an unanswered request is retried until its deadline, whatever else happens", () => {
    const config = { ...createConfig(guarantees), deadlineMs: patientTimeoutMs };
    for (const type of ["Read", "Write"] as const) {
      const g1 = startGateway(work, config, "g1");
      const request = { id: 1, key: vary("x"), token: null };
      const { opId } = sendRequest(
        g1,
        type === "Read" ? { type, ...request } : { type, ...request, value: "v" },
      ).message;
      for (let count = 1, id = 2; count <= 12; count++) {
        g1.clearSent();
        g1.clockErrorMs -= count === 6 ? 3_600_000 : 0;
        const startMs = g1.nowMs;
        if (!hasTimeToRetry(g1, config.retryMs)) break;
        const isRetried = () =>
          g1.sent.some(({ message }) => "key" in message && message.key === request.key);
        // Other requests must not postpone the first retry.
        const disturb = () => g1.receive(app, { type: "Read", id: id++, key: vary("y"), token: null });
        assertThat(
          waitFor(g1, {
            until: isRetried,
            paceMs: config.retryMs,
            isPatient: true,
            disturb: count === 1 ? disturb : undefined,
          }),
          anomalies.missingRetry.citing({ opId }).of(request.key),
          `no replica answered attempt ${count} at a ${type} of ${request.key}. ` +
            `Expected another after ${config.retryMs} ms, got none in ${g1.nowMs - startMs} ms`,
        );
      }
    }
  });

  test("concurrent sessions have independent tokens, retries and deadlines", () =>
    checkNode<GatewayMessage>((random, node) => new GatewayModel(work, random, node, false), {
      runs: 80,
      steps: 50,
    }));

  test("any number of requests may be in flight at once", () => {
    const gateway = startGateway(work, createConfig(guarantees), "g1");
    const ids = Array.from({ length: 1100 }, (_, i) => i + 1);
    for (const id of ids) {
      const fields = { id, key: vary(`k${id}`), token: null };
      gateway.receive(
        app,
        id % 2 === 0 ? { type: "Read", ...fields } : { type: "Write", ...fields, value: id },
      );
    }
    gateway.advance(maxBatchMs);
    for (const [i, { to, message }] of [...gateway.sent].entries()) {
      if (message.type === "Get")
        gateway.receive(to, { type: "GetReply", opId: message.opId, value: null, write: null });
      if (message.type === "Put")
        gateway.receive(to, { type: "PutReply", opId: message.opId, write: { node: to, seq: i + 1 } });
    }
    gateway.advance(maxBatchMs);
    const outcomes = new Map(
      gateway.sent.flatMap(({ message }) =>
        message.type === "Reply" ? [[message.id, message.outcome]] : [],
      ),
    );
    const failedId = ids.find((id) => outcomes.get(id) !== "ok");
    const key = vary(`k${failedId}`);
    const [opId] = gateway.sent.flatMap(({ message }) =>
      (message.type === "Get" || message.type === "Put") && message.key === key ? message.opId : [],
    );
    assertThat(
      failedId === undefined,
      anomalies.stalledRequest
        .citing({ id: failedId }, { opId, sender: "g1" }, { opId, receiver: "g1" })
        .of("g1", key),
      `g1 received ${ids.length} requests at once, and the replicas answered every message that it sent them. ` +
        `Expected request ${failedId} to end with "ok", got ${outcomes.get(failedId ?? 0) ?? "no Reply"}`,
    );
  });
});

describe("Step 3: Request IDs that never repeat", () => {
  // The IDs g1 and g11, with counters up to 12, catch parts that are concatenated without a separator.
  test("opIds are unique across gateways and crashes", () => {
    const config = createConfig(guarantees);
    const usedBy = new Map<string, string>();
    for (const self of ["g1", "g11", "g2"]) {
      const gateway = startGateway(work, config, self);
      for (let incarnation = 1, id = 1; incarnation <= 12; incarnation++) {
        for (let i = 1; i <= 12; i++, id++) {
          const label = `request ${i} of ${self}'s incarnation ${incarnation}`;
          const { opId } = sendRequest(gateway, {
            type: "Write",
            id,
            key: vary("x"),
            value: label,
            token: null,
          }).message;
          assertThat(
            !usedBy.has(opId),
            anomalies.reusedOpId.of(opId),
            `${JSON.stringify(opId)} identifies both ${usedBy.get(opId)} and ${label}. ` +
              "A replica would discard the second write as a duplicate",
          );
          usedBy.set(opId, label);
        }
        // Two incarnations can see the same clock reading.
        gateway.nowMs = 0;
        gateway.crash();
        gateway.restart(new work.Gateway(config));
      }
    }
    for (const type of ["Write", "Read"] as const)
      checkIdsAfterEarlyCrash<GatewayMessage>({
        start: () =>
          new RestartableHarness<GatewayMessage>(() => new work.Gateway(config), {
            self: "g1",
            peers: config.replicas,
          }),
        listRequests: (round) =>
          [10 * round + 1, 10 * round + 2].map((id) => {
            const request = { id, key: vary(`k${id}`), token: null };
            return [app, type === "Write" ? { type, ...request, value: vary("v") } : { type, ...request }];
          }),
        readId: (message) => ("opId" in message ? message.opId : undefined),
        createAnomaly: (id) => anomalies.reusedOpId.of(id),
      });
  });

  test("a gateway keeps the guarantees across crashes", () =>
    checkNode<GatewayMessage>((random, node) => new GatewayModel(work, random, node, true), {
      runs: 80,
      steps: 50,
    }));
});

describe("The whole part", () => {
  test("a user who reloads the page sees her own comment", () => {
    runScenario(scenarios.reload, work, { minCompleted: 10 });
  });

  test("without faults, every request succeeds", () => {
    runScenario(scenarios.faultFree, work, { minCompleted: 20 });
  });

  test("the enabled guarantees hold under random faults", async () => {
    await fuzz(scenarios.sessions, work, { minCompleted: 3 });
  });
});

describe("Costs and conventions", () => {
  test("a token doesn't grow with the number of requests", () => {
    checkTokenSize(work, guarantees);
  });

  test("a request waits for nothing else, is retried every retryMs, and ends in the agreed way", () =>
    checkNode<GatewayMessage>((random, node) => new GatewayModel(work, random, node, false), {
      runs: 30,
      steps: 50,
      gradesMinorRules: true,
    }));
});
