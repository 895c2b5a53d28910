import { rubric } from "#engine/course/rubric.ts";
import { rules } from "./rules.ts";

export default rubric({
  chapter: "15-htap",
  title: "HTAP and column stores",
  summary: "a column scan that skips what it doesn't need",
  section: "Database systems",
  prerequisites: ["03"],
  requiredTerms: `
    OLTP, OLAP, HTAP, column store, change data capture, disaggregated storage, run-length encoding,
    zone map`,
  rules,
  parts: [
    {
      part: "15.1",
      title: "Projection pushdown and zone maps",
      points: 16,
      effort: { minutes: 35, difficulty: "easy" },
      file: "scan.ts",
      teaches: ["minimalReads"],
    },
    {
      part: "15.2",
      title: "Column encodings",
      points: 16,
      effort: { minutes: 50, difficulty: "easy" },
      file: "columns.ts",
      teaches: ["minimalEncoding"],
      order: ["decode", "encode"],
    },
    {
      part: "15.3",
      title: "Change data capture and the delta store",
      points: 30,
      effort: { minutes: 180, difficulty: "hard" },
      file: "store.ts",
      stepFiles: {
        "2": ["row-groups.ts", "store.ts"],
        "3": ["row-groups.ts", "store.ts"],
        "4": ["row-groups.ts", "store.ts"],
        "5": [],
      },
      teaches: ["minimalReads", "incrementalMerges"],
      also: ["row-groups.ts"],
    },
    {
      part: "15.4",
      title: "Fresh reads from a column store",
      points: 22,
      effort: { minutes: 60, difficulty: "medium" },
      file: "reader.ts",
      spreads: true,
    },
    {
      part: "15.5",
      title: "A cost-based query planner",
      points: 16,
      effort: { minutes: 35, difficulty: "medium" },
      file: "planner.ts",
    },
    {
      part: "15.6",
      title: "Column-wise merges",
      points: 8,
      effort: { minutes: 90, difficulty: "medium" },
      stretch: true,
      file: "patch.ts",
      stepFiles: { "3": [] },
      teaches: ["columnMerges", "incrementalMerges"],
      also: ["store.ts", "row-groups.ts"],
    },
  ],
});
