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

const [n1 = "", n11 = "", odd = ""] = servers;
const three = [n1, n11, odd].sort();

export function fencesAll(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  assertEqual(
    whoGets(m.node.sent, "Claim"),
    [],
    "m starts, and the operator has asked for nothing. Who gets a Claim",
  );
  m.replace();
  assertEqual(
    whoGets(m.node.advance(times.retryMs), "Claim"),
    ["a"],
    "m wants an epoch, and the arbiter is silent for retryMs. Who gets a Claim again (invariant 14)",
  );
  assertEqual(
    whoGets(m.grant(9), "Fence", 9),
    three,
    "The arbiter grants epoch 9. Who gets Fence of epoch 9",
  );
  m.fenced(n11, 9, upTo(4));
  const again = whoGets(m.node.advance(times.retryMs), "Fence", 9);
  assertEqual(
    again,
    [n1, odd].sort(),
    `Only ${n11} is fenced, and retryMs are over. Who gets Fence of epoch 9 again (invariant 14)`,
  );
}

export function countsByEpoch(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  m.lead(n1, 2);
  m.begin(3);
  const late = [...m.fenced(n1, 2, upTo(9)), ...m.fenced(n11, 2, upTo(9)), ...m.fenced(n11, 3, upTo(9))];
  assertEqual(
    whoGets(late, "Promote"),
    [],
    `${n1} and ${n11} said Fenced in epoch 2, and of epoch 3 only ${n11} has. ${n1} may still lead, and acknowledge writes. Who gets Promote (invariant 11)`,
  );
  m.fenced(odd, 3, upTo(5));
  assertEqual(
    repliesIn(m.says(n11, "Promoted", 2)),
    [],
    `${n11} was promoted in epoch 3, and a late Promoted of epoch 2 comes. What the operator is told (invariant 10)`,
  );
  assertEqual(
    repliesIn(m.says(n11, "Promoted", 3)),
    [`${n11} leads epoch 3, and nothing is lost`],
    `${n11} says Promoted of epoch 3. What the operator is told`,
  );
  assertEqual(
    whoGets(m.grant(4), "Fence"),
    [],
    `m had sent its Claim twice, and epoch 3 answered the first. ${n11} leads, and the operator knows. Now epoch 4 answers the second Claim, and no operator has asked for another leader. Who gets Fence`,
  );
}

export function tellsWhenItIsSo(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  m.begin(2);
  const sent = [...m.fenced(n11, 2, upTo(9)), ...m.fenced(odd, 2, upTo(5))];
  assertEqual(
    repliesIn(sent),
    [],
    `${n11} is chosen, and has not answered. What the operator is told (invariant 10)`,
  );
  assertEqual(
    whoGets(m.node.advance(times.retryMs), "Promote", 2),
    [n11],
    `${n11} is silent for retryMs. Who gets Promote again`,
  );
  m.replace();
  const told = repliesIn([...m.says(n11, "Promoted", 2), ...m.says(n11, "Promoted", 2)]);
  assertEqual(
    told,
    [`${n11} leads epoch 2, and nothing is lost`],
    `${n11} says Promoted, twice. What the operator is told`,
  );
}

export function givesEpochToOne(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  m.begin(2);
  m.fenced(n11, 2, upTo(9));
  m.fenced(odd, 2, upTo(5));
  m.fenced(n1, 2, upTo(9));
  const sent = m.node.advance(times.patienceMs + times.retryMs);
  assertEqual(
    whoGets(sent, "Promote").filter((id) => id !== n11),
    [],
    `${n11} got Promote of epoch 2, and is silent for patienceMs. It may lead by now. Who else gets Promote (invariant 10)`,
  );
  assertEqual(
    whoGets(sent, "Claim"),
    ["a"],
    `${n11} got Promote of epoch 2, and is silent for patienceMs. Who gets a Claim for another epoch (invariant 14)`,
  );
  assertEqual(
    whoGets(m.grant(3), "Fence", 3),
    three,
    "The arbiter grants epoch 3. Who gets Fence of epoch 3",
  );
}

/** The network may repeat a Grant at any time, also when m has crashed and wants another one. */
export function usesEpochOnce(Failover: FailoverClass): void {
  const make = () => {
    const m = new FailoverHarness(Failover);
    m.replace();
    return m;
  };
  const grant: FailoverMessage = { type: "Grant", epoch: 9 };
  for (const crash of make().listCrashPoints("a", grant)) {
    const m = make();
    const { before } = m.receiveCrashAndRestart("a", grant, crash);
    const fenced = whoGets(before, "Fence", 9);
    if (fenced.length === 0) continue;
    m.replace();
    const again = whoGets(m.grant(9), "Fence", 9);
    assertEqual(
      again,
      [],
      `m was granted epoch 9, and sent Fence to ${fenced.join(", ")}; ${crash.text}. The operator asks again, and a copy of the old Grant comes. Who gets Fence of epoch 9 once more (invariant 10)`,
    );
    assertEqual(
      whoGets(m.grant(10), "Fence", 10),
      three,
      "Then the arbiter grants epoch 10. Who gets Fence of epoch 10",
    );
  }
  const m = new FailoverHarness(Failover);
  m.lead(n1, 10);
  m.replace();
  assertEqual(
    whoGets(m.grant(9), "Fence"),
    [],
    "m has used epoch 10, and wants another one. A late Grant of epoch 9 comes. Who gets Fence (invariant 10)",
  );
}

