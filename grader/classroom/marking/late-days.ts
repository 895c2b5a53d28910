/**
 * Divides a student's free late days among the deadlines so that the total is highest. This is a multiple-choice knapsack
 * problem, solved by dynamic programming over the days spent. A greedy choice would fail, because a better submission
 * may need several days before it overtakes an earlier one. A tie goes to fewer days, and then to the earlier deadlines.
 *
 * @param deadlines For each deadline, the weighted points of its columns with 0, 1, 2, … free days.
 * @returns The number of days for each deadline.
 */
export function allocateLateDays(deadlines: readonly (readonly number[])[], budget: number): number[] {
  // Entry N is the best way to spend exactly N days. Whole hundredths keep rounding errors from breaking ties.
  let best = [{ hundredths: 0, days: [] as number[] }];
  for (const pointsByDays of deadlines) {
    const next: typeof best = [];
    for (const [spent, plan] of best.entries())
      for (const [days, points] of pointsByDays.slice(0, budget - spent + 1).entries()) {
        const hundredths = plan.hundredths + Math.round(100 * points);
        // Of two plans that tie, the loop meets last the one that spent more on earlier deadlines, so `>=` keeps that one.
        if (hundredths >= (next[spent + days]?.hundredths ?? 0))
          next[spent + days] = { hundredths, days: [...plan.days, days] };
      }
    best = next;
  }
  return best.reduce((a, b) => (b.hundredths > a.hundredths ? b : a)).days;
}
