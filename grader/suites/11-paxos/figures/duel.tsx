import { useState } from "preact/hooks";
import { type Figure, FigureFrame, type FigureProps } from "#book/figures/frame.tsx";
import { MessageOnLink } from "#book/figures/message-on-link.tsx";
import { useFigureResult } from "#book/figures/worker-client.ts";
import { Gauge, Target } from "#drawing/card.tsx";
import { ChipView, Drawing, Link, Person, Server } from "#drawing/cast.tsx";
import { type Chip, getChipWidth, type ServerFace } from "#drawing/chip.ts";
import { lerpPoint, type Point } from "#drawing/geometry.ts";
import { useViewport } from "#drawing/hooks.ts";
import {
  acceptors,
  ballotCount,
  customers,
  type DuelMove,
  type DuelState,
  getCustomerTone,
  getNextBallot,
  type PaxosRules,
  playDuel,
} from "./duel-game.ts";

const query = { name: "rules", input: null };

/** p1 gets Ann chosen by a1 and a2, and then p2 collects promises from a3 and a2. */
const openingMoves: readonly DuelMove[] = [
  [0, 0],
  [0, 1],
  [0, 0],
  [0, 1],
  [1, 2],
  [1, 1],
];

/** Puts the proposers to the left and right of the acceptors, or above and below them on a narrow card. */
function getLayout(width: number) {
  const isWide = width >= 900;
  const center = width / 2;
  const pitch = Math.min(200, width / 3 - 2);
  const acceptor = (i: number): Point => (isWide ? [center, 72 + 138 * i] : [center + (i - 1) * pitch, 320]);
  const proposer = (i: number): Point =>
    isWide ? [i ? width - 130 : 130, 268] : [center + 44, i ? 560 : 80];
  const customer = (i: number): Point =>
    isWide ? [proposer(i)[0], 60] : [center - 112, proposer(i)[1] - 16];
  const link = (p: number, a: number): [from: Point, to: Point] => {
    const [px, py] = proposer(p);
    const [ax, ay] = acceptor(a);
    const side = p ? -1 : 1;
    if (isWide)
      return [
        [px + side * 96, py + (a - 1) * 34],
        [ax - side * 106, ay],
      ];
    return [
      [px + (a - 1) * 60, py + side * 80],
      [ax, ay - side * 56],
    ];
  };
  // Three pills don't fit next to each other on a phone, so they are staggered.
  const progress = (a: number) => (isWide ? 0.5 : a === 1 ? 0.3 : 0.74);
  const acceptorSize = isWide ? { width: 190, memory: 0, disk: 86 } : { width: 104, memory: 0, disk: 70 };
  return { isWide, height: isWide ? 420 : 642, acceptor, proposer, customer, link, progress, acceptorSize };
}

interface PartProps {
  readonly state: DuelState;
  readonly layout: ReturnType<typeof getLayout>;
  readonly index: number;
}

function AcceptorView({ state, layout, index }: PartProps) {
  const { promised, vote } = state.acceptors[index]!;
  const [x, y] = layout.acceptor(index);
  const accepted: Chip = vote
    ? {
        text: `${layout.isWide ? "accepted " : ""}#${vote.ballot} ${vote.value}`,
        tone: getCustomerTone(vote.value),
        look: state.chosen.has(vote.value) ? undefined : "open",
      }
    : { text: layout.isWide ? "nothing accepted" : "no value", look: "plain" };
  const promise: Chip = { text: promised ? `promised #${promised}` : "no promise", look: "plain" };
  const face = { role: layout.isWide ? "acceptor" : undefined, disk: [[promise], [accepted]] };
  return <Server name={acceptors[index]!} face={face} size={layout.acceptorSize} x={x} y={y} />;
}

