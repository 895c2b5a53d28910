import { faultKinds, scenario } from "#lib/nemesis";
import type { Exercise } from "#protocol/14-distributed-sql";
import { audit, bank, listed, some } from "./cluster/bank.ts";
import { bankOnClocks, phoneCall, uncertaintyMs } from "./cluster/clocks.ts";
import { playgrounds } from "./cluster/figure-scenarios.ts";
import { asPrinted, dead, starved } from "./cluster/scripted-scenarios.ts";

const six = ["A", "B", "C", "D", "E", "F"];
const two = ["A", "B"];
const three = ["A", "B", "C"];
const faultsMs = 1_500;
const healMs = 20_000;
/** When the faults are over, all of the money has to be there, and no lock may be left. */
const last = listed("last", [audit, audit], faultsMs + 300);

export const scenarios = {
  asPrinted,
  turns: scenario<Exercise>({
    name: "14/turns",
    faultsMs: 0,
    healMs,
    build: (setting) =>
      bank(setting, { ids: six, tellers: { g1: [{ ...some("t1", 24, six), pauseMs: 60 }] } }),
  }),
  deadAfterCommit: dead("14/dead-after-commit", "Commit"),
  deadBeforeCommit: dead("14/dead-before-commit", "Prewrite"),
  starved,
  bank: scenario<Exercise>({
    name: "14/bank",
    faults: faultKinds,
    faultsMs,
    healMs,
    build: (setting) =>
      bank(setting, {
        ids: six,
        tellers: { g1: [some("t1", 8, six), some("t2", 8, six)], g2: [some("t3", 8, six), last] },
      }),
  }),
  hot: scenario<Exercise>({
    name: "14/hot",
    faults: faultKinds,
    faultsMs,
    healMs,
    build: (setting) =>
      bank(setting, {
        ids: two,
        tellers: { g1: [some("t1", 7, two)], g2: [some("t2", 7, two)], g3: [some("t3", 7, two), last] },
      }),
  }),
  phone: scenario<Exercise>({
    name: "14/phone",
    // Until then the clocks stay wrong.
    faultsMs: 2_000,
    healMs: 3_000,
    uncertaintyMs,
    build: (setting) => phoneCall(setting),
  }),
  clocks: scenario<Exercise>({
    name: "14/clocks",
    // The clocks are wrong anyway, but no more than they may be.
    faults: faultKinds.filter((kind) => kind !== "skew" && kind !== "drift" && kind !== "jump"),
    faultsMs,
    healMs,
    uncertaintyMs,
    build: (setting) =>
      bankOnClocks(setting, {
        ids: three,
        tellers: { g1: [some("t1", 5, three)], g2: [some("t2", 5, three)], g3: [last] },
      }),
  }),
  ...playgrounds,
};
