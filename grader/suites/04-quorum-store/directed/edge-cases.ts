/*
 * More directed runs for the steps of 04.2 and 04.3: repeated values, a coordinator that is also a replica, jumps of
 * the clock, and responses after the timeout. Like those in coordinator.ts, none needs the code of a later step.
 */
import { assertThat, vary } from "#engine/testkit/index.ts";
import type { Exercise, ReplicaConfig } from "#protocol/04-quorum-store";
import { slackMs } from "../model/setup.ts";
import { anomalies } from "../rules.ts";
import {
  baseConfig,
  formatEntry,
  formatReply,
  formatRow,
  formatVersion,
  makeRow,
  rowsEqual,
  versionsEqual,
} from "../scenarios/rows.ts";
import { startNode } from "./coordinator.ts";
import { operationMs } from "./replica-harness.ts";

const { replicas, retryMs } = baseConfig;
const timeoutMs = 8 * retryMs + 17;
const quorum = ["n2", "n3"];
const clockJumps = Object.entries({ forward: 3_600_000, back: -3_600_000 });

/** Answers two Gets of one key that run at once. */
export function checkIdenticalGets(work: Exercise): void {
  const x = vary("x");
  const n6 = startNode(work);
  const ids = [n6.submit("Get", x), n6.submit("Get", x)];
  n6.run(quorum, operationMs);
  for (const id of ids)
    assertThat(
      n6.findReply(id)?.outcome === "ok",
      anomalies.stalledOperation.of(x),
      `R is 2, and n2 and n3 answered both of n6's Gets of ${x}. Expected "ok" for Get ${id}, got ${formatReply(n6.findReply(id))}`,
    );
}

/** Overlaps two Puts of the value that a key already has. They read different counters, so their versions differ before step 4. */
export function checkIdenticalPuts(work: Exercise): void {
  const x = vary("x");
  const n6 = startNode(work);
  const ids = [9, 20].map((counter) => {
    n6.storeOnPeer("n2", makeRow(x, counter, "n2", "v1"));
    const id = n6.submit("Put", x, "v1");
    n6.answer(quorum, "ReplicaRead");
    return id;
  });
  const situation = `W is 2, and n6 is running two Puts of ${x} = v1, a value that only n2 already has`;
  for (const id of ids)
    assertThat(
      n6.findReply(id)?.outcome !== "ok",
      anomalies.writeWithoutQuorum.of(x),
      `${situation}. No ack has arrived. Expected no reply to Put ${id} yet, got ${formatReply(n6.findReply(id))}`,
    );
  const versions = new Map(n6.listSent("ReplicaWrite").map(({ version }) => [version.counter, version]));
  for (const version of versions.values())
    for (const peer of quorum) n6.receive(peer, { type: "ReplicaWriteAck", key: x, version });
  n6.advance(slackMs);
  for (const id of ids)
    assertThat(
      // Giving up early is for step 6 to report.
      n6.findReply(id) !== undefined,
      anomalies.stalledOperation.of(x),
      `${situation}. n2 and n3 answered both phases. Expected "ok" for Put ${id}, got ${formatReply(n6.findReply(id))}`,
    );
}

/** Crashes a coordinator that has counted itself toward W. */
export function checkOwnWrite(work: Exercise): void {
  const x = vary("x");
  const n1 = startNode(work, {}, "n1");
  const id = n1.submit("Put", x, "v1");
  n1.run(["n2"], operationMs);
  const isOk = n1.findReply(id)?.outcome === "ok";
  n1.crashAndRestart();
  const row = n1.readRow(x);
  assertThat(
    !isOk || row?.value === "v1",
    anomalies.lostWrite.of(x),
    `W is 2, and n1 replied "ok" to put ${x} = v1, counting n2 and itself. ` +
      `Expected it to have the row after a crash, got ${formatRow(row)}`,
  );
}

