import { resetStepBudget } from "#lib/exercise";
import { Stream } from "#lib/random";
import {
  type Demand,
  type Exercise,
  type Machine,
  machines,
  meets,
  nothing,
  type Plan,
  type Recommendation,
  type Stage,
} from "#protocol/02-why-distribute";
import { assertThat } from "../../../testkit/index.ts";

export interface Task {
  readonly demand: Demand;
  readonly machines: readonly Machine[];
}

const upwards: readonly Stage[] = [1, 2, 3, 4];

export const centsOf = ({ machine, shards, copies }: Plan, list: readonly Machine[]): number =>
  shards * copies * (list.find(({ name }) => name === machine)?.centsPerHour ?? Number.NaN);

/** The plan of a stage with the fewest shards, and of those the cheapest; undefined if none meets the demand. */
export function leastOf(stage: Stage, demand: Demand, list: readonly Machine[]): Plan | undefined {
  for (let shards = stage < 3 ? 1 : 2; shards <= (stage < 3 ? 1 : 64); shards++) {
    const plans = list
      .flatMap(({ name }) =>
        Array.from({ length: 8 }, (_, i): Plan => ({ stage, machine: name, shards, copies: i + 1 })),
      )
      .filter((plan) => meets(plan, demand, list));
    const costs = plans.map((plan) => centsOf(plan, list));
    if (plans.length > 0) return plans[costs.indexOf(Math.min(...costs))];
  }
  return undefined;
}

/** The lowest stage that has a plan. */
export const stageFor = (demand: Demand, list: readonly Machine[]): Stage | undefined =>
  upwards.find((stage) => leastOf(stage, demand, list));

/** A shop that needs one small machine. */
export const small: Demand = {
  dataGb: 100,
  readsPerS: 2_000,
  writesPerS: 200,
  up: 0.99,
  regions: 1,
  anyRows: false,
};

/** Demands that need all of the stages, many for more than one reason. */
function tasks(): Task[] {
  const plain: Partial<Demand>[] = [
    {},
    { anyRows: true },
    { dataGb: 400 },
    { dataGb: 501 },
    { readsPerS: 60_000, writesPerS: 6_000 },
    { up: 0.9999 },
    { up: 0.9999, regions: 3 },
    { readsPerS: 600_000 },
    { readsPerS: 600_000, up: 0.9999, anyRows: true },
    { writesPerS: 70_000 },
    { writesPerS: 70_000, dataGb: 60_000 },
    { dataGb: 60_000 },
    { dataGb: 140_000 },
    { dataGb: 60_000, anyRows: true },
    { dataGb: 60_000, up: 0.99999, regions: 3 },
    { readsPerS: 1_500_000, writesPerS: 20_000, up: 0.9999 },
  ];
  // The dearest machine comes first, and a machine that is cheap by itself needs more copies.
  const dearFirst = [...machines].reverse();
  const [one, ten] = [
    { name: "n1", dataGb: 500, perS: 1_000, centsPerHour: 10 },
    { name: "n11", dataGb: 500, perS: 10_000, centsPerHour: 25 },
  ];
  const others: Task[] = [
    { demand: { ...small, up: 0.9999 }, machines: dearFirst },
    { demand: { ...small, dataGb: 60_000 }, machines: dearFirst },
    { demand: { ...small, readsPerS: 5_000, writesPerS: 20, up: 0.9999 }, machines: [one, ten] },
  ];
  const random = new Stream(53, "demands");
  const names = ["n1", "n11", "constructor", "", "__proto__"];
  const drawn = Array.from({ length: 30 }, (): Task => {
    const list = random.shuffle(names).slice(0, 1 + random.int(4));
    return {
      demand: {
        dataGb: random.pick([0, 90, 900, 9_000]),
        readsPerS: random.pick([0, 700, 7_000, 70_000]),
        writesPerS: random.pick([0, 70, 700, 7_000]),
        up: random.pick([0, 0.9, 0.999, 0.9999]),
        regions: random.pick([0, 1, 2, 4]),
        anyRows: random.chance(0.4),
      },
      machines: list.map((name) => ({
        name,
        dataGb: 100 * (1 + random.int(40)),
        perS: 1_000 * (1 + random.int(30)),
        centsPerHour: 10 + random.int(200),
      })),
    };
  });
  return [...plain.map((more) => ({ demand: { ...small, ...more }, machines })), ...others, ...drawn];
}

const machinesText = (list: readonly Machine[]): string =>
  list === machines
    ? "those of protocol.ts"
    : list
        .map((it) => `${it.name || '""'} (${it.dataGb} GB, ${it.perS}/s, ${it.centsPerHour} cents)`)
        .join(", ");

export const demandText = ({ demand, machines: list }: Task): string => {
  const said = Object.entries(demand).map(([name, value]) => `${name} = ${value}`);
  return `The demand: ${said.join(", ")}. The machines: ${machinesText(list)}`;
};

/** "stage 2 with 3 × small", "stage 3 with 4 shards on 2 × huge each" */
export const planText = ({ stage, machine, shards, copies }: Plan): string => {
  const machines = `${copies} × ${machine || '""'}`;
  return `stage ${stage} with ${shards === 1 ? machines : `${shards} shards on ${machines} each`}`;
};

/** Demands that need as many copies, or as many shards, as a plan may have. */
export const largest: readonly Task[] = [{ regions: 8 }, { dataGb: 3_050_000 }].map((more) => ({
  demand: { ...small, ...more },
  machines,
}));

/** Looks at each recommendation of a demand that can be met. */
export function eachRecommended(
  { recommend }: Exercise,
  look: (it: { readonly task: Task; readonly found: Recommendation; readonly lowest: Stage }) => void,
  more: readonly Task[] = [],
): void {
  for (const task of [...tasks(), ...more]) {
    const lowest = stageFor(task.demand, task.machines);
    if (lowest === undefined) continue;
    // A search through all plans takes many rounds, so each demand may use as many as a whole test.
    resetStepBudget();
    const found = recommend(task.demand, task.machines);
    assertThat(
      found !== null && found !== undefined,
      `recommend gave ${String(found)}, but stage ${lowest} has a plan that meets the demand (invariant 9). ${demandText(task)}`,
    );
    look({ task, found, lowest });
  }
}

/** The demand without some of its parts. */
export function without(demand: Demand, dropped: readonly (keyof Demand)[]): Demand {
  return { ...demand, ...Object.fromEntries(dropped.map((name) => [name, nothing[name]])) };
}
