import { fitPlane, type Machine, type Measurement, type Scaling } from "#protocol/02-why-distribute";

export function throughput({ perS, contention, crosstalk }: Scaling, nodes: number): number {
  const others = nodes - 1;
  return perS / ((1 + others * (contention + crosstalk * nodes)) / nodes);
}

/** nodes / perS is also a plane over the number of nodes and its square. */
export function fitScaling(measurements: readonly Measurement[]): Scaling {
  const points = measurements.map(({ nodes, perS }) => ({ x: nodes, y: nodes * nodes, z: nodes / perS }));
  const { a, b, c } = fitPlane(points);
  const oneNode = a + b + c;
  return { perS: 1 / oneNode, contention: (b + c) / oneNode, crosstalk: c / oneNode };
}

/** The top of the smooth curve is at the root of (1 − contention) / crosstalk, and a whole number beside it is the best. */
export function mostUseful(scaling: Scaling): number {
  const below = Math.max(1, Math.floor(Math.sqrt((1 - scaling.contention) / scaling.crosstalk)));
  return throughput(scaling, below + 1) > throughput(scaling, below) ? below + 1 : below;
}

export function cheapest(machines: readonly Machine[], scaling: Scaling, perS: number) {
  const most = mostUseful(scaling);
  const clusters = machines.flatMap((machine) => {
    const law = { ...scaling, perS: machine.perS };
    if (throughput(law, most) < perS) return [];
    // Up to the top, more nodes carry more. So the smallest number that is enough can be found by halves.
    let [tooFew, enough] = [0, most];
    while (enough - tooFew > 1) {
      const middle = Math.floor((tooFew + enough) / 2);
      if (throughput(law, middle) >= perS) enough = middle;
      else tooFew = middle;
    }
    return [{ machine: machine.name, nodes: enough, cents: enough * machine.centsPerHour }];
  });
  const [best] = clusters.sort((a, b) => a.cents - b.cents);
  return best ? { machine: best.machine, nodes: best.nodes } : null;
}
