import { type FaultKind, faultKinds, type Scenario, scenario } from "#lib/nemesis";
import type { Stream } from "#lib/random";
import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/07-cap";
import {
  createInventoryCluster,
  type InventoryPlan,
  isolateRegion,
  type PlannedRequest,
  rebootRegion,
  regionDelayMs,
  inventoryRegions as regions,
} from "./inventory.ts";

const faultsMs = 2_000;

const buy = (atMs: number, region: NodeId, n: number): PlannedRequest => ({
  atMs,
  region,
  request: { type: "Buy", id: `b${n}` },
});
const restock = (atMs: number, region: NodeId, n: number, quantity: number): PlannedRequest => ({
  atMs,
  region,
  request: { type: "Restock", id: `r${n}`, quantity },
});
const times = <T>(count: number, create: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => create(i));
const drawStock = (draw: () => number) => Object.fromEntries(regions.map((region) => [region, draw()]));

/** Defines a scenario from a function that plans each of its runs. */
export function defineScenario(
  name: string,
  createPlan: (random: Stream) => InventoryPlan,
  faults: readonly FaultKind[] = [],
): Scenario<Exercise> {
  return scenario<Exercise>({
    name: `07/${name}`,
    faults,
    faultsMs: faults.length > 0 ? faultsMs : 0,
    healMs: 200_000,
    delayMs: regionDelayMs,
    build: (setting) => createInventoryCluster(setting, createPlan(setting.random("plan"))),
  });
}

/** Plans a short sale whose stock keeps running out. IDs are unrelated to the order of the requests. */
function planScarceSale(random: Stream, purchaseCount: number): InventoryPlan {
  const busy = random.pick(regions);
  const drawMs = () => random.between(1, faultsMs - 50);
  // An occasional large delivery reaches the code that moves whole batches.
  const drawQuantity = () => (random.chance(0.06) ? random.between(10, 22) : random.between(1, 4));
  const first = [
    ...times(purchaseCount, (i) => buy(drawMs(), random.chance(0.4) ? busy : random.pick(regions), i + 1)),
    ...times(3, (i) => restock(drawMs(), random.pick(regions), i + 1, drawQuantity())),
  ];
  const repeats = first.flatMap((planned) => {
    if (random.chance(planned.request.type === "Buy" ? 0.65 : 0.3)) return [];
    const atMs = random.chance(0.5) ? faultsMs + 20 : planned.atMs + random.pick([0, 30, 300]);
    return [{ ...planned, atMs }];
  });
  return {
    stock: drawStock(() => random.pick([0, 0, 1, 2, 5])),
    requests: [...first, ...repeats],
    healedMs: faultsMs,
    clearance: { atMs: faultsMs + 300, region: random.pick(regions) },
    hasRushAfterCrash: random.chance(0.3),
  };
}

/** Has a restock and a new purchase arrive while a region is still finding out that the stock is gone. */
function planCloseRace(random: Stream): InventoryPlan {
  const [seller, supplier] = random.shuffle(regions) as [NodeId, NodeId];
  const restockMs = random.pick([42, 42, 82, 122]) + random.int(20);
  return {
    stock: drawStock(() => random.pick([0, 0, 0, 1])),
    requests: [
      ...times(random.between(1, 2), (i) => buy(1, seller, i + 1)),
      restock(restockMs, supplier, 1, random.between(4, 6)),
      buy(restockMs + random.between(6, 18), seller, 3),
    ],
    healedMs: 0,
  };
}

/** Delays what a region hears while the stock is gone, until after a restock elsewhere and a new purchase. */
function planStaleNews(random: Stream): InventoryPlan {
  const [victim, supplier] = random.shuffle(regions) as [NodeId, NodeId];
  const crashMs = random.pick([undefined, 460, 610]);
  const cutMs = random.pick([150, 450]);
  const restockMs = 520;
  return {
    stock: drawStock(() => random.pick([0, 0, 0, 1])),
    requests: [
      ...times(random.between(1, 4), (i) => buy(random.between(2, cutMs - 50), victim, i + 1)),
      restock(restockMs, supplier, 1, random.between(6, 9)),
      ...times(2, (i) => buy(random.between(restockMs + 110, 1_000), victim, i + 5)),
    ],
    healedMs: 1_500,
    schedule(sim) {
      sim.note(victim, `messages to ${victim} take 950 ms longer, and its own are lost from ${cutMs} ms on`);
      sim.at(1, () => sim.slowDown(victim, 950));
      if (crashMs) rebootRegion(sim, victim, crashMs);
      for (const other of regions.filter((region) => region !== victim)) {
        sim.at(cutMs, () => sim.blockLink(victim, other));
        sim.at(1_500, () => sim.unblockLink(victim, other));
      }
      sim.at(1_500, () => sim.slowDown(victim, 0));
    },
  };
}

