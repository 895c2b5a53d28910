/* Questions on transactions whose gateway or client has lost track of them. */

import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Exercise, Transact } from "#protocol/19-your-database";
import { oneGroup, threeGroups } from "../scenarios/layouts.ts";
import { DatabaseRun } from "./database-run.ts";

/** Asks what a reader sees of a transfer that was abandoned, when some groups may be unavailable too. */
export const abandonedTransfer: QuestionTemplate<Exercise> = {
  name: "19.4/abandoned-transfer",
  make(work, draw) {
    const { random } = draw;
    const run = new DatabaseRun(work, draw, threeGroups);
    run.openAccounts();
    const amount = 10 * random.between(1, 9);
    const balances = { A: 100 - amount, B: 100 + amount };
    const ids = random.shuffle(["A", "B"] as const);
    const startTs = run.getTimestamp()!;
    const lock = { startTs, priorityTs: startTs, primary: `accounts/${ids[0]}` };
    const prewrites = ids.map((id, i) => {
      const row = { id, balance: balances[id] };
      const reply = run.call({ type: "Prewrite", ...lock, key: `accounts/${id}`, row });
      return `${`Prewrite ${id} = ${row.balance}${i === 0 ? ", the primary" : ""}`.padEnd(29)} → ${reply?.type}`;
    });
    const commitTs = run.getTimestamp()!;
    const commits = ids.slice(0, random.pick([0, 1, 1, 2])).map((id) => {
      const reply = run.call({ type: "Commit", startTs, key: `accounts/${id}`, commitTs });
      return `${`Commit ${id}`.padEnd(29)} → ${reply?.type}`;
    });
    const down = random
      .shuffle(threeGroups.nodes.slice(0, -1))
      .slice(0, random.pick([1, 2, 2]))
      .sort();
    for (const node of down) run.sim.crash(node);
    run.stopAndSettle();
    const id = ids[random.pick([0, 1, 1])]!;
    const answer = run.readBalance(id);
    const outcome =
      commits.length > 0
        ? "the primary has committed, so the transfer takes effect at both accounts"
        : "the primary never committed, so the reader rolls the transfer back";
    return {
      setting:
        "Account A is replicated on n1, n2, n3, account B on n2, n3, n4, and the oracle on n3, n4, n5. " +
        "Both accounts hold 100 when a gateway on another node begins a transfer.",
      run: [...prewrites, ...commits, `the gateway dies for good, along with ${down.join(" and ")}`],
      question: `Several seconds later, a client on n6 runs a SELECT for the balance of ${id}. What does it get?`,
      answer,
      distractors: ["100", String(balances[id]), "no reply"],
      next: [],
      explanation:
        answer === "no reply"
          ? "A read needs the oracle's group, the row's group and, if the row is locked, " +
            "the primary's group, and one of those has lost its majority."
          : `Every group that the read needs has a majority, and ${outcome}.`,
    };
  },
};

/** Asks for a balance after deposits, some of which reach the database twice. */
export const repeatedDeposits: QuestionTemplate<Exercise> = {
  name: "19.5/repeated-deposits",
  make(work, draw) {
    const { random } = draw;
    const run = new DatabaseRun(work, draw, oneGroup);
    run.openAccounts();
    const sent: { readonly request: Transact; readonly amount: number }[] = [];
    const createDeposit = () => {
      const client = random.pick(["ann", "ann", "bob"]);
      const amount = random.pick([10, 20, 50]);
      const seq = 1 + (sent.findLast(({ request }) => request.client === client)?.request.seq ?? 0);
      const sql = `UPDATE accounts SET balance = balance + ${amount} WHERE id = 'A'`;
      sent.push({ request: { type: "Transact", client, seq, sql }, amount });
      return sent.at(-1)!;
    };
    const lines: string[] = [];
    let naiveBalance = 100;
    const count = random.between(4, 5);
    const restartAt = random.between(1, 7);
    for (let i = 0; i < count; i++) {
      if (i === restartAt) {
        run.restartAll();
        lines.push("every node restarts");
      }
      const { request, amount } = i > 0 && random.chance(0.45) ? random.pick(sent) : createDeposit();
      const node = random.pick(oneGroup.nodes);
      const reply = run.request(request, [node])?.type ?? "no reply";
      lines.push(
        `at ${node}: Transact client = ${request.client}, seq = ${request.seq}, add ${amount} to A → ${reply}`,
      );
      naiveBalance += amount;
    }
    if (sent.length === count) return undefined;
    run.stop();
    const answer = run.readBalance("A");
    const nearMisses = sent.flatMap(({ amount }) => [Number(answer) - amount, Number(answer) + amount]);
    return {
      setting:
        "Account A holds 100. These requests reach the database one after another, and each is answered before the next arrives.",
      run: lines,
      question: "What is the balance of A now?",
      answer,
      distractors: [naiveBalance, ...random.shuffle(nearMisses)].map(String),
      next: [],
      explanation:
        "Each pair of a client and a sequence number takes effect once, " +
        "wherever and however late it arrives, because the session commits together with the deposit.",
    };
  },
};
