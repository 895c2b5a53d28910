import { rubric } from "#engine/course/rubric.ts";
import { rules } from "./rules.ts";

export default rubric({
  chapter: "02-why-distribute",
  title: "Why distribute",
  summary: "a model that chooses between a bigger machine and more machines",
  section: "Foundations",
  requiredTerms: `
    vertical scaling, horizontal scaling, latency, throughput, percentile, availability zone,
    utilization, Little's law, coordinated omission, Amdahl's law, SLO, goodput`,
  rules,
  parts: [
    {
      part: "02.1",
      title: "Vertical and horizontal scaling",
      points: 18,
      effort: { minutes: 35, difficulty: "medium" },
      file: "scaling.ts",
    },
    {
      part: "02.2",
      title: "Percentiles, utilization and Little's law",
      points: 10,
      effort: { minutes: 20, difficulty: "easy" },
      file: "queueing.ts",
    },
    {
      part: "02.3",
      title: "Load testing without coordinated omission",
      points: 24,
      effort: { minutes: 75, difficulty: "medium" },
      file: "load-generator.ts",
    },
    {
      part: "02.4",
      title: "Computing availability under correlated failures",
      points: 18,
      effort: { minutes: 35, difficulty: "easy" },
      file: "availability.ts",
    },
    {
      part: "02.5",
      title: "Replica placement for geo-replication",
      points: 12,
      effort: { minutes: 35, difficulty: "easy" },
      file: "placement.ts",
    },
    {
      part: "02.6",
      title: "Capacity planning",
      points: 18,
      effort: { minutes: 60, difficulty: "medium" },
      file: "planner.ts",
    },
    {
      part: "02.7",
      title: "Overload and metastable failures",
      points: 20,
      effort: { minutes: 120, difficulty: "medium" },
      stretch: true,
      teaches: ["retryBudget", "usefulWork"],
      file: "budgeted-client.ts",
      stepFiles: { "3": ["shedding-server.ts"] },
      also: ["shedding-server.ts"],
      order: [
        "BudgetedClient.#onCall",
        "BudgetedClient.#onReply",
        "BudgetedClient.#onFailure",
        "BudgetedClient.onTimer",
        "SheddingServer.#enqueue",
        "SheddingServer.#schedule",
        "SheddingServer.#onExecuted",
      ],
    },
  ],
});