function ProposerView({ state, layout, index }: PartProps) {
  const { request, reports } = state.proposers[index]!;
  const own = customers[index]!;
  const [x, y] = layout.proposer(index);
  const [customerX, customerY] = layout.customer(index);
  const promises = [0, 1].map((i): Chip[] => {
    const report = reports[i];
    if (!report) return [{ text: " ".repeat(12), look: "slot" }];
    const text = `${acceptors[report.acceptor]} had ${report.vote?.value ?? "none"}`;
    return [
      report.vote
        ? { text, tone: getCustomerTone(report.vote.value), look: "open" }
        : { text, look: "plain" },
    ];
  });
  const face: ServerFace = {
    role: "proposer",
    tone: getCustomerTone(own),
    memory: [[{ text: `ballot #${request.ballot}`, look: "plain" }], ...promises],
  };
  const hasSeat = state.chosen.has(own);
  const status: Chip = {
    text: `${hasSeat ? "has" : "wants"} ${layout.isWide ? "the seat" : "it"}${hasSeat ? " ✓" : ""}`,
    tone: getCustomerTone(own),
    look: hasSeat ? undefined : "open",
  };
  return (
    <g>
      {layout.isWide && <Link from={[x, customerY + 80]} to={[x, y - 82]} />}
      <Person name={own} status={status} x={customerX} y={customerY} />
      <Server name={`p${index + 1}`} face={face} size={{ width: 170, memory: 112, disk: 0 }} x={x} y={y} />
    </g>
  );
}

/** Draws a proposer's request to each acceptor, or the answer once the request has been delivered. */
function Requests({ state, layout, index, onMove }: PartProps & { onMove(move: DuelMove): void }) {
  const { request, answers } = state.proposers[index]!;
  const { ballot, value } = request;
  const chip: Chip = value
    ? { text: `Accept ${layout.isWide ? `#${ballot} ` : ""}${value}`, tone: getCustomerTone(value) }
    : { text: `Prepare #${ballot}` };
  return (
    <g>
      {acceptors.map((name, i) => {
        const [from, to] = layout.link(index, i);
        const [x, y] = lerpPoint(from, to, layout.progress(i));
        const answer =
          answers[i] === undefined ? "" : answers[i] ? (value ? "Accepted" : "PromiseReply") : "Nack";
        const description = `p${index + 1}'s ${chip.text} to ${name}`;
        return (
          <g key={name}>
            <MessageOnLink
              from={from}
              to={to}
              chip={answer ? undefined : chip}
              progress={layout.progress(i)}
            />
            {answer && (
              <g class="duel-answer">
                <ChipView chip={{ text: answer, look: "plain" }} isPill x={x} y={y} />
              </g>
            )}
            {/* The target outlives the message, so that it keeps the keyboard focus. */}
            <Target
              label={answer ? `${description}: ${answer}` : `Deliver ${description}`}
              x={x}
              y={y}
              width={getChipWidth(chip) + 20}
              height={38}
              onActivate={() => !answer && onMove([index, i])}
            />
          </g>
        );
      })}
    </g>
  );
}

function DuelView(props: FigureProps) {
  const { ref, width } = useViewport();
  const reply = useFigureResult<PaxosRules>({ ...props, ...query });
  const [moves, setMoves] = useState(openingMoves);
  const state = reply.result && playDuel(reply.result.value, moves);
  const layout = getLayout(width);
  const onMove = (move: DuelMove) => setMoves([...moves, move]);
  const chosen = [...(state?.chosen ?? [])];
  const verdict = `${chosen.join(" and ") || "nobody yet"}${["", " ✓", " ✕"][chosen.length]}`;
  const footer = state && (
    <>
      <span>Click a message to deliver it.</span>
      <div class="card-controls">
        {[0, 1].map((i) => (
          <button
            type="button"
            key={i}
            disabled={getNextBallot(state, i) > ballotCount}
            onClick={() => onMove([i])}
          >
            Retry p{i + 1}
          </button>
        ))}
        <button type="button" class="primary" onClick={() => setMoves([])}>
          Start over
        </button>
      </div>
    </>
  );
  return (
    <FigureFrame
      {...reply}
      cardRef={ref}
      title="Can two proposers sell the same seat twice?"
      header={
        <>
          <span>#1 and #2 are ballot numbers</span>
          <Gauge label="Chosen" value={verdict} isViolated={chosen.length > 1} />
        </>
      }
      caption={state?.caption}
      footer={footer}
    >
      {state && (
        <Drawing width={width} height={layout.height} label="Two proposers and three acceptors" isInteractive>
          {acceptors.map((id, i) => (
            <AcceptorView key={id} state={state} layout={layout} index={i} />
          ))}
          {customers.map((name, i) => (
            <g key={name}>
              <ProposerView state={state} layout={layout} index={i} />
              <Requests state={state} layout={layout} index={i} onMove={onMove} />
            </g>
          ))}
        </Drawing>
      )}
    </FigureFrame>
  );
}

/** Lets the reader deliver the messages of two competing proposers in any order. */
export const duel: Figure = { queries: [query], View: DuelView };
