import {
  assertThat,
  type Choices,
  checkDirectedRuns,
  drawNodeIds,
  fail,
  listHostileNames,
  receiveAndSettle,
  vary,
} from "#engine/testkit/index.ts";
import { type Anomaly, app, type Json, NodeHarness, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  Exercise,
  GatewayConfig,
  GatewayMessage,
  Get,
  Guarantee,
  Put,
  Read,
  Write,
  WriteId,
} from "#protocol/09-consistency-models";
import { findUncovered } from "../model/posts.ts";
import { anomalies } from "../rules.ts";
import { sessionAnomalies } from "../scenarios/users.ts";

/** A browser's session: its token, and the writes that its completed requests made or read. */
export interface Session {
  token: Json;
  readonly steps: { readonly action: "wrote" | "read"; readonly write: WriteId }[];
}

/** For each guarantee, the type of request that has to wait, and the earlier steps that it waits for. */
const rules: { readonly [guarantee in Guarantee]: readonly [type: "Get" | "Put", action: "wrote" | "read"] } =
  {
    "read your writes": ["Get", "wrote"],
    "monotonic reads": ["Get", "read"],
    "monotonic writes": ["Put", "wrote"],
    "writes follow reads": ["Put", "read"],
  };

/** Checks that a request waits for what the enabled guarantees require, and if `isExact`, for nothing else. */
export function assertDeps(
  enabled: readonly Guarantee[],
  { steps }: Session,
  { type, key, deps }: Get | Put,
  isExact = false,
): void {
  const failDeps = (anomaly: Anomaly, expected: string) => {
    const names = enabled.length === 4 ? "all four guarantees" : enabled.join(" and ") || "no guarantees";
    const history = steps.map(({ action, write }) => `${action} ${write.node}:${write.seq}`).join(", ");
    fail(
      anomaly,
      `with ${names} enabled, a session ${history || "had no completed request"}. ` +
        `Expected the deps of its next ${type} to ${expected}, got ${formatValue(deps)}`,
    );
  };
  const required: { [replica: NodeId]: number } = {};
  for (const guarantee of enabled.filter((name) => rules[name][0] === type)) {
    for (const { write } of steps.filter(({ action }) => action === rules[guarantee][1])) {
      const { node, seq } = write;
      required[node] = Math.max(seq, required[node] ?? 0);
      if ((deps?.[node] ?? 0) < seq)
        failDeps(sessionAnomalies[guarantee].of(key, node), `cover ${node}:${seq}`);
    }
  }
  if (isExact && findUncovered(required, deps ?? {}))
    failDeps(anomalies.unnecessaryWait.of(key), `be at most ${formatValue(required)}`);
}

/** Starts a gateway on an empty disk. */
export function startGateway({ Gateway }: Exercise, config: GatewayConfig, self: NodeId, seed = 1) {
  return new NodeHarness(new Gateway(config), { self, peers: config.replicas, seed });
}

/** Sends a gateway a browser's request, and returns its Get or Put along with the recipient. */
export function sendRequest(
  gateway: ReturnType<typeof startGateway>,
  request: Read | Write,
): { to: NodeId; message: Get | Put } {
  // Earlier requests may be retransmitted at the same time.
  const isOwn = (message: GatewayMessage) =>
    request.type === "Read"
      ? message.type === "Get"
      : message.type === "Put" && message.value === request.value;
  const expected = request.type === "Read" ? "a Get" : `a Put of ${formatValue(request.value)}`;
  const sent = receiveAndSettle(gateway, app, request).find(({ message }) => isOwn(message));
  assertThat(
    sent !== undefined,
    anomalies.stalledRequest.of(gateway.self),
    `${gateway.self} received a ${request.type}. Expected ${expected}, got none`,
  );
  return sent as { to: NodeId; message: Get | Put };
}

/** A key with its only write. Since no key is overwritten, any replica that has caught up gives the same answer. */
interface StoredKey {
  readonly key: string;
  readonly write: WriteId;
}

/** Plays one browser and all the replicas, and checks the deps of each request. The requests go to three gateways in turn. */
class SessionRun {
  readonly session: Session = { token: null, steps: [] };
  readonly stored: StoredKey[] = [];
  readonly #config: GatewayConfig;
  readonly #isExact: boolean;
  readonly #start: (self: NodeId) => ReturnType<typeof startGateway>;
  readonly #gateways = new Map<NodeId, ReturnType<typeof startGateway>>();
  #requestCount = 0;

  constructor(work: Exercise, config: GatewayConfig, seed = 1, isExact = false) {
    this.#config = config;
    this.#isExact = isExact;
    this.#start = (self) => startGateway(work, config, self, seed);
  }

  /** Writes a new key, and returns the `opId`. The replica that gets the Put names the write, and `seq` must be higher than any so far. */
  write(seq: number, key = this.#createKey()): string {
    const { to, opId, answer } = this.#send("Write", key);
    const write = { node: to, seq };
    answer({ type: "PutReply", opId, write });
    this.stored.push({ key, write });
    this.session.steps.push({ action: "wrote", write });
    return opId;
  }