/** Servers that are fenced have no leader, and the operator may have had an answer before. */
export function goesOnAfterCrash(Failover: FailoverClass): void {
  const steps: readonly ((m: FailoverHarness) => unknown)[] = [
    () => {},
    (m) => m.fenced(n11, 2, upTo(9)),
    (m) => m.fenced(odd, 2, upTo(5)),
  ];
  for (const [i] of steps.entries()) {
    const m = new FailoverHarness(Failover);
    m.begin(2);
    for (const step of steps.slice(0, i + 1)) step(m);
    const sent = [...m.crashAndRestart(), ...m.node.advance(times.retryMs)];
    const text = `m has sent Fence of epoch 2, and ${i === 0 ? "no server has" : i === 1 ? "one server has" : "two servers have"} answered. m crashes and starts again`;
    assertEqual(whoGets(sent, "Claim"), ["a"], `${text}. Who gets a Claim within retryMs (invariant 14)`);
    assertEqual(
      whoGets(m.grant(3), "Fence", 3),
      three,
      `${text}, and is granted epoch 3. Who gets Fence of epoch 3`,
    );
  }
}

export function bringsOthersAlong(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  const others = [n1, odd].sort();
  assertEqual(whoGets(m.lead(n11, 2), "Follow", 2), others, `${n11} leads epoch 2. Who gets Follow`);
  m.says(odd, "Following", 2);
  assertEqual(
    whoGets(m.node.advance(times.retryMs), "Follow", 2),
    [n1],
    `${odd} follows, and ${n1} is silent. Who gets Follow again after retryMs (invariant 13)`,
  );
  assertEqual(
    whoGets(m.node.advance(20 * times.patienceMs), "Follow", 2),
    [n1],
    `${n1} is silent for a long time. Who gets Follow again (invariant 13)`,
  );
  const text = `${n11} leads epoch 2, and the operator knows. m crashes and starts again`;
  const again = [...m.crashAndRestart(), ...m.node.advance(times.retryMs)];
  assertThat(
    whoGets(again, "Follow", 2).includes(n1),
    `${text}. ${n1} has not said that it follows, and gets no Follow within retryMs (invariant 13)`,
  );
  bringsThemAlongAgain(Failover);
  keepsTheAnswer(Failover);
}

/** Servers that followed the last leader must hear of the next one, too. */
function bringsThemAlongAgain(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  m.lead(n11, 2);
  for (const id of [n1, odd]) m.says(id, "Following", 2);
  assertEqual(
    whoGets(m.lead(n1, 3), "Follow", 3),
    [n11, odd].sort(),
    `In epoch 2, ${n1} and ${odd} followed ${n11}. Now ${n1} leads epoch 3. Who gets Follow of epoch 3 (invariant 13)`,
  );
}

/** Wherever it crashes as the new leader answers: if the operator was told, the others are. */
function keepsTheAnswer(Failover: FailoverClass): void {
  const make = () => {
    const m = new FailoverHarness(Failover);
    m.begin(2);
    m.fenced(n11, 2, upTo(9));
    m.fenced(odd, 2, upTo(5));
    return m;
  };
  const promoted: FailoverMessage = { type: "Promoted", epoch: 2 };
  for (const crash of make().listCrashPoints(n11, promoted)) {
    const m = make();
    const { before, after } = m.receiveCrashAndRestart(n11, promoted, crash);
    if (repliesIn(before).length === 0) continue;
    const later = whoGets([...after, ...m.node.advance(times.retryMs)], "Follow", 2);
    assertEqual(
      later,
      [n1, odd].sort(),
      `m told its operator that ${n11} leads epoch 2; ${crash.text}, and started again. Who gets Follow within retryMs (invariant 13)`,
    );
  }
}

export function givesWay(Failover: FailoverClass): void {
  const m = new FailoverHarness(Failover);
  m.begin(2);
  m.fenced(n11, 2, upTo(9));
  m.says(odd, "Outdated", 3);
  const text = `m has epoch 2, and ${odd} has heard of epoch 3 from another failover`;
  const sent = [...m.fenced(n1, 2, upTo(9)), ...m.node.advance(3 * times.patienceMs)];
  assertEqual(
    [...whoGets(sent, "Promote"), ...whoGets(sent, "Fence"), ...whoGets(sent, "Claim")],
    [],
    `${text}, and m's operator doesn't ask again. Who gets Promote, Fence or Claim after that`,
  );
  assertEqual(
    whoGets(m.replace(), "Claim"),
    ["a"],
    `${text}. The operator still wants a new leader, and asks again. Who gets a Claim (invariant 14)`,
  );
  assertEqual(
    whoGets(m.grant(4), "Fence", 4),
    three,
    `${text}, and now m is granted epoch 4. Who gets Fence of epoch 4`,
  );
  m.says(odd, "Outdated", 3);
  const go = [...m.fenced(n1, 4, upTo(9)), ...m.fenced(n11, 4, upTo(5))];
  assertEqual(
    whoGets(go, "Promote", 4),
    [n1],
    "m has epoch 4, and a late Outdated of epoch 3 comes. Then two servers are fenced in epoch 4. Who gets Promote",
  );
}
