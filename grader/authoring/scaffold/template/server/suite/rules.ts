import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  uniqueIds: {
    // A rule is about safety if a client can lose data or get a wrong answer.
    class: "safety",
    statement: "two requests must never get the same ID",
    anomalies: { reusedId: "Reused ID" },
  },
  replies: {
    class: "progress",
    statement: "every request must get a reply once the faults have stopped",
    anomalies: { missingReply: "Missing reply" },
  },
});
