import { type Figure, FigureFrame, type FigureProps } from "#book/figures/frame.tsx";
import { MessageOnLink } from "#book/figures/message-on-link.tsx";
import { useFigureResult } from "#book/figures/worker-client.ts";
import { Choices, getColumnWidth, IconButton, SideBySide } from "#drawing/card.tsx";
import { Check, ChipView, Cross, Drawing, Person, Server } from "#drawing/cast.tsx";
import type { Chip, ServerFace } from "#drawing/chip.ts";
import type { Point } from "#drawing/geometry.ts";
import { usePlayhead, useViewport } from "#drawing/hooks.ts";
import type { StoreState } from "./compute.ts";

const withSessions = { name: "retry", input: null };
const withoutSessions = { ...withSessions, wrong: "no-sessions" };

const stepNames = ["Ann writes", "Leader crashes", "Bob writes", "Ann retries"] as const;
const stepSeconds = 3.5;
/** The length of the log at each step. */
const logLengths = [1, 1, 2, 3];
const log = [
  { client: "Ann", value: "a" },
  { client: "Bob", value: "b" },
  { client: "Ann", value: "a" },
];
const toChip = (value: unknown, text = `x=${value}`): Chip => ({ text, tone: value === "a" ? "v1" : "v2" });

interface PanelProps {
  readonly states: readonly StoreState[];
  readonly step: number;
  readonly width: number;
}

const getState = ({ states, step }: PanelProps) => states[logLengths[step]! - 1]!;

function describe(props: PanelProps): string {
  const { value, sessions } = getState(props);
  const remembers = sessions.includes("c1");
  return [
    `Every replica applies {v1:x = a}${remembers ? ", and records Ann’s request in its sessions" : ", and forgets who asked for it"}.`,
    "The leader {fault:crashes} before Ann gets a reply, so she can’t tell whether her write happened.",
    "n2 takes over, and acknowledges Bob’s write of {v2:x = b}.",
    value === "b"
      ? "The new leader has seen Ann’s request before, so it skips the retry and {v2:x = b} stands."
      : "The retry runs a second time, and {fault:overwrites} Bob’s acknowledged {v2:x = b}.",
  ][props.step]!;
}

/** Draws the log that the servers share, with what the state machine made of each entry. */
function LogView(props: PanelProps) {
  const center = props.width / 2;
  const pitch = Math.min(140, (props.width - 24) / 3);
  const isSkipped = getState(props).value === "b";
  return (
    <g>
      <text class="overline" x={center} y={282}>
        replicated log
      </text>
      {log.map(({ client, value }, i) => {
        const x = center + (i - 1) * pitch;
        const isPresent = i < logLengths[props.step]!;
        const Mark = isSkipped ? Check : Cross;
        const isStruckOut = isPresent && i === 2 && isSkipped;
        return (
          <g key={i} class={isStruckOut ? "skipped-entry" : undefined}>
            <rect
              class={isPresent ? "disk" : "empty-entry"}
              x={x - pitch / 2}
              y={294}
              width={pitch}
              height={42}
            />
            {isPresent && <ChipView chip={{ text: client, look: "plain" }} x={x - 22} y={315} />}
            {isPresent && (
              <ChipView
                chip={{ ...toChip(value), look: isStruckOut ? "plain" : undefined }}
                x={x + 25}
                y={315}
              />
            )}
            {isStruckOut && <path class="strike" d={`M${x - 48} 315h97`} />}
            {isPresent && (
              <text class={i < 2 ? "role" : `entry-outcome ${isSkipped ? "ink" : "fault"}`} x={x} y={352}>
                {i < 2 ? "applied" : isSkipped ? "skipped" : "applied again"}
              </text>
            )}
            {isPresent && i === 2 && <Mark x={x + pitch / 2 - 3} y={294} />}
          </g>
        );
      })}
    </g>
  );
}

