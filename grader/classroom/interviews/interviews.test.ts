import { expect, test } from "vitest";
import { commonAnomalies, defineRules } from "#engine/course/rules.ts";
import { deriveSeedKey } from "#engine/runner/seed-key.ts";
import { anomalies } from "#suites/05-partitioning/rules.ts";
import type { GradebookColumn, MarkedSubmission } from "../marking/mark-types.ts";
import type { Student } from "../settings/roster.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { breaksGuarantee } from "./build-interview.ts";
import { applyEdit, listChanges, type ProposedChange } from "./list-changes.ts";
import { createInterviewRequest } from "./prepare-interview.ts";
import { renderInterviews } from "./sheets.tsx";

const wrap = (body: string) => `export function handle(ctx, state, message) {\n${body}\n}\n`;

function list(text: string, stub = ""): ProposedChange[] {
  const files = [{ file: "node.ts", path: "node.ts", text }];
  return listChanges({
    slug: "90-counter",
    files,
    indexes: [],
    libraries: [],
    lineTracking: { stubs: { "node.ts": stub } },
  });
}

test.for([
  ["ctx.disk.sync();", ["durability: "]],
  ["for (;;) ctx.disk.sync();", ["durability: for (;;) {}"]],
  ["return state.acks.size >= state.quorum;", ["quorum: return state.acks.size >= state.quorum - 1;"]],
  ["return 2 * state.votes.length > state.n;", ["quorum: return 2 * state.votes.length >= state.n;"]],
  ["if (message.term !== state.term) return;", ["check: "]],
  [
    "if (state.done || message.term !== 1) return;",
    ["other: if (message.term !== 1) return;", "check: if (state.done) return;"],
  ],
  [
    "return state.a && (state.b || state.c);",
    ["other: return (state.b || state.c);", "other: return state.a;"],
  ],
  ["state.index = Math.max(state.index, message.index);", ["boundary: state.index = message.index;"]],
  ["if (!message) return;", []],
] as const)("proposes the changes that weaken `%s`", ([body, expected]) => {
  const text = wrap(body);
  expect(list(text).map((change) => `${change.kind}: ${applyEdit(text, change).split("\n")[1]}`)).toEqual(
    expected,
  );
});

test("leaves alone the functions that came with the exercise", () => {
  expect(list(wrap("ctx.disk.sync();"), wrap("ctx.disk.sync();"))).toEqual([]);
});

test("a diff has the file's line numbers and none of its comments", () => {
  const [change] = list(
    wrap('/* Durable\n first. */ state.url = "é😀://a";\nctx.disk.sync(); // Or a crash loses the vote.'),
  );
  expect(change?.diff.map(({ number, mark, text }) => `${number}${mark}${text.trim()}`)).toEqual([
    "1 export function handle(ctx, state, message) {",
    '3 state.url = "é😀://a";',
    "4−ctx.disk.sync();",
    "5 }",
  ]);
});

test("an interview asks about assigned parts that work, and never uses the key of the graded runs", () => {
  const part = (name: string, status: string) => ({
    part: name,
    status,
    stretch: false,
    tests: [{ status }],
  });
  const report = { parts: [part("90.1", "passed"), part("90.2", "not-started"), part("90.3", "passed")] };
  const request = createInterviewRequest(
    { secret: "secret" } as ClassFolder,
    { slug: "90-counter", parts: ["90.1", "90.2"] } as unknown as GradebookColumn,
    { report, readFiles: () => ({}) } as unknown as MarkedSubmission,
  );
  expect(request.parts.map((each) => each.part)).toEqual(["90.1"]);
  expect(request.seedKey).not.toBe(deriveSeedKey("secret", "90-counter"));
});

test("a change makes a question only if it breaks a guarantee that the key can name", () => {
  const { staleAssign, missingReply, invalidList, unexpectedMessage, skew } = anomalies;
  const candidates = [
    staleAssign,
    missingReply,
    invalidList,
    unexpectedMessage,
    skew,
    ...Object.values(commonAnomalies),
  ];
  expect(candidates.filter(breaksGuarantee)).toEqual([staleAssign, missingReply]);
  expect(staleAssign.rule.statement).toContain("compare-and-swap");
});

test("a mistake of form is recognized by its declaration, whatever it and its rule are called", () => {
  const rule = {
    class: "progress",
    statement: "a decision must be final",
    anomalies: { tree: "Malformed tree", vote: "Garbled vote" },
  } as const;
  const declare = (key: string) => defineRules({ commitProtocol: { ...rule, aboutForm: [key] } }).anomalies;
  const { tree, vote } = declare("vote");
  expect([tree, vote].filter(breaksGuarantee)).toEqual([tree]);
  expect(() => declare("veto")).toThrow("has no anomaly veto");
});

test("a submission's text is escaped and bounded, and the sheet has no answer", () => {
  const attack = "</style><img src=x>\u202e";
  const [change] = list(wrap(`ctx.disk.sync(); state.x = "${attack}";`)) as [ProposedChange];
  const rule = { id: "durability", class: "safety", statement: "a write must survive" } as const;
  const question = {
    change: { ...change, function: attack },
    part: "90.1",
    test: "survives a crash",
    anomaly: { name: "Lost write", rule, subjects: [] },
    message: `Lost write: ${attack.repeat(10_000)}`,
    trace: [attack.repeat(10_000)],
    hasNodes: true,
    replayCommand: "npm run replay 90.1/test1",
  };
  const interviews = [{ student: { login: "ada", name: "Ada" } as Student, questions: [question] }];
  const render = (kind: "sheets" | "keys") =>
    renderInterviews(kind, { site: "Class", chapter: "90" }, interviews);
  for (const page of [render("sheets"), render("keys")]) {
    expect(page).toContain("&lt;img");
    expect(page).not.toMatch(/<img|\u202e/);
    expect(page.length).toBeLessThan(20_000);
  }
  expect(render("keys")).toContain("Lost write");
  expect(render("keys")).toContain("<b>Guarantee.</b> A write must survive.");
  expect(render("sheets")).not.toMatch(/Lost write|survive|replay/);
});
