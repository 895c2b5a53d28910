import type { TransactionId } from "#protocol/10-two-phase-commit";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import {
  type CoordinatorClass,
  CoordinatorHarness,
  hourMs,
  peers,
  times,
  toldIn,
  whoGets,
} from "./coordinator-harness.ts";

export function sendsAgain(Coordinator: CoordinatorClass): void {
  for (const crashes of [false, true]) {
    const c = new CoordinatorHarness(Coordinator);
    const id = c.committed("r1");
    const atStart = crashes ? c.crashAndRestart() : [];
    c.ack(id, "p2");
    c.ack(id, "p2");
    const text = `${id} is committed${crashes ? "; c crashed and started again" : ""}; p2 has acknowledged, twice`;
    assertEqual(
      toldIn(atStart),
      [],
      `${id} is committed, and c crashed and started again. What its new application is told`,
    );
    for (let round = 1; round <= 3; round++) {
      const sent = c.node.advance(times.retryMs + 1);
      assertEqual(
        whoGets(sent, "Commit", id),
        ["p1", "p3"],
        `${text}. Who gets Commit in the next ${times.retryMs} ms (invariant 7)`,
      );
    }
    c.node.advance(300 * times.retryMs);
    assertEqual(
      whoGets(c.node.advance(times.retryMs + 1), "Commit", id),
      ["p1", "p3"],
      `${text}, and a minute has passed. Who gets Commit in the next ${times.retryMs} ms (invariant 7)`,
    );
    c.node.nowMs += hourMs;
    c.node.advance(1);
    assertEqual(
      whoGets(c.node.advance(times.retryMs + 1), "Commit", id),
      ["p1", "p3"],
      `${text}, and then an hour in which c did not get to anything. Who gets Commit in the next ${times.retryMs} ms (invariant 7)`,
    );
    c.ack(id, "p1");
    c.ack(id, "p3");
    const quiet = c.node.advance(5 * times.retryMs);
    assertEqual(
      whoGets(quiet, "Commit", id),
      [],
      `${id} is committed, and all have acknowledged. Who gets Commit after that`,
    );
  }
}

export interface ManyEnded {
  readonly c: CoordinatorHarness;
  readonly aborted: readonly TransactionId[];
  /** Committed; p1 has acknowledged it, and p2 has not. */
  readonly unacknowledged: readonly TransactionId[];
  readonly text: string;
}

/** Many transactions are open at once. Then a third aborts, a third is all done, and of the others an Ack is missing. */
export function manyEnded(Coordinator: CoordinatorClass): ManyEnded {
  const c = new CoordinatorHarness(Coordinator);
  const ids = Array.from({ length: 180 }, () => c.submit("r1", ["p1", "p2"]));
  const third = (rest: number) => ids.filter((_, i) => i % 3 === rest);
  for (const id of ids) c.yes(id, "p1");
  for (const id of third(0)) c.no(id, "p2");
  for (const id of [...third(1), ...third(2)]) c.yes(id, "p2");
  for (const id of [...third(1), ...third(2)]) c.ack(id, "p1");
  for (const id of third(2)) c.ack(id, "p2");
  c.committed("r2", ["p3"]); // Whatever is written without a sync is now safe as well.
  const text = `${ids.length} transactions of p1 and p2 were open at once, and a third of them, as ${ids[1]}, are commits that p1 has acknowledged and p2 has not`;
  return { c, aborted: third(0), unacknowledged: third(1), text };
}

export function sendsEachAgain(Coordinator: CoordinatorClass): void {
  const { c, aborted, unacknowledged, text } = manyEnded(Coordinator);
  for (const when of ["", "; then c crashed and started again"]) {
    const sent = [...(when ? c.crashAndRestart() : []), ...c.node.advance(times.retryMs + 1)];
    const again = new Set(
      sent.flatMap(({ to, message }) => (to === "p2" && message.type === "Commit" ? [message.id] : [])),
    );
    const left = unacknowledged.filter((id) => !again.has(id));
    assertThat(
      left.length === 0,
      `${text}${when}. In the next ${times.retryMs} ms p2 should get Commit of all these ${unacknowledged.length}, and it gets none of ${left.slice(0, 3).join(", ")}${left.length > 3 ? ` and ${left.length - 3} others` : ""} (invariant 7)`,
    );
    const wrong = aborted.find((id) => again.has(id));
    assertThat(
      wrong === undefined,
      `${text}${when}. p2 voted no for ${wrong}, and gets Commit of it (invariant 2)`,
    );
  }
}

