import { rubric } from "#engine/course/rubric.ts";
import { rules } from "./rules.ts";

export default rubric({
  chapter: "06-cross-shard-queries",
  title: "Cross-shard queries",
  summary: "a scatter-gather router that pages, counts and finds the best seller",
  section: "Replication and sharding",
  prerequisites: ["05"],
  requiredTerms: `
    shard key, scatter-gather, pushdown, secondary index, tail latency, optimistic concurrency control,
    broadcast join, hash join, hedged request`,
  rules,
  parts: [
    {
      part: "06.1",
      title: "Shard pruning",
      points: 12,
      effort: { minutes: 25, difficulty: "easy" },
      file: "pruning.ts",
      teaches: ["effectivePruning"],
    },
    {
      part: "06.2",
      title: "Scatter-gather",
      points: 26,
      effort: { minutes: 105, difficulty: "medium" },
      file: "rows.ts",
      stepFiles: { "2": ["router.ts"], "3": ["router.ts"] },
      teaches: ["pushdown"],
      also: ["router.ts"],
    },
    {
      part: "06.3",
      title: "Partial aggregation",
      points: 24,
      effort: { minutes: 90, difficulty: "medium" },
      file: "aggregates.ts",
      teaches: ["pushdown"],
      spreads: true,
    },
    {
      part: "06.4",
      title: "Global secondary indexes",
      points: 26,
      effort: { minutes: 150, difficulty: "hard" },
      file: "indexer.ts",
    },
    {
      part: "06.5",
      title: "Distributed joins",
      points: 12,
      effort: { minutes: 50, difficulty: "medium" },
      file: "join.ts",
      order: ["hashJoin", "planJoin"],
      teaches: ["cheapestPlan", "linearJoin"],
    },
    {
      part: "06.6",
      title: "Tail latency and hedged requests",
      points: 8,
      effort: { minutes: 60, difficulty: "medium" },
      stretch: true,
      file: "hedger.ts",
      teaches: ["hedgingBudget", "selectiveHedging"],
    },
  ],
});
