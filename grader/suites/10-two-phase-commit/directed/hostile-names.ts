import {
  assertEqual,
  assertThat,
  checkDirectedRuns,
  listHostileNames,
  RestartableHarness,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import type { Action, Exercise, ParticipantMessage, Vote, WorkResult } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import { CoordinatorHarness, timeouts } from "./coordinator-harness.ts";

class BankHarness extends RestartableHarness<ParticipantMessage> {
  constructor({ Participant }: Exercise, names: readonly string[]) {
    const accounts = Object.fromEntries(names.map((name) => [name, 100]));
    const config = { accounts, retryMs: 86_400_000, cooperativeTermination: false };
    super(() => new Participant(config), { self: "p1", peers: ["c"] });
  }

  /** Returns the result of a yes vote, and otherwise null. */
  prepare(id: string, action: Action): WorkResult | null {
    const sent = this.receiveAndSettle("c", { type: "Prepare", id, work: [action], participants: ["p1"] });
    const vote = sent.find(({ message }) => message.type === "Vote")?.message as Vote<WorkResult> | undefined;
    return vote?.yes ? vote.result : null;
  }

  /** Returns the keys on the disk, while a transaction is in doubt and after its commit. */
  deposit(id: string, account: string): string[] {
    this.prepare(id, { op: "add", account, amount: 1, ref: "r1" });
    const keys = [...this.node.bufferedDisk.records.keys()];
    this.receiveAndSettle("c", { type: "Commit", id });
    return [...keys, ...this.node.bufferedDisk.records.keys()];
  }
}

/** Uses each name for an account, and for a transaction that is in doubt during a restart. */
export function checkParticipantNames(work: Exercise): void {
  const [account, id] = ["A", "t"].map(vary) as [string, string];
  const names = listHostileNames(new BankHarness(work, [account]).deposit(id, account), [account, id]);
  checkDirectedRuns(
    names.map((name) => () => {
      const p1 = new BankHarness(work, [account, name]);
      const quoted = JSON.stringify(name);
      const story = `${id} added 1 to ${account}, and a transaction with the ID ${quoted} prepared to add 5 to the account ${quoted}`;
      const read = (reader: string, read: string) => p1.prepare(reader, { op: "read", account: read });
      p1.deposit(id, account);
      const before = p1.prepare(name, { op: "add", account: name, amount: 5, ref: "r2" });
      assertEqual(
        before,
        [{ account: name, balance: 100, ref: null }],
        anomalies.wrongResult.of(name),
        `${story}. Its result`,
      );
      p1.crashAndRestart("all");
      assertEqual(
        read("reader1", name),
        null,
        anomalies.missingLock.of(name),
        `${story}. After a restart, the result of reading it`,
      );
      p1.receiveAndSettle("c", { type: "Commit", id: name });
      assertEqual(
        [read("reader2", account)?.[0]?.balance, read("reader3", name)?.[0]?.balance],
        [101, 105],
        anomalies.wrongBalance.of(name),
        `${story}. After a restart and its commit, the two balances`,
      );
    }),
  );
}

/** Uses each name as the `requestId` of a commit that a restart interrupts. An ordinary one comes first, as a control. */
export function checkRequestIds(work: Exercise): void {
  const ordinary = vary("r");
  const first = new CoordinatorHarness(work);
  first.commit(ordinary);
  const names = listHostileNames([...first.node.bufferedDisk.records.keys()], [ordinary]);
  checkDirectedRuns(
    [ordinary, ...names].map((requestId) => () => {
      const c = new CoordinatorHarness(work);
      const id = c.commit(requestId);
      const story = `c committed the request ${JSON.stringify(requestId)} as ${JSON.stringify(id)}`;
      const listSent = () => c.node.sent.map(({ message }) => message);
      const result = listSent().find((message) => message.type === "SubmitResult");
      if (result)
        assertEqual(
          result.requestId,
          requestId,
          anomalies.malformedMessage.of(id),
          `${story}. The requestId in its SubmitResult`,
        );
      c.node.clearSent();
      c.crashAndRestart("all");
      const isResent = () => listSent().some((message) => message.type === "Commit" && message.id === id);
      assertThat(
        waitFor(c.node, { until: isResent, paceMs: timeouts.retryMs }),
        anomalies.abandonedCommit.of(id),
        `${story}, and restarted before any Ack. Expected another Commit with that ID, got none` +
          (requestId === ordinary ? "" : ". Any string can be a requestId, even this one"),
      );
    }),
  );
}