/** Puts one value twice. The first write reaches no replica, so both get the same responses. */
export function checkRepeatedValue(work: Exercise): void {
  const x = vary("x");
  const n6 = startNode(work);
  for (let i = 0; i < 2; i++) {
    n6.submit("Put", x, "v1");
    n6.answer(quorum, "ReplicaRead");
  }
  const [first, ...others] = n6.listSent("ReplicaWrite").map(({ version }) => version);
  if (others.some((version) => !versionsEqual(version, first))) return;
  n6.run(quorum, operationMs, "ReplicaWrite");
  const replies = n6.listSent("WriteReply").filter(({ version }) => versionsEqual(version, first));
  assertThat(
    new Set(replies.map(({ id }) => id)).size < 2,
    anomalies.reusedVersion.of(x),
    `n6 ran two Puts of ${x} = v1. Expected a version for each, but both got ${formatVersion(first)}`,
  );
}

/** Gives a coordinator a newer row for its key between two retries of a write. */
export function checkRetriedRow(work: Exercise): void {
  const x = vary("x");
  const n1 = startNode(work, {}, "n1");
  n1.submit("Put", x, "v1");
  n1.answer(quorum, "ReplicaRead");
  const [own] = n1.listSent("ReplicaWrite");
  const newer = makeRow(x, (own?.version.counter ?? 0) + 1, "n3", "v2");
  n1.writeRows([newer]);
  const count = n1.listSent("ReplicaWrite", "n2").length;
  n1.awaitRetry(() => n1.listSent("ReplicaWrite", "n2").length > count);
  const retry = n1.listSent("ReplicaWrite", "n2").slice(count).at(-1);
  assertThat(
    rowsEqual(retry, own),
    anomalies.missingRetry.of(x, "n2"),
    `n1 was waiting for acks of ${formatRow(own)} when it stored another coordinator's ${formatEntry(newer)}. ` +
      `Expected it to send n2 its own row again, got ${formatRow(retry)}`,
  );
}

/** Starts a Get that nobody answers, and then moves the wall clock. */
function startGetAndJump(work: Exercise, key: string, jumpMs: number, config: Partial<ReplicaConfig> = {}) {
  const n6 = startNode(work, config);
  const id = n6.submit("Get", key);
  n6.advance(slackMs);
  n6.node.clockErrorMs = jumpMs;
  return { n6, id };
}

export function checkRetryClock(work: Exercise): void {
  const x = vary("x");
  for (const [direction, jumpMs] of clockJumps) {
    const { n6, id } = startGetAndJump(work, x, jumpMs);
    const count = n6.listSent("ReplicaRead").length;
    assertThat(
      // Giving up early is a mistake of the next step, which reports it.
      n6.awaitRetry(() => n6.listSent("ReplicaRead").length > count || n6.findReply(id) !== undefined),
      anomalies.missingRetry.of(x),
      `nobody has answered n6's Get of ${x}, and ctx.now jumped ${direction} an hour. ` +
        `Expected a retry every ${retryMs} ms, got none for ${n6.node.nowMs} ms`,
    );
  }
}

export function checkTimeoutClock(work: Exercise): void {
  const x = vary("x");
  for (const [direction, jumpMs] of clockJumps) {
    const { n6, id } = startGetAndJump(work, x, jumpMs, { timeoutMs });
    const summary = `nobody has answered n6's Get of ${x}, and ctx.now jumped ${direction} an hour. Expected a reply after ${timeoutMs} ms`;
    n6.advance(timeoutMs - 1 - n6.node.nowMs);
    assertThat(!n6.findReply(id), anomalies.prematureTimeout.of(x), `${summary}, got one sooner`);
    n6.advance(slackMs);
    assertThat(n6.findReply(id) !== undefined, anomalies.missedTimeout.of(x), `${summary}, got none`);
  }
}

