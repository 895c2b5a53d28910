import type { StepPlans } from "#engine/variants/step-plans.ts";

/** The order in which a learner writes the reference solution of each part with steps. */
export const stepPlans: StepPlans = {
  "01.3": { "histories.ts": { 1: ["*"], 2: ["judgeHistory"] } },
  "01.5": {
    "proxy.ts": {
      1: ["*"],
      2: ["onTimer", /ctx.setTimer/, /if \(budgetMs <= 0/],
      3: ["toKey", /this.pending.add/, /if \(!this.pending.delete/, /ctx.cancelTimer/],
    },
  },
};
