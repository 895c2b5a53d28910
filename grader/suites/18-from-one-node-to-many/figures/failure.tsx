import { useState } from "preact/hooks";
import { type Figure, FigureFrame, type FigureProps } from "#book/figures/frame.tsx";
import { useFigureResult } from "#book/figures/worker-client.ts";
import { Legend, Slider } from "#drawing/card.tsx";
import { Bolt, Drawing } from "#drawing/cast.tsx";
import { useViewport } from "#drawing/hooks.ts";
import type { Outage } from "./compute.ts";

const stageNames = [
  "Single node",
  "Asynchronous follower",
  "Synchronous follower",
  "Four such shards",
  "Four consensus groups",
];
const linkDelaysMs = [5, 20, 50, 100];
const toQuery = (linkDelayMs: number) => ({ name: "failures", input: { linkDelayMs } });
const failedSecond = 1;
const seconds = 4;
const barHeight = 32;

/** Draws one architecture's writes over time, and the three numbers that sum it up. */
function OutageRow({ outage, name, y, width }: { outage: Outage; name: string; y: number; width: number }) {
  const { acknowledged, latencyMs, outageMs, lostWrites } = outage;
  const { isWide, left, right } = getColumns(width);
  const pitch = (right - left) / acknowledged.length;
  const measures = [
    `${latencyMs} ms`,
    `${outageMs.toLocaleString("en-US")} ms`,
    lostWrites ? `${lostWrites} ✕` : "0",
  ];
  return (
    <g>
      <text class="start stage-name" x={isWide ? 24 : left} y={isWide ? y + barHeight / 2 : y - 13}>
        {name}
      </text>
      {acknowledged.map((fraction, i) => (
        <g key={i}>
          {fraction < 1 && (
            <rect class="failed-writes" x={left + i * pitch} y={y} width={pitch - 2} height={barHeight} />
          )}
          <rect
            class="acknowledged-writes"
            x={left + i * pitch}
            y={y + (1 - fraction) * barHeight}
            width={pitch - 2}
            height={fraction * barHeight}
          />
        </g>
      ))}
      {measures.map((text, i) => (
        <text
          key={i}
          class={`outage-measure ${isWide ? "end" : ["start", "", "end"][i]} ${i === 2 && lostWrites ? "fault" : "ink"}`}
          x={isWide ? right + 90 * (i + 1) : [left, width / 2 + 20, right][i]}
          y={isWide ? y + barHeight / 2 : y + barHeight + 14}
        >
          {!isWide && <tspan>{measureNames[i]} </tspan>}
          {text}
        </text>
      ))}
    </g>
  );
}

const measureNames = ["latency", "outage", "lost"];

function getColumns(width: number) {
  const isWide = width >= 760;
  return { isWide, left: isWide ? 204 : 16, right: width - (isWide ? 294 : 16) };
}

function OutageChart({ outages, width }: { outages: readonly Outage[]; width: number }) {
  const { isWide, left, right } = getColumns(width);
  const [top, pitch] = isWide ? [42, 46] : [60, 92];
  const bottom = top + pitch * outages.length - (isWide ? 0 : 20);
  const getX = (second: number) => left + (second / seconds) * (right - left) - 1;
  return (
    <Drawing
      width={width}
      height={bottom + 16}
      label="The writes that each architecture acknowledges before and after a crash"
    >
      <Bolt x={getX(failedSecond)} y={20} />
      <text class="start outage-measure fault" x={getX(failedSecond) + 14} y={20}>
        <tspan class="crash-label">one leader crashes</tspan>
      </text>
      {isWide &&
        measureNames.map((name, i) => (
          <text key={name} class="role end" x={right + 90 * (i + 1)} y={20}>
            {name === "lost" ? "writes lost" : name}
          </text>
        ))}
      {outages.map((outage, i) => (
        <OutageRow key={i} outage={outage} name={stageNames[i] ?? ""} y={top + i * pitch} width={width} />
      ))}
      {Array.from({ length: seconds + 1 }, (_, second) => (
        <text
          key={second}
          class="role"
          x={getX(second) + (second === 0 ? 10 : second === seconds ? -10 : 0)}
          y={bottom + 2}
        >
          {second} s
        </text>
      ))}
    </Drawing>
  );
}

const legend = [
  [<rect class="acknowledged-writes" x={-6} y={-12} width={12} height={24} />, "writes acknowledged"],
  [<rect class="failed-writes" x={-6} y={-12} width={12} height={24} />, "timed out"],
] as const;

function FailureView(props: FigureProps) {
  const { ref, width } = useViewport();
  const [delayMs, setDelayMs] = useState(20);
  const reply = useFigureResult<Outage[]>({ ...props, ...toQuery(delayMs) });
  const outages = reply.result?.value ?? [];
  const [, asynchronous, synchronous] = outages;
  return (
    <FigureFrame
      {...reply}
      cardRef={ref}
      title="What does one crash cost each architecture?"
      header={<Legend items={legend} />}
      caption={
        `An asynchronous follower {fault:loses ${asynchronous?.lostWrites}} of the acknowledged writes. ` +
        `To lose none, every write must wait ${synchronous?.latencyMs} ms.`
      }
      footer={
        <Slider
          label="Network delay"
          value={delayMs}
          values={linkDelaysMs}
          text={`${delayMs} ms`}
          onChange={setDelayMs}
        />
      }
    >
      <OutageChart outages={outages} width={width} />
    </FigureFrame>
  );
}

/** Compares five architectures under the same workload and the same crash. */
export const failure: Figure = { queries: linkDelaysMs.map(toQuery), View: FailureView };