/** Lets a write time out that has reached no replica but its coordinator. */
export function checkNoRollback(work: Exercise): void {
  const x = vary("x");
  const n1 = startNode(work, { timeoutMs }, "n1");
  n1.writeRows([makeRow(x, 9, "n2", "v0")]);
  n1.submit("Put", x, "v1");
  n1.answer(quorum, "ReplicaRead");
  const before = n1.readRow(x);
  n1.advance(timeoutMs);
  const after = n1.readRow(x);
  assertThat(
    before?.value !== "v1" || rowsEqual(after, before),
    anomalies.regressedReplica
      .citing({ type: "Put", receiver: "n1" }, { type: "ReplicaReadReply", receiver: "p", row: before })
      .of(x),
    `n1 answered a ReplicaRead of ${x} with ${formatRow(before)}, and then the Put that wrote it timed out. ` +
      `Expected n1 to keep that row, got ${formatRow(after)}`,
  );
}

/** Has a newer write reach a coordinator between its own response to a Get and its repair of itself. */
export function checkOvertakenRepair(work: Exercise): void {
  const x = vary("x");
  const found = makeRow(x, 9, "n2", vary("v1"));
  const newer = makeRow(x, 10, "n3", vary("v2"));
  const n1 = startNode(work, { r: 3, readRepair: true }, "n1");
  n1.storeOnPeer("n2", found);
  n1.submit("Get", x);
  n1.answer(["n3"], "ReplicaRead");
  n1.writeRows([newer]);
  n1.answer(["n2"], "ReplicaRead");
  const row = n1.readRow(x);
  assertThat(
    rowsEqual(row, newer),
    anomalies.regressedReplica.of(x),
    `n1 acknowledged ${formatEntry(newer)} during a Get, which then found ${formatRow(found)} on n2. ` +
      `Expected n1 to keep the newer row, got ${formatRow(row)}`,
  );
}

/** Delivers stale responses after the timeout, to a Get that succeeded and to one that failed. */
export function checkRepairDeadline(work: Exercise): void {
  const x = vary("x");
  for (const punctual of [quorum, ["n2"]]) {
    const n6 = startNode(work, { timeoutMs, readRepair: true });
    n6.storeOnPeer("n2", makeRow(x, 9, "n2", vary("v1")));
    n6.submit("Get", x);
    n6.answer(punctual, "ReplicaRead");
    n6.advance(timeoutMs - n6.node.nowMs);
    n6.answer(replicas, "ReplicaRead");
    assertThat(
      n6.listSent("ReplicaWrite", "n1").length === 0,
      anomalies.lateMessage.of(x, "n1"),
      `n1's response to n6's Get of ${x} arrived after the timeout of ${timeoutMs} ms. Expected no repair, but n6 sent it a ReplicaWrite`,
    );
  }
}

/** Acknowledges the repair of a row that has a pending write's counter, but is older. */
export function checkRepairAcks(work: Exercise): void {
  const x = vary("x");
  const n6 = startNode(work, { r: 3, readRepair: true });
  const id = n6.submit("Put", x, "v2");
  n6.answer(replicas, "ReplicaRead");
  const rival = makeRow(x, n6.listSent("ReplicaWrite")[0]?.version.counter ?? 1, "n1", "v1");
  n6.storeOnPeer("n1", rival);
  n6.submit("Get", x);
  n6.answer(replicas, "ReplicaRead");
  for (const peer of quorum)
    if (n6.listSent("ReplicaWrite", peer).some((write) => rowsEqual(write, rival)))
      n6.receive(peer, { type: "ReplicaWriteAck", key: x, version: rival.version });
  n6.advance(slackMs);
  assertThat(
    n6.findReply(id)?.outcome !== "ok",
    anomalies.writeWithoutQuorum.citing({ type: "WriteReply", id }).of(x),
    `n2 and n3 have acknowledged only a repair with ${formatEntry(rival)}, which is older than put ${x} = v2. ` +
      `Expected no reply to the Put yet, got ${formatReply(n6.findReply(id))}`,
  );
}