/** Delivers messages from before a restock after newer ones, while some of its units are stuck in transit. */
function planOvertakenNews(random: Stream): InventoryPlan {
  const [victim, supplier, third] = random.shuffle(regions) as [NodeId, NodeId, NodeId];
  const quantity = random.between(8, 14);
  return {
    stock: drawStock(() => 0),
    requests: [
      buy(2, victim, 1),
      restock(400, supplier, 1, quantity),
      buy(550, third, 2),
      ...times(quantity, (i) => buy(650, victim, i + 3)),
    ],
    healedMs: 2_200,
    schedule(sim) {
      sim.note(victim, `messages to ${victim} take 1,800 ms longer until 100 ms`);
      sim.at(1, () => sim.slowDown(victim, 1_800));
      sim.at(100, () => sim.slowDown(victim, 0));
      // The victim hears from one peer at a time, so it can't relay the supplier's lost transfer.
      sim.at(540, () => sim.note(supplier, `messages from ${supplier} are lost until 1100 ms`));
      for (const to of [victim, third]) {
        sim.at(540, () => sim.blockLink(supplier, to));
        sim.at(1_100, () => sim.unblockLink(supplier, to));
      }
      isolateRegion(sim, third, 1_099, 2_200);
    },
  };
}

/** Has one region ask for units, lose the replies and reboot, so that it no longer knows what it is owed. */
function planLostTransfer(random: Stream): InventoryPlan {
  const [asker, ...others] = random.shuffle(regions) as [NodeId, NodeId, NodeId];
  const ownUnits = random.between(1, 3);
  return {
    stock: { ...drawStock(() => random.pick([0, 3, 12])), [asker]: ownUnits },
    requests: times(ownUnits, (i) => buy(10 + i, asker, i + 1)),
    healedMs: 600,
    clearance: { atMs: 700, region: random.pick(others) },
    schedule(sim) {
      isolateRegion(sim, asker, 70, 600);
      rebootRegion(sim, asker, 80);
    },
  };
}

/** Has two regions live off the stock of the third, so that most steps of the run move units. */
function planBorrowing(random: Stream): InventoryPlan {
  const [owner, ...others] = random.shuffle(regions) as [NodeId, NodeId, NodeId];
  return {
    stock: { ...drawStock(() => 0), [owner]: random.between(6, 14) },
    requests: others.map((region, i) => buy(1_000 + 300 * i, region, i + 1)),
    healedMs: faultsMs,
    clearance: { atMs: faultsMs + 300, region: random.pick(others) },
    hasRushAfterCrash: true,
  };
}

/** Sells more units than any fixed table would hold, reboots every region, and repeats the oldest requests. */
function planLongSale(random: Stream): InventoryPlan {
  const busy = random.pick(regions);
  const supplier = random.pick(regions);
  const first = [
    ...times(1_100, (i) => buy(300 + 25 * i, busy, i + 1)),
    ...times(140, (i) => restock(1 + 190 * i, supplier, i + 1, 8)),
  ];
  const oldest = first.filter(({ atMs }) => atMs < 1_000);
  return {
    stock: drawStock(() => 10),
    requests: [...first, ...oldest.map((planned) => ({ ...planned, atMs: 34_000 }))],
    healedMs: 0,
    clearance: { atMs: 35_000, region: random.pick(regions) },
    schedule(sim) {
      for (const region of regions) rebootRegion(sim, region, 33_500);
    },
  };
}

function planLongOutage(random: Stream): InventoryPlan {
  const [victim, supplier] = random.shuffle(regions) as [NodeId, NodeId];
  const healedMs = random.between(70_000, 110_000);
  const early = [buy(1, supplier, 1), restock(2, victim, 1, 1)];
  return {
    stock: { ...drawStock(() => 0), [supplier]: 9 },
    requests: [
      ...early,
      ...times(3, (i) => buy(200, victim, i + 2)),
      ...early.map((planned) => ({ ...planned, atMs: healedMs })),
    ],
    healedMs,
    clearance: { atMs: healedMs + 5_100, region: random.pick(regions) },
    schedule: (sim) => isolateRegion(sim, victim, 150, healedMs),
  };
}

export const weekMs = 7 * 86_400_000;

