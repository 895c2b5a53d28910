import type { ViewerModel } from "./model.ts";

/** A fault band is an interval during which a fault affects one or more lanes. */
export interface FaultBand {
  readonly kind: "down" | "still" | "cut" | "slow";
  readonly lanes: readonly number[];
  /** The band starts at the event with this index. It ends at either an event or a time. */
  readonly start: number;
  readonly end: { readonly event: number } | { readonly ms: number };
  readonly text: string;
}

/** These patterns match the trace notes that start a lasting fault, and capture the affected nodes and the duration. */
const lasting: readonly (readonly [FaultBand["kind"], RegExp])[] = [
  ["cut", /^a partition: (.+) \| .+, for (\d+) ms$/],
  ["cut", /^(.+?) cannot reach (?:each other|.+), for (\d+) ms$/],
  ["still", /^(.+) is paused for (\d+) ms$/],
  ["slow", /^messages to (.+) take \d+ ms longer, for (\d+) ms$/],
];

/** Returns the intervals during which a lane is down, partitioned, slow or paused. */
export function bandsOf(model: ViewerModel): FaultBand[] {
  const bands: FaultBand[] = [];
  const healed = model.events.find(
    ({ row }) => row.kind === "fault" && row.note?.startsWith("the faults end"),
  );
  const down = new Map<number, number>();
  const comesUp = (lane: number, end: FaultBand["end"]) => {
    const start = down.get(lane);
    down.delete(lane);
    if (start !== undefined) bands.push({ kind: "down", lanes: [lane], start, end, text: "down" });
  };
  for (const { index, row, lane } of model.events) {
    if (row.kind === "crash") down.set(lane, index);
    else if (row.kind === "restart") comesUp(lane, { event: index });
    else if (row.kind === "fault") {
      const band = lastingBand(model, row.note ?? "", row.ms);
      if (band)
        bands.push({
          ...band,
          start: index,
          end: { ms: Math.min(band.end.ms, healed?.row.ms ?? band.end.ms) },
        });
    }
  }
  for (const lane of [...down.keys()]) comesUp(lane, { ms: Number.POSITIVE_INFINITY });
  return bands;
}

function lastingBand(model: ViewerModel, note: string, ms: number) {
  for (const [kind, shape] of lasting) {
    const [, who = "", forMs] = shape.exec(note) ?? [];
    if (forMs === undefined) continue;
    const names = who.split(kind === "cut" ? /, | and / : /$/);
    const lanes = names.map((name) => model.laneOf(name)).filter((lane) => lane >= 0);
    return { kind, lanes, end: { ms: ms + Number(forMs) }, text: note };
  }
  return undefined;
}