  /** Reads the key of a write, which may be another user's. For null, it reads a key that nobody has written. */
  read(write: WriteId | null): void {
    const known = this.stored.find((each) => each.write.node === write?.node && each.write.seq === write.seq);
    const key = known?.key ?? this.#createKey();
    const { opId, answer } = this.#send("Read", key);
    answer({ type: "GetReply", opId, write, value: write && "v" });
    if (!write) return;
    if (!known) this.stored.push({ key, write });
    this.session.steps.push({ action: "read", write });
  }

  #createKey(): string {
    return vary("xyz"[this.#requestCount] ?? `k${this.#requestCount + 1}`);
  }

  #send(type: "Read" | "Write", key: string) {
    const { replicas, guarantees } = this.#config;
    const self = `g${1 + (this.#requestCount % 3)}`;
    const gateway = this.#gateways.get(self) ?? this.#start(self);
    this.#gateways.set(self, gateway);
    const fields = { id: ++this.#requestCount, key, token: this.session.token };
    const { to, message } = sendRequest(
      gateway,
      type === "Read" ? { type, ...fields } : { type, ...fields, value: "v" },
    );
    assertThat(
      replicas.includes(to) && message.key === key,
      anomalies.unexpectedMessage.of(self),
      `${self} got a request for the key ${formatValue(key)}. Expected a ${message.type} of that key ` +
        `to one of the replicas ${replicas.join(", ")}, got one of ${formatValue(message.key)} to ${to}`,
    );
    assertDeps(guarantees, this.session, message, this.#isExact);
    const answer = (response: GatewayMessage) => {
      const sent = receiveAndSettle(gateway, to, response);
      const reply = sent.map((envelope) => envelope.message).find((candidate) => candidate.type === "Reply");
      assertThat(
        reply?.outcome === "ok",
        anomalies.stalledRequest.of(self),
        `a replica answered ${self}'s ${message.type}. ` +
          `Expected the browser's request to end with "ok", got ${reply?.outcome ?? "no Reply"}`,
      );
      this.session.token = reply.token;
    };
    return { to, opId: message.opId, answer };
  }
}

/** Returns the configuration of a gateway that provides these guarantees. */
export function createConfig(enabled: readonly Guarantee[], replicas = ["n1", "n2", "n3"]): GatewayConfig {
  return { replicas, guarantees: enabled, retryMs: 100, deadlineMs: 1000 };
}

/** Runs a session that moves from one gateway to another. If `isExact`, no request may wait needlessly. */
export function checkSession(
  work: Exercise,
  random: Choices,
  enabled: readonly Guarantee[],
  isExact = false,
): void {
  const config = createConfig(enabled, drawNodeIds(random, 3));
  // The seed varies the replicas of a gateway that picks them at random.
  const run = new SessionRun(work, config, random.between(1, 1000), isExact);
  let lastSeq = random.pick([0, 7, 96]);
  random.list(2, 10, () => {
    const isRead = random.chance(0.5);
    lastSeq += random.between(1, 2);
    if (!isRead) return void run.write(lastSeq);
    if (random.chance(0.15)) return run.read(null);
    if (!random.chance(0.8) && run.stored.length > 0) return run.read(random.pick(run.stored).write);
    // A read may return an older write than the session has seen, under another key.
    run.read({ node: random.pick(config.replicas), seq: random.between(1, lastSeq) });
  });
}

/** Has a session write and read a key that is cut from the gateway's own token and `opId`, or that has a separator. */
export function checkSessionKeys(work: Exercise, enabled: readonly Guarantee[]): void {
  const config = createConfig(enabled);
  const x = vary("x");
  const first = new SessionRun(work, config);
  const opId = first.write(1, x);
  checkDirectedRuns(
    listHostileNames([first.session.token, opId], [x]).map((key) => (plan) => {
      plan.step(`a session wrote ${x}, and then wrote and read the key ${JSON.stringify(key)}`);
      const run = new SessionRun(work, config);
      run.write(1, x);
      run.write(2, key);
      run.read(run.stored[1]!.write);
    }),
  );
}

/** Checks the size of the token after a long session. */
export function checkTokenSize(work: Exercise, enabled: readonly Guarantee[]): void {
  const config = createConfig(enabled);
  const run = new SessionRun(work, config);
  for (let seq = 1; seq < 100; seq += 2) {
    run.write(seq);
    run.read({ node: `n${1 + (seq % 3)}`, seq: seq + 1 });
  }
  const size = JSON.stringify(run.session.token).length;
  const maxSize = 80 * config.replicas.length;
  assertThat(
    size <= maxSize,
    anomalies.oversizedToken,
    `a session made 100 requests to 3 replicas. Expected at most ${maxSize} characters of JSON, got ${size}`,
  );
}