/** Repeats requests after a week. The regions are paused meanwhile, since their timers would take too long to simulate. */
function planLateRepeats(random: Stream): InventoryPlan {
  const region = random.pick(regions);
  // With a restock of one unit, the effects of the two repeats would cancel out.
  const early = [buy(1, region, 1), restock(2, region, 1, 3)];
  return {
    stock: drawStock(() => 2),
    // The new purchase gives the region a chance to clean up.
    requests: [
      ...early,
      buy(weekMs + 100, region, 2),
      ...early.map((planned) => ({ ...planned, atMs: weekMs + 1_000 })),
    ],
    healedMs: 0,
    clearance: { atMs: weekMs + 6_100, region },
    schedule(sim) {
      for (const each of regions) {
        sim.at(6_000, () => sim.pause(each));
        sim.at(weekMs, () => sim.resume(each));
      }
    },
  };
}

/** The sale that the budgets are measured on. After `leadMs`, each region takes a turn as the busy one. */
function planBusySale(random: Stream, leadMs = 0): InventoryPlan {
  const shiftMs = 3_000;
  const order = random.shuffle(regions);
  const requests: PlannedRequest[] = [];
  let units = 90;
  for (let ms = 1, n = 1; ms < leadMs + 3 * shiftMs; ms += random.between(1, 32), n++) {
    const busy = order[Math.floor(Math.max(0, ms - leadMs) / shiftMs)]!;
    // A random region is the busy one a third of the time, which brings its share to 80%.
    requests.push(buy(ms, random.chance(0.7) ? busy : random.pick(regions), n));
    if (--units > 50 || (units > 41 && !random.chance(0.2))) continue;
    const quantity = random.between(40, 70);
    requests.push(restock(ms, random.pick(regions), n, quantity));
    units += quantity;
  }
  return { stock: drawStock(() => 30), requests, healedMs: 0 };
}

/** The time from which the budgets apply again in the run that begins with faults. */
export const recoveredMs = 2_900;

function planRecovery(random: Stream): InventoryPlan {
  const healedMs = recoveredMs - 2_000;
  const rebooted = random.pick(regions);
  const sale = planBusySale(random, recoveredMs);
  // Every region runs dry during the partition, so each has requests for stock that are never answered.
  const rush = regions.flatMap((region, r) => [
    ...times(32, (i) => buy(200 + 10 * i, region, 1_000 * (r + 1) + i)),
    restock(healedMs - 20, region, 1_000 * (r + 1), 32),
  ]);
  return {
    ...sale,
    requests: [...sale.requests, ...rush],
    healedMs,
    schedule(sim) {
      rebootRegion(sim, rebooted, 100);
      for (const region of regions) isolateRegion(sim, region, 150, healedMs);
    },
  };
}

/** The idle run's warm-up time, and the period in which it counts messages. */
export const idleTimes = { settleMs: 2_000, countMs: 5_000 };

function planIdleEnd(random: Stream): InventoryPlan {
  return {
    stock: drawStock(() => 4),
    requests: times(random.between(8, 13), (i) => buy(1 + 30 * i, random.pick(regions), i + 1)),
    healedMs: 0,
    idleMs: idleTimes.settleMs + idleTimes.countMs,
  };
}

/** The scenarios of 07.8. */
export const inventoryScenarios = {
  farCustomer: defineScenario("far-customer", () => ({
    stock: drawStock(() => 30),
    requests: [buy(100, "asia", 1), buy(300, "asia", 2)],
    healedMs: 1_200,
    schedule: (sim) => isolateRegion(sim, "eu", 200, 1_200),
  })),
  // These two have no random faults, but an injected crash takes effect only during the fault phase.
  scarceSale: { ...defineScenario("scarce-sale", (random) => planScarceSale(random, 9)), faultsMs },
  faultySale: defineScenario(
    "faulty-sale",
    (random) => {
      const rebooted = regions.filter(() => random.chance(0.3));
      const reboots = rebooted.map((region) => [region, random.between(1, faultsMs - 20)] as const);
      return {
        ...planScarceSale(random, 12),
        schedule(sim) {
          for (const [region, atMs] of reboots) rebootRegion(sim, region, atMs);
        },
      };
    },
    faultKinds,
  ),
  crashAndRush: { ...defineScenario("crash-and-rush", planBorrowing), faultsMs },
  closeRace: defineScenario("close-race", planCloseRace),
  staleNews: defineScenario("stale-news", planStaleNews),
  overtakenNews: defineScenario("overtaken-news", planOvertakenNews),
  lostTransfer: defineScenario("lost-transfer", planLostTransfer),
  longSale: defineScenario("long-sale", planLongSale),
  longOutage: defineScenario("long-outage", planLongOutage),
  lateRepeats: { ...defineScenario("late-repeats", planLateRepeats), healMs: weekMs + 200_000 },
  busySale: defineScenario("busy-sale", planBusySale),
  recoveringSale: defineScenario("recovering-sale", planRecovery),
  idleRegions: defineScenario("idle-regions", planIdleEnd),
};
