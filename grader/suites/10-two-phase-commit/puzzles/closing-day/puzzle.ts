import type { Chip, Tone } from "#drawing/chip.ts";
import { definePuzzle, type PuzzleFacts } from "#puzzles/puzzle.ts";
import * as code from "./code.ts";

function hasReported(facts: PuzzleFacts, party: string, outcome: code.Outcome): boolean {
  return (facts.sentToApp(party) as code.Message[]).some(({ type }) => type === outcome);
}

const tones: Record<string, Tone> = { Commit: "v1", Abort: "v2" };
const toChip = (text: string): Chip => ({ text, tone: tones[text] });
export const puzzle = definePuzzle({
  goal: "Leave Ann or Bob with neither the house nor the money.",
  code,
  build: ({ Notary, Party }) => ({
    nodes: { bank: () => new Party(), notary: () => new Notary(), registry: () => new Party() },
  }),
  crashes: { notary: 1 },
  findHarm(facts) {
    if (hasReported(facts, "bank", "Commit") && hasReported(facts, "registry", "Abort"))
      return "The bank paid Bob with Ann's money, and the registry left the house in his name.";
    return hasReported(facts, "bank", "Abort") && hasReported(facts, "registry", "Commit")
      ? "The registry gave Bob's house to Ann, and the bank let her keep the money."
      : undefined;
  },
  findUnfinishedWork: (facts) =>
    code.parties.every((party) => hasReported(facts, party, "Commit"))
      ? undefined
      : "The bank and the registry must both commit the sale.",
  setbacks: [
    `deliver.notary.bank.Prepare deliver.notary.registry.Prepare deliver.bank.notary.Vote
    deliver.registry.notary.Vote drop.notary.registry.Commit crash.notary restart.notary`,
  ],
  hints: [
    "At the instant when the first Commit leaves, what is durable on the notary's disk?",
    "A crash can fall in the middle of a handler. Interrupt the one that decides, when it has told somebody.",
  ],
  repairHint: "Read `decide` one line at a time. After which line can a crash no longer change the decision?",
  solution: `deliver.notary.bank.Prepare deliver.notary.registry.Prepare deliver.bank.notary.Vote
    deliver.registry.notary.Vote=2 restart.notary deliver.notary.bank.Commit deliver.notary.registry.Abort`,
  anomaly: "atomicity violation",
  explanation:
    "The notary wrote its decision before announcing it, but a write means nothing until it is synced. It restarted " +
    "with the sale still open, and decided a second time. 10.3 pins down the instant at which a transaction commits.",
  look: {
    rows: { memory: 2, disk: 1 },
    show({ id, node, durable, written }) {
      if (id === "notary") {
        const votes = Object.entries((node as code.Notary | undefined)?.votes ?? {});
        const sale = String(written.get("sale"));
        return {
          memory: votes.map(([party, yes]) => [{ text: `${party}: ${yes ? "yes" : "no"}`, look: "plain" }]),
          disk: [[{ ...toChip(sale), look: durable.get("sale") === sale ? undefined : "ghost" }]],
        };
      }
      const { state } = node as code.Party;
      const isSold = state === "Commit";
      const holding = id === "bank" ? `money: ${isSold ? "Bob" : "Ann"}` : `house: ${isSold ? "Ann" : "Bob"}`;
      return { memory: [[toChip(state)]], disk: [[{ text: holding }]] };
    },
    label(value) {
      const m = value as code.Message;
      return m.type === "Vote" ? { detail: m.yes ? "yes" : "no" } : { tone: tones[m.type] };
    },
  },
});
