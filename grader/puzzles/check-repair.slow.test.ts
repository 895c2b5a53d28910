import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { parseMoves } from "#lib/harness";
import { checkRepair } from "./check-repair.ts";
import { compilePuzzleCode } from "./compile-puzzle.ts";
import { loadPuzzleCode, playCompiled } from "./play-compiled.ts";
import { loadPuzzle, readRepairs } from "./puzzle-files.ts";

const place = [projectRoot, "01-first-node", "one-seat-two-charges"] as const;
const { puzzle, text: original } = await loadPuzzle(...place);
const intended = readRepairs(...place).get("intended") ?? "";
const charge = "this.paid.add(m.order);";
const chargeLine = original.split("\n").findIndex((line) => line.includes(charge)) + 1;

function edit(text: string, from: string, to: string): string {
  expect(text).toContain(from);
  return text.replaceAll(from, to);
}

const withClosure = edit(
  edit(intended, "paid = new Set<number>();", "paid = new Set<number>(); count = ((n) => () => ++n)(0);"),
  charge,
  `${charge} if (this.count() > 3) return;`,
);

test.each([
  ["the original", original, "beaten", /^Ann paid \$100 for one seat\. It takes 3 moves/],
  ["the intended repair", intended, "holds", /all 3 states .* at most 2 timeouts and no crashes/],
  ["code that does nothing", edit(intended, charge, "return;"), "unfinished", /Ann must pay/],
  [
    "a syntax error",
    edit(intended, charge, "this.paid.add(;"),
    "invalid",
    `code.ts:${chargeLine} does not parse`,
  ],
  ["a missing export", edit(intended, "export class Shop", "class Shop"), "invalid", "does not export Shop"],
  ["a module variable", `${intended}let total = 0;`, "invalid", "shared by all nodes"],
  [
    "an exception",
    edit(intended, charge, "m.no.such;"),
    "failed",
    new RegExp(`TypeError.*code.ts:${chargeLine}`),
  ],
  [
    "an exception at the start",
    edit(intended, "order = 0;", "order = [][0].x;"),
    "failed",
    "onStart on ann threw",
  ],
  ["an endless loop", edit(intended, charge, "for (;;) {}"), "failed", `code.ts:${chargeLine}`],
  ["state in a closure", withClosure, "inconclusive", "closure"],
  [
    "a random choice",
    edit(intended, "1000", "1000 + ctx.random.int(9)"),
    "holds",
    "fixed clocks and random numbers",
  ],
  [
    "a harm that takes many timeouts",
    edit(
      edit(intended, "order = 0;", "order = 0; tries = 0;"),
      "this.onStart(ctx);",
      "if (++this.tries > 3) this.order++; this.onStart(ctx);",
    ),
    "beaten",
    "for one seat. It takes 6 moves",
  ],
  [
    "an unreadable report",
    edit(intended, '{ type: "Charged", dollars }', "null"),
    "inconclusive",
    "original form",
  ],
])("the verdict on %s", async (_, text, outcome, message) => {
  const verdict = await checkRepair(puzzle, { original, text, maxStates: 5000 });
  expect(verdict).toMatchObject({ outcome, message: expect.stringMatching(message) });
});

test("a search that reaches its limit claims only the runs that it has covered", async () => {
  const { outcome, message } = await checkRepair(puzzle, { original, text: intended, maxStates: 2 });
  expect(outcome).toBe("holds");
  expect(message).toMatch(/tried the runs of up to [01] moves? with/);
});

/** Returns the texts of the shop's chips, and of the ticket that it has sent. */
async function readStage(text: string): Promise<string[]> {
  const code = await loadPuzzleCode(compilePuzzleCode(original, text));
  const [ann, shop] = playCompiled(puzzle, code, parseMoves("deliver.ann.shop.Buy"), false).stage.actors;
  const messages = ann?.items.flatMap(({ kind, chip }) => (kind === "message" ? chip : [])) ?? [];
  return [...(shop?.face.memory?.flat() ?? []), ...messages].map((chip) => chip.text);
}

test("the stage keeps the puzzle's look for the data that a repair leaves alone, and quotes the rest", async () => {
  expect(await readStage(intended)).toEqual(["charged $50", "Ticket #0"]);
  const added = edit(intended, "paid = new", "seats = 7; paid = new");
  expect(await readStage(added)).toEqual(["charged $50", "seats 7", "Ticket #0"]);
  const retyped = edit(
    edit(edit(intended, "new Set<number>()", "[]"), ".add(", ".push("),
    ".size",
    ".length",
  );
  expect(await readStage(retyped)).toEqual(["paid [0]", "Ticket #0"]);
  const renamed = edit(intended, '{ type: "Ticket", order: m.order }', '{ type: "Sorry", order: m.order }');
  expect(await readStage(renamed)).toEqual(["charged $50", expect.stringContaining("Sorry")]);
});
