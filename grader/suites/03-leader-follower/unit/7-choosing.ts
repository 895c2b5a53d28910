import type { FailoverMessage } from "#protocol/03-leader-follower";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import {
  type FailoverClass,
  FailoverHarness,
  repliesIn,
  servers,
  times,
  upTo,
  whoGets,
} from "./failover-harness.ts";

const [, n11 = "", odd = ""] = servers;

export function waitsForEnough(Failover: FailoverClass): void {
  const cases = [
    { count: 3, waitFor: 1, enough: 2 },
    { count: 5, waitFor: 1, enough: 4 },
    { count: 5, waitFor: 2, enough: 3 },
    { count: 3, waitFor: 2, enough: 1 },
  ];
  for (const { count, waitFor, enough } of cases) {
    const m = new FailoverHarness(Failover, { servers: servers.slice(0, count), waitFor });
    m.begin(2);
    for (const [i, id] of m.servers.slice(0, enough).entries()) {
      const text = `There are ${count} servers, and a write is acknowledged when ${waitFor === 1 ? "one follower has" : `${waitFor} followers have`} it. ${i + 1} of them ${i === 0 ? "is" : "are"} fenced in epoch 2`;
      const sent = m.fenced(id, 2, upTo(5));
      const twice = i + 1 < enough ? m.fenced(id, 2, upTo(5)) : [];
      const promoted = whoGets([...sent, ...twice], "Promote");
      if (i + 1 < enough) {
        assertEqual(
          promoted,
          [],
          `${text}: the other ${count - i - 1} may have a write that these lack. Who gets Promote (invariant 11)`,
        );
      } else {
        assertThat(
          promoted.length === 1,
          `${text}: no acknowledged write can be on the others alone. One of them should get Promote, and ${promoted.length} do (invariant 14)`,
        );
      }
    }
  }
}

export function choosesFurthest(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover, { servers, waitFor: 2 });
  m.begin(10);
  m.fenced("n5", 10, [{ epoch: 1, end: 50 }]);
  m.fenced(odd, 10, [
    { epoch: 1, end: 4 },
    { epoch: 9, end: 11 },
  ]);
  const sent = m.fenced("n4", 10, [
    { epoch: 1, end: 4 },
    { epoch: 9, end: 9 },
  ]);
  assertEqual(
    whoGets(sent, "Promote", 10),
    [odd],
    `n5 has 50 entries of epoch 1. n4 and ${odd} have entries of epoch 9, up to 9 and up to 11. Who gets Promote (invariant 11)`,
  );
}

export function losesOnlyWithLeave(Failover: FailoverClass): void {
  const strict = new FailoverHarness(Failover);
  strict.begin(2);
  strict.fenced(n11, 2, upTo(9));
  const text = `allowLoss is false, and of three servers only ${n11} is fenced`;
  assertEqual(
    whoGets(strict.node.advance(20 * times.patienceMs), "Promote"),
    [],
    `${text}. patienceMs are over, 20 times. Who gets Promote (invariant 11)`,
  );
  assertEqual(
    whoGets(strict.fenced(odd, 2, upTo(5)), "Promote"),
    [n11],
    `${text}. Much later ${odd} is fenced, too. Who gets Promote (invariant 14)`,
  );

  const free = new FailoverHarness(Failover, { allowLoss: true });
  free.begin(2);
  const early = [...free.fenced(n11, 2, upTo(9)), ...free.node.advance(times.patienceMs / 2)];
  assertEqual(
    whoGets(early, "Promote"),
    [],
    `allowLoss is true, and of three servers only ${n11} is fenced. Half of patienceMs is over. Who gets Promote (invariant 11)`,
  );
  const late = free.node.advance(times.patienceMs);
  assertEqual(
    whoGets(late, "Promote"),
    [n11],
    `allowLoss is true, and of three servers only ${n11} is fenced when patienceMs are over. Who gets Promote (invariant 14)`,
  );
  assertEqual(
    whoGets(late, "Claim"),
    [],
    `${n11} got Promote, and has had no time to answer. Who gets a Claim for another epoch`,
  );
  assertEqual(
    repliesIn(free.says(n11, "Promoted", 2)),
    [`${n11} leads epoch 2, and writes may be lost`],
    `${n11} leads, and one of the two others may have a write that ${n11} lacks. What the operator is told (invariant 11)`,
  );
}

