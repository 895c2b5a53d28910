/*
 * Directed runs for the steps of 04.2 and 04.3. Each checks the rules of one step, and passes on a coordinator that
 * lacks the later ones, which the model would reject.
 */
import {
  assertThat,
  checkCrashSweep,
  hasTimeToRetry,
  patientTimeoutMs,
  vary,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import { joinWords } from "#lib/text";
import type { Exercise, ReplicaConfig, Reply } from "#protocol/04-quorum-store";
import { slackMs } from "../model/setup.ts";
import { anomalies } from "../rules.ts";
import {
  baseConfig,
  fiveReplicas,
  formatEntry,
  formatReply,
  formatRow,
  formatVersion,
  makeRow,
  rowsEqual,
  versionsEqual,
} from "../scenarios/rows.ts";
import { assertNoSecondReply, ReplicaHarness } from "./replica-harness.ts";

const { replicas, retryMs } = baseConfig;

/** Starts a coordinator. By default it isn't a replica, and no operation times out during a run. */
export function startNode(work: Exercise, config: Partial<ReplicaConfig> = {}, self = "n6"): ReplicaHarness {
  return new ReplicaHarness(work.Replica, { ...baseConfig, timeoutMs: patientTimeoutMs, ...config }, self);
}

/** Checks that the only request of a run, or the one with this ID, has had exactly one reply. */
function assertOneReply(node: ReplicaHarness, key: string, situation: string, id?: number): void {
  const replies = node.allSent
    .flatMap(({ to, message }) => (to === app ? (message as Reply) : []))
    .filter((reply) => reply.id === (id ?? reply.id));
  assertThat(
    replies.length > 0,
    anomalies.stalledOperation.of(key),
    `${situation}. Expected one reply, got none`,
  );
  assertNoSecondReply(replies, key, situation);
}

function assertOneVersion(node: ReplicaHarness, situation: string): void {
  const [first, ...others] = node.listSent("ReplicaWrite");
  const other = others.find((write) => !rowsEqual(write, first));
  assertThat(
    other === undefined,
    (other?.value === first?.value ? anomalies.changedVersion : anomalies.inventedRow).of(first?.key),
    `${situation}. ${node.self} sent ${formatRow(first)}, and then ${formatRow(other)}. Expected a write to keep its row`,
  );
}

/** Reads missing rows, an empty value, and versions that differ only in their node, in both orders. */
export function checkReadResults(work: Exercise): void {
  const x = vary("x");
  const loser = makeRow(x, 9, "n2", vary("v1"));
  const winner = makeRow(x, 9, "n3", "");
  for (const [older, newer] of [
    [null, null],
    [null, loser],
    [loser, winner],
  ])
    for (const order of [
      ["n2", "n3"],
      ["n3", "n2"],
    ]) {
      const n6 = startNode(work);
      if (older) n6.storeOnPeer("n2", older);
      if (newer) n6.storeOnPeer("n3", newer);
      const id = n6.submit("Get", x);
      n6.answer(order, "ReplicaRead");
      const situation = `R is 2. n2 answered get ${x} with ${formatRow(older)}, and n3 with ${formatRow(newer)}`;
      assertOneReply(n6, x, situation);
      const reply = n6.findReply(id);
      assertThat(
        reply?.type === "ReadReply" &&
          reply.outcome === "ok" &&
          reply.value === (newer?.value ?? null) &&
          versionsEqual(reply.version, newer?.version),
        (reply?.outcome === "ok" ? anomalies.wrongRead : anomalies.stalledOperation).of(x),
        `${situation}. Expected "ok" with ${newer ? "n3's row" : "nulls"}, got ${formatReply(reply)}`,
      );
    }
}

/** Answers only the first of two Gets for one key, and then the second, which a crash has erased by then. */
export function checkOverlappingReads(work: Exercise): void {
  const x = vary("x");
  // With five replicas, the first Get has enough spare responses for another quorum.
  const { replicas } = fiveReplicas;
  const n6 = startNode(work, { replicas });
  n6.submit("Get", x);
  n6.advance(retryMs + slackMs);
  const reads = replicas.map((peer) => ({ peer, read: n6.listSent("ReplicaRead", peer).at(-1) }));
  const id = n6.submit("Get", x);
  for (const { peer, read } of reads)
    if (read) n6.receive(peer, { type: "ReplicaReadReply", opId: read.opId, key: x, row: null });
  n6.advance(slackMs);
  const situation = `n6 has two Gets of ${x}, and the replicas have answered only the first`;
  assertThat(
    n6.findReply(id)?.outcome !== "ok",
    anomalies.readWithoutQuorum.of(x),
    `${situation}. Expected no reply to the second, got ${formatReply(n6.findReply(id))}`,
  );
  assertOneReply(n6, x, situation);
  n6.crashAndRestart();
  n6.answer(replicas, "ReplicaRead");
  assertOneReply(n6, x, `${situation}. They answered the second after n6 had restarted`);
}

/** Writes a key that the read quorum lacks. A response with a high counter then arrives in the write phase. */
export function checkFirstWrite(work: Exercise): void {
  const x = vary("x");
  const n6 = startNode(work);
  n6.storeOnPeer("n1", makeRow(x, 9, "n1", vary("v0")));
  n6.submit("Put", x, "");
  n6.answer(["n2", "n3"], "ReplicaRead");
  n6.answer(["n1"], "ReplicaRead");
  const situation = `n2 and n3 answered put ${x} = "" with no row, and later n1 with counter 9`;
  for (const write of n6.listSent("ReplicaWrite")) {
    assertThat(
      write.key === x && write.value === "" && write.version.node === "n6",
      anomalies.inventedRow.of(x),
      `${situation}. Expected n6 to write that value under its own ID, got ${formatEntry(write)}`,
    );
    assertThat(
      write.version.counter > 0,
      anomalies.lowVersion.of(x),
      `${situation}. Expected a positive counter, got ${formatVersion(write.version)}`,
    );
  }
  assertOneVersion(n6, situation);
  n6.answer(replicas, "ReplicaWrite");
  assertOneReply(n6, x, `${situation}. Then they acknowledged any write that they had been sent`);
}

/** Crashes a coordinator at each point of some writes that reach no other replica, and then writes again. */
export function checkCounterCrashes(work: Exercise): void {
  const x = vary("x");
  const put = (node: ReplicaHarness, key: string, value: string) => {
    node.submit("Put", key, value);
    node.answer(["n2", "n3"], "ReplicaRead");
  };
  for (const self of ["n6", "n1"])
    checkCrashSweep(() => startNode(work, {}, self), {
      run(node) {
        for (const peer of ["n2", "n3"]) node.storeOnPeer(peer, makeRow(x, 9, "n2", "v0"));
        put(node, x, "v1");
        put(node, x, "v2");
        put(node, vary("y"), "v1");
      },
      audit(node) {
        put(node, x, "v3");
        const writes = node.listSent("ReplicaWrite", "n2").filter(({ key }) => key === x);
        const firsts = ["v1", "v2", "v3"].flatMap(
          (value) => writes.find((write) => write.value === value) ?? [],
        );
        for (const [i, later] of firsts.entries()) {
          const earlier = firsts.slice(0, i).find(({ version }) => version.counter >= later.version.counter);
          assertThat(
            earlier === undefined,
            (versionsEqual(earlier?.version, later.version) ? anomalies.reusedVersion : anomalies.lowVersion)
              .citing({ type: "ReplicaWrite", value: earlier?.value }, { ...later, mark: "counter too low" })
              .of(x),
            `${self} sent ${formatEntry(later)}, after an earlier Put had sent ${formatRow(earlier)}. Expected a higher counter`,
          );
        }
      },
    });
}

/** Repeats the answers of each phase, both before and after it has its quorum. */
export function checkDuplicates(work: Exercise): void {
  const x = vary("x");
  const tooFew = ["n2", "n3", "n2", "n3"];
  const enough = ["n4", "n4", "n2", "n5", "n4"];
  for (const type of ["Get", "Put"] as const) {
    const n6 = startNode(work, { replicas: fiveReplicas.replicas, r: 3, w: 3 });
    const id = n6.submit(type, x, "v1");
    const isOk = () => n6.findReply(id)?.outcome === "ok";
    n6.answer(tooFew, "ReplicaRead");
    assertThat(
      !isOk() && n6.listSent("ReplicaWrite").length === 0,
      (type === "Get" ? anomalies.readWithoutQuorum : anomalies.prematureVersion).of(x),
      `R is 3, and n6 isn't a replica. Its ${type} left the read phase when only n2 and n3 had responded, twice each`,
    );
    n6.answer(enough, "ReplicaRead");
    if (type === "Put") {
      n6.answer(tooFew, "ReplicaWrite");
      assertThat(
        !isOk(),
        anomalies.writeWithoutQuorum.of(x),
        "W is 3, and n6 isn't a replica. Its Put succeeded when only n2 and n3 had acknowledged it, twice each",
      );
      n6.answer(enough, "ReplicaWrite");
    }
    const situation = `W = R = 3, and four replicas answered n6's ${type}, some of them repeatedly`;
    assertOneVersion(n6, situation);
    assertOneReply(n6, x, situation);
  }
}

/**
 * Has one replica answer each phase, and another only after many retries. Meanwhile, other requests keep arriving, and
 * must not postpone the retries for good.
 */
export function checkRetries(work: Exercise): void {
  for (const type of ["Get", "Put"] as const) checkRetriesOf(work, type);
}

function checkRetriesOf(work: Exercise, type: "Get" | "Put"): void {
  const x = vary("x");
  const n6 = startNode(work);
  const id = n6.submit(type, x, "v1");
  const phases = type === "Get" ? (["ReplicaRead"] as const) : (["ReplicaRead", "ReplicaWrite"] as const);
  for (const phase of phases) {
    n6.answer(["n2"], phase, x);
    const situation = `only n2 has answered the ${phase} of n6's ${type} of ${x}`;
    for (let i = 0; i < 8; i++) assertRetried(n6, ["n1", "n3"], phase, x, situation);
    assertOneVersion(n6, situation);
    if (!hasTimeToRetry(n6.node, retryMs)) return;
    n6.answer(["n3"], phase, x);
  }
  assertOneReply(
    n6,
    x,
    `W = R = 2. n2 answered n6's ${type} of ${x} promptly, and n3 many retries later`,
    id,
  );
}

/**
 * Waits until each of `peers` has been sent another request about `key`, while Gets of another key start and finish. It
 * doesn't wait for a retry that could come after the timeout.
 */
export function assertRetried(
  node: ReplicaHarness,
  peers: readonly NodeId[],
  type: "ReplicaRead" | "ReplicaWrite",
  key: string,
  situation: string,
): void {
  if (!hasTimeToRetry(node.node, retryMs)) return;
  const startMs = node.node.nowMs;
  const silent = new Set(peers);
  const other = vary("y");
  let sentCount = node.allSent.length;
  const answerGets = () => {
    for (const { to, message } of node.allSent.slice(sentCount)) {
      if (message.type === type && message.key === key) silent.delete(to);
      if (message.type === "ReplicaRead" && message.key === other && to !== node.self)
        node.receive(to, { type: "ReplicaReadReply", opId: message.opId, key: other, row: null });
    }
    // Those Gets would bury the request that is being retried.
    sentCount = node.allSent.push(
      ...node.allSent.splice(sentCount).filter(({ message }) => "key" in message && message.key === key),
    );
    return silent.size === 0;
  };
  node.awaitRetry(answerGets, { isPatient: true, disturb: () => node.submit("Get", other) });
  const [peer] = silent;
  assertThat(
    peer === undefined,
    anomalies.missingRetry.of(key, peer),
    `${situation}. Expected one to ${peer} every ${retryMs} ms, got none for ${node.node.nowMs - startMs} ms`,
  );
}

/** The stages at which an operation can be when its timeout expires, and the outcomes that it may have. */
const timeoutCases = [
  { type: "Get", readers: ["n2"], ackers: [], outcomes: ["fail"] },
  { type: "Get", readers: ["n2", "n3"], ackers: [], outcomes: ["ok"] },
  { type: "Put", readers: ["n2"], ackers: [], outcomes: ["unknown", "fail"] },
  { type: "Put", readers: ["n2", "n3"], ackers: [], outcomes: ["unknown"] },
  { type: "Put", readers: ["n2", "n3"], ackers: ["n2"], outcomes: ["unknown"] },
  { type: "Put", readers: ["n2", "n3"], ackers: ["n2", "n3"], outcomes: ["ok"] },
] as const;

/** Lets the timeout expire at each stage, and then delivers the missing answers. */
export function checkTimeouts(work: Exercise, { gradesMinorRules = false } = {}): void {
  const x = vary("x");
  const timeoutMs = 8 * retryMs + 17;
  for (const { type, readers, ackers, outcomes } of timeoutCases) {
    const n6 = startNode(work, { timeoutMs });
    n6.storeOnPeer("n2", makeRow(x, 9, "n2", "v0"));
    const id = n6.submit(type, x, "v1");
    n6.answer(readers, "ReplicaRead");
    n6.answer(ackers, "ReplicaWrite");
    // A node that backs off may not have reached these replicas before its timeout.
    if (n6.node.nowMs >= timeoutMs) continue;
    const acks = type === "Put" ? `, and acknowledged by ${ackers.join(" and ") || "nobody"}` : "";
    const situation = `W = R = 2, and timeoutMs is ${timeoutMs}. n6's ${type} was answered by ${joinWords(readers, "and")}${acks}`;
    n6.advance(timeoutMs - 1 - n6.node.nowMs);
    assertThat(
      (n6.findReply(id)?.outcome ?? "ok") === "ok",
      anomalies.prematureTimeout.of(x),
      `${situation}. Expected it to keep trying until the timeout, got ${formatReply(n6.findReply(id))}`,
    );
    n6.advance(slackMs);
    const reply = n6.findReply(id);
    assertThat(
      reply !== undefined,
      anomalies.missedTimeout.of(x),
      `${situation}. Expected a reply at the timeout, got none`,
    );
    const sentCount = n6.allSent.length;
    n6.answer(replicas, "ReplicaRead");
    n6.answer(replicas, "ReplicaWrite");
    assertThat(
      type === "Get" || reply.outcome !== "fail" || n6.listSent("ReplicaWrite").length === 0,
      anomalies.falseFailure.of(x),
      `${situation}. It replied "fail", and has also sent its row, which a later read may find`,
    );
    const summary = `${situation}. Expected a ${type === "Get" ? "ReadReply" : "WriteReply"} "${outcomes[0]}", got ${formatReply(reply)}`;
    const withoutQuorum = type === "Get" ? anomalies.readWithoutQuorum : anomalies.writeWithoutQuorum;
    assertThat(reply.outcome !== "ok" || outcomes[0] === "ok", withoutQuorum.of(x), summary);
    assertOneVersion(n6, situation);
    assertOneReply(n6, x, `${situation}. The other answers came after the timeout`);
    assertThat(
      outcomes.some((outcome) => outcome === reply.outcome) &&
        (reply.type === "ReadReply") === (type === "Get"),
      anomalies.malformedMessage.of(x),
      summary,
    );
    const late = n6.allSent.slice(sentCount).find(({ to }) => to !== n6.self);
    assertThat(
      late === undefined || !gradesMinorRules,
      anomalies.lateMessage
        .citing({ ...late?.message, receiver: late?.to ?? "", isLast: true, mark: "after the timeout" })
        .of(x),
      `${situation}. Expected nothing more after the timeout, got a ${late?.message.type} to ${late?.to}`,
    );
  }
}

/** Has n1 read from all three replicas, of which only n2 has a row. No repair is acknowledged. */
export function checkQuorumRepairs(work: Exercise): void {
  const latest = makeRow(vary("x"), 9, "n2", vary("v1"));
  const n1 = startNode(work, { r: 3, readRepair: true }, "n1");
  n1.storeOnPeer("n2", latest);
  n1.submit("Get", latest.key);
  n1.answer(["n3", "n2"], "ReplicaRead");
  const situation = `R is 3, and n1's Get found ${formatEntry(latest)} on n2, but no row on n1 or n3`;
  assertOneReply(n1, latest.key, `${situation}. It needn't wait for any repair`);
  for (const [peer, row] of Object.entries({
    n1: n1.readRow(latest.key),
    n3: n1.listSent("ReplicaWrite", "n3")[0],
  }))
    assertThat(
      rowsEqual(row, latest),
      anomalies.missingRepair.of(latest.key, peer),
      `${situation}. Expected ${peer} to get that row, got ${formatRow(row)}`,
    );
  assertThat(
    n1.listSent("ReplicaWrite", "n2").length === 0,
    anomalies.needlessRepair.of(latest.key, "n2"),
    `${situation}. Expected no repair for n2, got a ReplicaWrite`,
  );
  n1.answer(["n3"], "ReplicaWrite");
  assertOneReply(n1, latest.key, `${situation}. Then n3 acknowledged its repair`);
  n1.crashAndRestart();
  const kept = n1.readRow(latest.key);
  assertThat(
    rowsEqual(kept, latest),
    anomalies.lostWrite.of(latest.key),
    `${situation}. n1 repaired itself, returned that row to a reader, and crashed. Expected it to keep the row, got ${formatRow(kept)}`,
  );
}

/** Shows a stale replica to a Put, and to a Get without read repair. The `stragglers` respond after the reply. */
export function checkNoRepairs(work: Exercise, stragglers: readonly NodeId[]): void {
  const stored = makeRow(vary("x"), 9, "n2", vary("v1"));
  for (const type of ["Get", "Put"] as const) {
    const n6 = startNode(work, { readRepair: type === "Put" });
    n6.storeOnPeer("n2", stored);
    n6.submit(type, stored.key, vary("v2"));
    n6.answer(["n2", "n3"], "ReplicaRead");
    n6.answer(["n2", "n3"], "ReplicaWrite");
    n6.answer(stragglers, "ReplicaRead");
    assertThat(
      !n6.listSent("ReplicaWrite").some((write) => rowsEqual(write, stored)),
      anomalies.needlessRepair.of(stored.key),
      `n6's ${type} found ${formatEntry(stored)} on n2, and sent it on. ` +
        `Expected no repair, since ${type === "Get" ? "readRepair is off" : "only a Get repairs"}`,
    );
  }
}

/** Gives each of two Gets a late response that is stale, one that is newer, and another stale one. Every repair is lost. */
export function checkLateRepairs(work: Exercise): void {
  const x = vary("x");
  const loser = makeRow(x, 9, "n2", vary("v1"));
  const winner = makeRow(x, 9, "n4", vary("v2"));
  const n6 = startNode(work, { replicas: fiveReplicas.replicas, readRepair: true });
  n6.storeOnPeer("n2", loser);
  n6.storeOnPeer("n4", winner);
  const stages = [
    { responders: ["n1", "n2"], row: loser, stale: ["n1"] },
    { responders: ["n3"], row: loser, stale: ["n1", "n3"] },
    { responders: ["n4"], row: winner, stale: ["n1", "n2", "n3"] },
    { responders: ["n5", "n1"], row: winner, stale: ["n1", "n2", "n3", "n5"] },
  ];
  for (const [earlierCount, ordinal] of ["first", "second"].entries()) {
    n6.submit("Get", x);
    const heard: NodeId[] = [];
    for (const { responders, row, stale } of stages) {
      n6.answer(responders, "ReplicaRead");
      heard.push(...responders);
      for (const peer of stale) {
        const count =
          n6.listSent("ReplicaWrite", peer).filter((write) => rowsEqual(write, row)).length - earlierCount;
        assertThat(
          count === 1,
          (count === 0 ? anomalies.missingRepair : anomalies.duplicateRepair).of(x, peer),
          `R is 2, and n6's ${ordinal} Get has had responses from ${joinWords(heard, "and")}, in that order. ` +
            `Only ${row.version.node} returned the newest row, ${formatEntry(row)}. Expected 1 repair of ${peer} with it, got ${count}`,
        );
      }
    }
  }
}