export function staysDecided(Coordinator: CoordinatorClass): void {
  const c = new CoordinatorHarness(Coordinator);
  const id = c.committed("r1");
  const sent = [...c.no(id, "p1"), ...c.yes(id, "p2"), ...c.node.advance(4 * times.voteMs)];
  const text = `${id} is committed. Then a late no of p1 and a second yes of p2 came, and two seconds passed`;
  assertEqual(
    toldIn(sent).filter(({ outcome }) => outcome === "abort"),
    [],
    `${text}. What the application is told of an abort (invariant 2)`,
  );
  assertEqual(whoGets(sent, "Abort", id), [], `${text}. Who gets Abort (invariant 2)`);
}

export function forgets(Coordinator: CoordinatorClass): void {
  const c = new CoordinatorHarness(Coordinator);
  const commit = (request: string, crashes = false): string => {
    const id = c.committed(request);
    if (crashes) c.crashAndRestart();
    for (const peer of peers) c.ack(id, peer);
    return id;
  };
  const abort = (request: string): void => {
    const id = c.submit(request);
    c.yes(id, "p1");
    c.no(id, "p3");
  };
  commit("r0");
  const size = (): number => JSON.stringify([[...c.node.disk.records], c.node.disk.entries]).length;
  const before = size();
  for (let i = 1; i <= 40; i++) commit(`r${i}`, i % 2 === 0);
  assertThat(
    size() <= before + 400,
    `After 40 commits more, all acknowledged by everyone, half of them after a crash of c, c's disk has grown from ${before} to ${size()} characters: what all have acknowledged is forgotten`,
  );
  const beforeAborts = size();
  for (let i = 1; i <= 40; i++) abort(`a${i}`);
  commit("r41"); // Whatever is written without a sync is now safe as well.
  assertThat(
    size() <= beforeAborts + 400,
    `After 40 aborts and one commit more, c's disk has grown from ${beforeAborts} to ${size()} characters: an abort is not written down (invariant 7)`,
  );
  const sent = [...c.crashAndRestart(), ...c.node.advance(times.retryMs + 1)];
  const again = new Set(sent.flatMap(({ message }) => (message.type === "Commit" ? [message.id] : [])));
  assertThat(
    again.size <= 2,
    `All have acknowledged 42 commits. After a crash c sends Commit of ${again.size} of them again`,
  );
}

export function countsSyncs(Coordinator: CoordinatorClass): void {
  const c = new CoordinatorHarness(Coordinator);
  let aborts = 0;
  for (let i = 1; i <= 20; i++) {
    let id = "";
    aborts += c.syncs(() => {
      id = c.submit(`r${i}`);
    });
    aborts += c.syncs(() => c.yes(id, "p1"));
    aborts += c.syncs(() => c.no(id, "p3"));
  }
  assertThat(
    aborts < 3,
    `20 transactions were submitted and aborted, and c synced its disk ${aborts} times for them: an abort is not written down`,
  );
  let commits = 0;
  for (let i = 21; i <= 40; i++) {
    let id = "";
    commits += c.syncs(() => {
      id = c.submit(`r${i}`);
    });
    for (const peer of peers) commits += c.syncs(() => c.yes(id, peer));
    for (const peer of peers) commits += c.syncs(() => c.ack(id, peer));
  }
  assertThat(
    commits >= 20 && commits < 23,
    `20 transactions were committed and acknowledged, and c synced its disk ${commits} times for them: it should be once for each`,
  );
}
