import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, expect, test } from "vitest";
import { type KvInput, kv } from "#lib/check";
import type { Json } from "#lib/sim";
import { listen } from "../api/listener.ts";
import { createClusterCodec, HttpConnection } from "../workload/http-client.ts";
import { checkLinearizable } from "./failover-trial.ts";

test("the HTTP client follows a redirect to the leader and sends later requests there", async () => {
  const values = new Map<string, Json>();
  let servedCount = 0;
  let redirectCount = 0;
  const leader = await listen(0, "secret", { features: {} }, () => async (request) => {
    const { key } = request as KvInput;
    const { state, output = null } = kv.step(values.get(key) ?? null, request as KvInput);
    values.set(key, state);
    servedCount++;
    return { output };
  });
  const { port } = leader.address() as AddressInfo;
  const follower = await listen(0, "secret", { features: {} }, () => async () => {
    redirectCount++;
    return { port };
  });
  const closed = createServer();
  afterAll(() => [leader, follower].map((server) => server.close()));
  const connection = new HttpConnection(createClusterCodec("secret"), [
    (follower.address() as AddressInfo).port,
  ]);
  expect(await connection.request({ type: "put", key: "a/b", value: "7" })).toEqual({});
  expect(await connection.request({ type: "get", key: "a/b" })).toEqual({ answer: "7" });
  expect(await connection.request({ type: "get", key: "c" })).toEqual({ answer: null });
  expect([servedCount, redirectCount]).toEqual([3, 1]);
  await new Promise<void>((resolve) => closed.listen(0, "127.0.0.1", resolve));
  const free = (closed.address() as AddressInfo).port;
  await new Promise((resolve) => closed.close(resolve));
  expect(
    await new HttpConnection(createClusterCodec("secret"), [free]).request({ type: "get", key: "c" }),
  ).toBe("refused");
});

test("a write that the store refused must have no effect", () => {
  const isAllowed = (answer: Json) =>
    checkLinearizable([
      { client: "c1", input: { type: "put", key: "x", value: "7" }, from: 0, to: 1, failed: true },
      { client: "c2", input: { type: "get", key: "x" }, from: 2, to: 3, answer },
    ]).ok;
  expect([null, "7"].map(isAllowed)).toEqual([true, false]);
});
