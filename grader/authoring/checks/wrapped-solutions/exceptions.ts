/** The node classes that may not batch, as "NN ClassName", each with the words of its stub that rule it out. */
export const exactTimingNodes: { readonly [node: string]: string } = {
  "02 LoadGenerator": "These times are exact, so the usual allowance for batching doesn't apply",
  "02 BudgetedClient": "These times are exact, so the usual allowance for batching doesn't apply",
  "02 SheddingServer": "These times are exact, so the usual allowance for batching doesn't apply",
  "19 FastDatabase": "Time spent batching counts toward the latency",
};

/** The parts whose correct answer is itself a fixed table, each with the reason. */
export const fixedTableParts: { readonly [part: string]: string } = {
  "07.1": "forecast returns the learner's predictions for five named databases",
  "09.1": "weakestViolated returns verdicts that the learner works out by hand for ten printed histories",
  "01.3": "judgeHistory returns verdicts that the learner works out by hand for eleven printed histories",
};
