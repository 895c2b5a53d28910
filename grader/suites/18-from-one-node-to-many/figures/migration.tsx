import { type Figure, FigureFrame, type FigureProps } from "#book/figures/frame.tsx";
import { useFigureResult } from "#book/figures/worker-client.ts";
import { Choices, Gauge, IconButton, Legend } from "#drawing/card.tsx";
import { ChipView, Drawing, Link, Server } from "#drawing/cast.tsx";
import { type Chip, getTone } from "#drawing/chip.ts";
import { lerpPoint, type Point, toPath } from "#drawing/geometry.ts";
import { prefersReducedMotion, usePlayhead, useViewport } from "#drawing/hooks.ts";
import {
  gateways,
  hopMs,
  type MigrationRequest,
  type MigrationRun,
  migrationEndMs,
  migrationSteps,
  rowCount,
} from "./migration-data.ts";

type StoreName = MigrationRequest["store"];

const query = { name: "migrate", input: null };
/** The simulated time that passes in one second of playback. */
const msPerSecond = 22;
/** For each step, a moment at which messages are in flight. */
const initialMs = [101, 301, 541, 861];
/** A scan returns ten rows, so each line of a store is one page of the backfill. */
const columns = 10;

const steps = [
  {
    phase: "uses old",
    old: "reads and writes",
    new: "unused",
    caption: "The old database serves everything, and the new one is empty.",
  },
  {
    phase: "uses both",
    old: "reads and writes",
    new: "gets every write",
    caption: "The gateways now write to both, but only the rows that clients touch reach the new database.",
  },
  {
    phase: "uses both",
    old: "reads and writes",
    new: "gets every write",
    caption:
      "New writes already go to both databases, and now a backfill copies the older rows, ten at a time.",
  },
  {
    phase: "reads new",
    old: "still gets every write",
    new: "reads and writes",
    caption: "After the backfill, reads move to the new database. The old one stays current, for a rollback.",
  },
];

/** Puts the stores to the left and right of the gateways, or above and below them on a narrow card. */
function getLayout(width: number) {
  const isWide = width >= 1_000;
  const center = width / 2;
  const store = (name: StoreName): Point =>
    isWide ? [name === "old" ? 176 : width - 176, 178] : [center, name === "old" ? 130 : 596];
  const gateway = (i: number): Point =>
    isWide ? [center, 62 + 118 * i] : [center + (i - 1) * Math.min(170, width / 3 - 2), 362];
  const link = (i: number, name: StoreName): [Point, Point] => {
    const [x, y] = gateway(i);
    const [storeX, storeY] = store(name);
    const side = name === "old" ? -1 : 1;
    if (isWide)
      return [
        [x + side * 68, y],
        [storeX - side * 160, storeY + (i - 1) * 64],
      ];
    return [
      [x, y + side * 44],
      [storeX + (i - 1) * 104, storeY - side * (i === 1 ? 108 : 104)],
    ];
  };
  return { isWide, height: isWide ? 356 : 716, store, gateway, link };
}

/** Returns the version of each row that a store holds at a point in time, or 0 for a missing row. */
function listVersions({ requests }: MigrationRun, store: StoreName, ms: number): number[] {
  const versions = Array.from({ length: rowCount }, (): number => (store === "old" ? 1 : 0));
  for (const request of requests)
    if (request.store === store && request.ms <= ms && request.row >= 0)
      versions[request.row] = request.version;
  return versions;
}

interface StoreProps {
  readonly run: MigrationRun;
  readonly name: StoreName;
  readonly ms: number;
  readonly step: number;
  readonly at: Point;
}

function StoreView({ run, name, ms, step, at: [x, y] }: StoreProps) {
  const versions = listVersions(run, name, ms);
  const otherVersions = listVersions(run, name === "old" ? "new" : "old", ms);
  const toChip = (version: number, row: number): Chip => ({
    text: `${version}`,
    tone: getTone(version),
    look: version < otherVersions[row]! ? "open" : undefined,
  });
  const copied = run.requests.filter(({ kind, ms: atMs }) => kind === "backfill" && atMs <= ms);
  const copiedLines = Math.ceil((Math.max(-1, ...copied.map(({ row }) => row)) + 1) / columns);
  const hasFront = name === "new" && copiedLines > 0 && copiedLines < rowCount / columns;
  // The lines below the front move down to make room for its label.
  const getLineY = (line: number) => y - 26 + 28 * line + (hasFront ? (line < copiedLines ? -9 : 13) : 0);
  const frontY = getLineY(copiedLines) - 25;
  return (
    <g class="migration-store">
      <Server
        name={name}
        face={{ role: "database" }}
        size={{ width: 304, memory: 0, disk: 176 }}
        x={x}
        y={y}
      />
      <text class="store-duty" x={x} y={y - 57}>
        {steps[step]![name]}
      </text>
      {versions.map((version, row) => (
        <ChipView
          key={row}
          chip={version ? toChip(version, row) : { text: "", look: "slot" }}
          x={x + ((row % columns) - (columns - 1) / 2) * 28}
          y={getLineY(Math.floor(row / columns)) + 4}
        />
      ))}
      {hasFront && (
        <g class="backfill-front">
          <path d={`M${x - 138} ${frontY + 4}h54m168 0h54`} />
          <text x={x} y={frontY + 4}>
            old rows copied to here
          </text>
        </g>
      )}
    </g>
  );
}