function RetryPanel(props: PanelProps) {
  const { step, width } = props;
  const { value, sessions } = getState(props);
  const offset = Math.min(120, width / 4);
  const left = width / 2 - offset;
  const right = width / 2 + offset;
  const seen = sessions.includes("c1") ? "Ann’s write: done" : "no record of Ann";
  const face = (isLeader: boolean): ServerFace => ({
    role: isLeader ? (step === 0 ? "leader" : "new leader") : undefined,
    memory: [[toChip(value)], [{ text: seen, look: "plain" }]],
  });
  const size = { width: Math.min(190, 2 * offset - 18), memory: 86, disk: 0 };
  const c1: Point = [left, 72];
  const c2: Point = [right, 72];
  const n1: Point = [left, 130];
  const n2: Point = [right, 130];
  const toNewLeader: [Point, Point] = [
    [left + 28, 38],
    [right - 52, 134],
  ];
  return (
    <Drawing width={width} height={366} label="Two clients, two servers and the log that the servers apply">
      <Person name={["Ann", "Ann waits", "Ann waits", "Ann retries"][step]!} x={left} y={26} />
      <Person name={step < 3 ? "Bob" : "Bob wrote x = b"} x={right} y={26} />
      {step === 0 && <MessageOnLink from={c1!} to={n1!} chip={toChip("a", "Request x=a")} />}
      {step === 1 && <MessageOnLink from={n1!} to={c1!} chip={{ text: "Reply" }} isLost />}
      <MessageOnLink from={c2!} to={n2!} chip={step === 2 ? toChip("b", "Request x=b") : undefined} />
      {step === 3 && (
        <MessageOnLink from={toNewLeader[0]} to={toNewLeader[1]} chip={toChip("a", "Request x=a")} />
      )}
      <Server
        name="n1"
        face={face(step === 0)}
        size={size}
        wiped={step > 0 ? 1 : undefined}
        x={left}
        y={196}
      />
      <Server name="n2" face={face(step > 0)} size={size} x={right} y={196} />
      {(step === 0 ? [left, right] : [right]).map((x) => (
        <path key={x} class="apply-arrow" d={`M${x} 294v-28m-6 7 6-7 6 7`} />
      ))}
      <LogView {...props} />
    </Drawing>
  );
}

function RetryView(props: FigureProps) {
  const { ref, width, isVisible } = useViewport();
  const reply = useFigureResult<StoreState[]>({ ...props, ...withSessions });
  const baseline = useFigureResult<StoreState[]>({ ...props, ...withoutSessions });
  const duration = stepNames.length * stepSeconds;
  const playhead = usePlayhead({ duration, isVisible, initialTime: duration });
  const step = Math.min(stepNames.length - 1, Math.floor(playhead.time / stepSeconds));
  const toPanel = (title: string, states?: readonly StoreState[]) => {
    if (!states) return { title, content: null };
    const panel = { states, step, width: getColumnWidth(width) };
    return { title, content: <RetryPanel {...panel} />, caption: describe(panel) };
  };
  // A store passes 13.1 without sessions, so nothing marks it as unfinished.
  const lacksSessions = reply.result?.source === "yours" && reply.result.value[0]?.sessions.length === 0;
  const footer = (
    <>
      <IconButton name={playhead.isPlaying ? "Pause" : "Play"} onClick={playhead.toggle} />
      <Choices
        label="Step"
        names={stepNames}
        chosen={stepNames[step]}
        onChoose={(name) => playhead.seek(stepNames.indexOf(name) * stepSeconds)}
      />
    </>
  );
  return (
    <FigureFrame
      result={baseline.result && reply.result}
      error={reply.error || baseline.error}
      cardRef={ref}
      title="What if a client retries a write after the leader has crashed?"
      footer={footer}
    >
      <SideBySide
        alternatives={[
          toPanel("A store that forgets requests", baseline.result?.value),
          toPanel(
            lacksSessions
              ? "Your store, which gets sessions in 13.3"
              : "A store that remembers them in sessions",
            reply.result?.value,
          ),
        ]}
      />
    </FigureFrame>
  );
}

/** Shows the same log applied by a store that detects duplicates, and by one that doesn't. */
export const retry: Figure = { queries: [withSessions, withoutSessions], View: RetryView };