/** With patience over before the first answer, the first answer leads, or one that comes soon after it. */
export function leadsWithLateComers(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover, { allowLoss: true });
  m.begin(2);
  m.node.advance(3 * times.patienceMs);
  const sent = [...m.fenced(n11, 2, upTo(9)), ...m.node.advance(2 * times.patienceMs)];
  assertEqual(
    whoGets(sent, "Promote"),
    [n11],
    `allowLoss is true. No server answers for 3 times patienceMs, and then only ${n11} is fenced. Who gets Promote within twice patienceMs (invariant 14)`,
  );
}

export function warnsHonestly(Failover: FailoverClass): void {
  const reply = (waitFor: number, allowLoss: boolean) => {
    const m = new FailoverHarness(Failover, { waitFor, allowLoss });
    return repliesIn(m.lead(n11, 2));
  };
  const all = "All three servers are fenced";
  assertEqual(
    reply(1, true),
    [`${n11} leads epoch 2, and nothing is lost`],
    `${all}, and each acknowledged write is on two of them. What the operator is told (invariant 12)`,
  );
  assertEqual(
    reply(1, false),
    [`${n11} leads epoch 2, and nothing is lost`],
    `${all}, and each acknowledged write is on two of them. What the operator is told (invariant 12)`,
  );
  assertEqual(
    reply(0, true),
    [`${n11} leads epoch 2, and writes may be lost`],
    `${all}, and waitFor is 0: an earlier failover may have cut off a write that only one of them had. What the operator is told (invariant 11)`,
  );
  const m = new FailoverHarness(Failover, { waitFor: 0, allowLoss: true });
  m.begin(2);
  const two = [...m.fenced(n11, 2, upTo(9)), ...m.fenced(odd, 2, upTo(9))];
  assertEqual(
    whoGets(two, "Promote"),
    [],
    `waitFor is 0, and two of three servers are fenced. The third may have more, and patienceMs are not over. Who gets Promote (invariant 11)`,
  );
}

/** A server leads with too few fenced, and m doesn't hear of it. The next epoch finds enough servers, and no trace of the loss. */
export function warnsOfOlderLosses(Failover: FailoverClass): void {
  const promoteShortLog = () => {
    const m = new FailoverHarness(Failover, { allowLoss: true });
    m.begin(2);
    m.fenced(n11, 2, upTo(3));
    m.node.advance(times.patienceMs);
    return m;
  };
  /** The last epoch of n11's log is newer, though the log of the other server has more of epoch 1. */
  const leadAgain = (m: FailoverHarness, epoch: number) => {
    m.replace();
    m.grant(epoch);
    m.fenced(n11, epoch, [...upTo(3), { epoch: 2, end: 4 }]);
    m.fenced(odd, epoch, upTo(5));
    return repliesIn(m.says(n11, "Promoted", epoch));
  };
  const text = `allowLoss is true. Only ${n11} was fenced in epoch 2, with 3 entries, and got Promote`;
  const next = `In epoch 3, ${n11} and ${odd} are fenced, and ${n11} leads. ${odd} has entries 4 and 5 of epoch 1, which may be acknowledged, and ${n11} lacks them. What the operator is told (invariant 11)`;
  const warned = [`${n11} leads epoch 3, and writes may be lost`];

  const silent = promoteShortLog();
  silent.node.advance(times.patienceMs);
  assertEqual(leadAgain(silent, 3), warned, `${text}, but its Promoted was lost. ${next}`);
  assertEqual(
    leadAgain(silent, 4),
    [`${n11} leads epoch 4, and nothing is lost`],
    `The operator was warned in epoch 3. In epoch 4, two servers are fenced. What the operator is told (invariant 12)`,
  );

  const crashed = promoteShortLog();
  crashed.crashAndRestart();
  assertEqual(leadAgain(crashed, 3), warned, `${text}. Then m crashed and started again. ${next}`);

  const promoted: FailoverMessage = { type: "Promoted", epoch: 2 };
  for (const crash of promoteShortLog().listCrashPoints(n11, promoted)) {
    const m = promoteShortLog();
    const { before } = m.receiveCrashAndRestart(n11, promoted, crash);
    if (repliesIn(before).length > 0) continue;
    assertEqual(
      leadAgain(m, 3),
      warned,
      `${text}. ${n11} said Promoted; ${crash.text}, before it told its operator. ${next}`,
    );
  }
}