/** Draws the requests that are in flight. The rows of one page travel together, and are drawn as one message. */
function Requests({
  run,
  ms,
  layout,
}: {
  run: MigrationRun;
  ms: number;
  layout: ReturnType<typeof getLayout>;
}) {
  const inFlight = run.requests.filter((request) => request.ms - hopMs <= ms && ms < request.ms);
  const page = inFlight.filter(({ kind }) => kind === "backfill");
  const shown = inFlight.filter((request) => request.kind !== "backfill" || request === page[0]);
  // A gateway writes to one store and then to the other. The first write stays in sight, so that they form a pair.
  const firstWrites = inFlight.flatMap((copy) => {
    const previous = run.requests.findLast(({ gateway, ms: atMs }) => gateway === copy.gateway && atMs <= ms);
    return copy.kind === "copy" && previous?.kind === "write" ? [previous] : [];
  });
  return (
    <g>
      {firstWrites.map(({ gateway, store, version }, i) => {
        const [x, y] = lerpPoint(...layout.link(gateways.indexOf(gateway), store), 0.5);
        return (
          <ChipView
            key={`first ${i}`}
            chip={{ text: "Write ✓", tone: getTone(version) }}
            isPill
            x={x}
            y={y}
          />
        );
      })}
      {shown.map(({ gateway, store, kind, version, ms: arrivalMs }, i) => {
        const [from, to] = layout.link(gateways.indexOf(gateway), store);
        const tip = lerpPoint(from, to, 0.2 + 0.6 * (1 - (arrivalMs - ms) / hopMs));
        const write: Chip = { text: "Write", tone: getTone(version) };
        const backfill: Chip = { text: "PutIfNewer", tone: "v1" };
        const copy: Chip = { ...write, text: "PutIfNewer" };
        const chip: Chip = { read: { text: "Read" }, scan: { text: "Scan" }, write, copy, backfill }[kind];
        return (
          <g key={i}>
            <path class={`request-trail ${chip.tone ?? "ink"}`} d={toPath(from, tip)} />
            <ChipView chip={chip} isPill x={tip[0]} y={tip[1]} />
          </g>
        );
      })}
    </g>
  );
}

function Cluster({ run, ms, step, width }: { run: MigrationRun; ms: number; step: number; width: number }) {
  const layout = getLayout(width);
  return (
    <Drawing
      width={width}
      height={layout.height}
      label="Three gateways between an old database and a new one, with the rows of each"
    >
      {gateways.map((id, i) => {
        const [x, y] = layout.gateway(i);
        const toOld = layout.link(i, "old");
        const toNew = layout.link(i, "new");
        const text = id === "g3" && step === 2 ? "backfills" : steps[step]!.phase;
        return (
          <g key={id}>
            <Link from={toOld[0]} to={toOld[1]} />
            <Link from={toNew[0]} to={toNew[1]} isSevered={step === 0} />
            <Server
              name={id}
              face={{ role: layout.isWide ? "gateway" : undefined, memory: [[{ text, look: "plain" }]] }}
              size={{ width: layout.isWide ? 124 : 100, memory: 46, disk: 0 }}
              x={x}
              y={y}
            />
          </g>
        );
      })}
      {(["old", "new"] as const).map((name) => (
        <StoreView key={name} run={run} name={name} ms={ms} step={step} at={layout.store(name)} />
      ))}
      <Requests run={run} ms={ms} layout={layout} />
    </Drawing>
  );
}

const stepNames = migrationSteps.map(({ name }, i) => `${i + 1}. ${name}`);
const legend = [
  [<ChipView chip={{ text: "2", tone: "v2" }} />, "a row, at version 2"],
  [<ChipView chip={{ text: "1", tone: "v1", look: "open" }} />, "awaiting its copy"],
] as const;

function MigrationView(props: FigureProps) {
  const { ref, width, isVisible } = useViewport();
  const reply = useFigureResult<MigrationRun>({ ...props, ...query });
  const run = reply.result?.value;
  const playhead = usePlayhead({
    duration: migrationEndMs / msPerSecond,
    isVisible,
    initialTime: initialMs[2]! / msPerSecond,
  });
  const ms = playhead.time * msPerSecond;
  const step = migrationSteps.findLastIndex(({ fromMs }) => fromMs <= ms + 0.01);
  const goTo = (i: number) => {
    if (prefersReducedMotion()) playhead.seek(initialMs[i]! / msPerSecond);
    else playhead.play(migrationSteps[i]!.fromMs / msPerSecond);
  };
  const answers = run?.answers.filter((answer) => answer.ms <= ms) ?? [];
  const staleCount = answers.filter(({ isStale }) => isStale).length;
  const header = (
    <>
      <Legend items={legend} />
      <Gauge
        label={`${answers.length} requests`}
        value={staleCount ? `${staleCount} stale ✕` : "no stale read ✓"}
        isViolated={staleCount > 0}
      />
    </>
  );
  const footer = (
    <>
      <IconButton name={playhead.isPlaying ? "Pause" : "Play"} onClick={playhead.toggle} />
      <Choices
        label="Step of the migration"
        names={stepNames}
        chosen={stepNames[step]}
        onChoose={(name) => goTo(stepNames.indexOf(name))}
      />
    </>
  );
  return (
    <FigureFrame
      {...reply}
      cardRef={ref}
      title="Moving to a new database without downtime"
      header={header}
      caption={
        staleCount > 0
          ? "{fault:Stale read.} A client has missed a write that was acknowledged."
          : steps[step]?.caption
      }
      isPlaying={playhead.isPlaying}
      footer={footer}
    >
      {run && <Cluster run={run} ms={ms} step={step} width={width} />}
    </FigureFrame>
  );
}

/** Plays a live migration, and lets the reader move between its steps. */
export const migration: Figure = { queries: [query], View: MigrationView };
