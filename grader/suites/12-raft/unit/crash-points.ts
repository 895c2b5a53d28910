import type { RaftMessage } from "#protocol/12-raft";
import { assertThat, crashPoints } from "../../../testkit/index.ts";
import { gatherMs, messagesIn, type Sent, type ServerHarness } from "./server-harness.ts";

type Make = () => ServerHarness;

/** For each place in the handler of this message: a new n1 gets the message, crashes there, and restarts. */
export function eachCrash(
  make: Make,
  from: string,
  message: RaftMessage,
  then: (n1: ServerHarness, sent: Sent, text: string) => void,
): void {
  for (const crash of make().listCrashPoints(from, message)) {
    const n1 = make();
    then(n1, n1.receiveCrashAndRestart(from, message, crash).before, `${crash.text}. Then it restarted`);
  }
}

const runToTimer = ({ node }: ServerHarness) => node.advance((node.timers[0]?.atMs ?? 0) - node.nowMs);

/** The same for the timers soon after the message, because a design may commit and apply there. */
export function eachCrashSoonAfter(
  make: Make,
  from: string,
  message: RaftMessage,
  then: (n1: ServerHarness, sent: Sent, text: string) => void,
): void {
  const heard = (firedCount: number): ServerHarness => {
    const n1 = make();
    n1.node.receive(from, message);
    for (let i = 0; i < firedCount; i++) runToTimer(n1);
    return n1;
  };
  const untilMs = heard(0).node.nowMs + gatherMs;
  for (let firedCount = 0; firedCount < 20; firedCount++) {
    const scout = heard(firedCount);
    const [next] = scout.node.timers;
    if (!next || next.atMs > untilMs) return;
    runToTimer(scout);
    for (const { count, kept, text } of crashPoints("n1", scout.node.effects)) {
      const n1 = heard(firedCount);
      const sent = n1.node.fireAndCrash(next.timer, count, kept);
      n1.restart();
      then(n1, sent, `${text}. Then it restarted`);
    }
  }
}

/** The same for the handler in which n1 becomes a candidate in a term. */
export function eachCrashStanding(
  make: Make,
  term: number,
  then: (n1: ServerHarness, sent: Sent, text: string) => void,
): void {
  const scout = make();
  let fired = 0;
  // A candidate may repeat its requests in the old term, which is no new election.
  while (!messagesIn(runToTimer(scout), "RequestVote").some(({ message }) => message.term === term)) {
    fired++;
    assertThat(
      fired < 100,
      `n1 hears no leader, and 100 of its timers have run out: by now it should have become a candidate in term ${term}`,
    );
  }
  for (const { count, kept, text } of crashPoints("n1", scout.node.effects)) {
    const n1 = make();
    for (let i = 0; i < fired; i++) runToTimer(n1);
    const [next] = n1.node.timers;
    if (!next) return;
    const sent = n1.node.fireAndCrash(next.timer, count, kept);
    n1.restart();
    then(n1, sent, `${text}. Then it restarted`);
  }
}
