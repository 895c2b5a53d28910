import { narrowWidth, Target } from "#drawing/card.tsx";
import { ChipView, Cross, Drawing, Person, Server, Stopwatch } from "#drawing/cast.tsx";
import { type Chip, getChipWidth } from "#drawing/chip.ts";
import { clamp, lerp, translate } from "#drawing/geometry.ts";
import { type Losses, type SaleAttempt, seatCount, seatsSold } from "./compute.ts";
import "./sale-drawing.css";

/** The number of attempts in which the reader can drop a message. */
export const maxLosses = 2;
const messageSeconds = 0.9;
const timeoutSeconds = 0.8;

interface SaleMessage {
  readonly attempt: number;
  readonly kind: Losses[number];
  readonly isLost: boolean;
  readonly startSeconds: number;
}

/** Lists a sale's messages in order. Each takes the same time, and a timeout follows each loss. */
function listMessages(losses: Losses): SaleMessage[] {
  let seconds = 0;
  return [...losses, undefined].flatMap((loss, attempt) =>
    (loss === "request" ? (["request"] as const) : (["request", "reply"] as const)).map((kind) => {
      const message = { attempt, kind, isLost: kind === loss, startSeconds: seconds };
      seconds += messageSeconds + (message.isLost ? timeoutSeconds : 0);
      return message;
    }),
  );
}

/** Returns how long a sale takes to play, in seconds. */
export function getSaleDuration(losses: Losses): number {
  return (listMessages(losses).at(-1)?.startSeconds ?? 0) + messageSeconds + 0.01;
}

/** Returns the message that is in flight, or else the lost one whose timeout is running. There is none after the sale. */
export function findCurrentMessage(losses: Losses, time: number) {
  const message = listMessages(losses).findLast(({ startSeconds }) => startSeconds <= time);
  const hasEnded = time >= (message?.startSeconds ?? 0) + messageSeconds;
  return message && (message.isLost || !hasEnded) ? { ...message, hasEnded } : undefined;
}

/** Returns the number of seats on the server's disk at a point in the playback. */
export function countSeatsLeft(losses: Losses, attempts: readonly SaleAttempt[], time: number): number {
  const executed = listMessages(losses).findLast(
    ({ kind, isLost, startSeconds }) =>
      kind === "request" && !isLost && time >= startSeconds + messageSeconds,
  );
  return executed ? (attempts[executed.attempt]?.seatsLeft ?? 0) : seatCount;
}

interface SaleDrawingProps {
  readonly width: number;
  readonly time: number;
  readonly losses: Losses;
  readonly attempts: readonly SaleAttempt[];
  /** The server being compared, if any, in which case requests show their ID. */
  readonly variant?: "plain" | "idempotent";
  onChange(losses: Losses): void;
}

/** Draws the seats, and below them the client, the server and every message between the two. */
export function SaleDrawing({ width, time, losses, attempts, variant, onChange }: SaleDrawingProps) {
  const isWide = width >= narrowWidth;
  const messages = listMessages(losses);
  const seatsLeft = countSeatsLeft(losses, attempts, time);
  const size = isWide ? { width: 196, memory: 76, disk: 96 } : { width: 92, memory: 44, disk: 84 };
  const inset = width < 420 ? 12 : 28;
  const [clientX, serverX] = isWide ? [width * 0.13, width * 0.87 - 40] : [inset + 20, width - inset - 46];
  const centerY = 292;
  const pitch = Math.min(76, 336 / messages.length);
  const lane = { left: clientX + (isWide ? 70 : 28), right: serverX - size.width / 2 - 8, centerY };
  const timeout = messages.find(({ isLost, startSeconds }) => {
    return isLost && time > startSeconds && time < startSeconds + messageSeconds + timeoutSeconds;
  });
  const isReplying = messages.some(
    ({ kind, startSeconds }) =>
      kind === "reply" && time >= startSeconds && time < startSeconds + messageSeconds / 2,
  );
  const disk: Chip[][] = [[{ text: isWide ? `seats = ${seatsLeft}` : `${seatsLeft} left` }]];
  if (variant === "idempotent" && seatsLeft < seatCount) disk.push([{ text: "#1 done", tone: "v1" }]);
  return (
    <Drawing width={width} height={448} label="A client orders two of ten seats from a server" isInteractive>
      <Seats width={width} left={clamp(seatsLeft, 0, seatCount)} />
      <g transform={`${translate(clientX, centerY - 8)} scale(${isWide ? 1.4 : 1})`}>
        <Person name={isWide ? "client c1" : "c1"} />
      </g>
      {isWide && (
        <ChipView x={clientX} y={centerY + 74} chip={{ text: "wants 2 seats", tone: "v1", look: "plain" }} />
      )}
      {timeout && (
        <Stopwatch
          x={clientX}
          y={centerY - 70}
          remaining={1 - (time - timeout.startSeconds) / (messageSeconds + timeoutSeconds)}
        />
      )}
      <Server
        name="s1"
        x={serverX}
        y={centerY}
        size={size}
        face={{
          role: isWide ? "server" : undefined,
          memory: [[{ text: isReplying ? "replying" : "idle", look: "plain" }]],
          disk,
        }}
      />
      {messages.map((message, i) => (
        <MessageRow
          key={`${message.attempt} ${message.kind}`}
          message={message}
          number={i + 1}
          text={
            message.kind === "request"
              ? `${variant && width > 420 ? "#1 " : ""}Add −${seatsSold}`
              : formatReply(attempts[message.attempt]?.reply)
          }
          lane={lane}
          y={centerY + 6 + (i - (messages.length - 1) / 2) * pitch}
          progress={clamp((time - message.startSeconds) / messageSeconds)}
          onToggle={() =>
            onChange([...losses.slice(0, message.attempt), ...(message.isLost ? [] : [message.kind])])
          }
        />
      ))}
    </Drawing>
  );
}

function formatReply(value: number | null | undefined): string {
  return typeof value === "number" ? `Ok ${value}` : "?";
}

interface MessageRowProps {
  readonly message: SaleMessage;
  readonly number: number;
  readonly text: string;
  readonly lane: { readonly left: number; readonly right: number; readonly centerY: number };
  readonly y: number;
  readonly progress: number;
  onToggle(): void;
}

/** Draws a message as a pill on an arrow, which bends toward the client at one end and the server at the other. */
function MessageRow({
  message: { attempt, kind, isLost },
  number,
  text,
  lane,
  y,
  progress,
  onToggle,
}: MessageRowProps) {
  const isRequest = kind === "request";
  const chip: Chip = {
    text,
    tone: isRequest ? "v1" : "ink",
    look: isLost && progress === 1 ? "open" : undefined,
  };
  const length = lane.right - lane.left;
  const [from, to] = isRequest ? [lane.left, lane.right] : [lane.right, lane.left];
  const [fromY, toY] = (isRequest ? [0.45, 0.6] : [0.6, 0.45]).map((share) => lerp(lane.centerY, y, share));
  const direction = isRequest ? 1 : -1;
  const bend = direction * length * 0.24;
  // The arrowhead needs a straight end.
  const tip = to - direction * 10;
  const middle = (from + to) / 2;
  const path =
    `M${from} ${fromY}C${from + bend * 0.6} ${fromY} ${from + bend * 0.4} ${y} ${from + bend} ` +
    `${y}H${to - bend}C${tip - bend * 0.4} ${y} ${tip - bend * 0.5} ${toY} ${tip} ${toY}H${to}`;
  const head = isLost ? progress / 2 : progress;
  const pillWidth = getChipWidth(chip) + 10;
  const name = isRequest && attempt > 0 ? "retry" : kind;
  const label =
    isLost && progress === 1 ? `${name} lost` : name === "retry" && length > 300 ? "timeout, so retry" : name;
  return (
    <g class={`sale-message ${chip.tone}`}>
      <path class="link severed" d={path} />
      {progress > 0 && (
        <>
          <path class="arrow" d={path} pathLength={1} stroke-dasharray={`${head} 2`} />
          {progress === 1 && !isLost && (
            <path
              class="arrow"
              d={`M${to - direction * 9} ${toY}m0-5l${direction * 9} 5l${-direction * 9} 5`}
            />
          )}
          <ChipView
            isPill
            chip={chip}
            x={lerp(from, middle, clamp(head * 2))}
            y={lerp(fromY ?? y, y, clamp(head * 4))}
          />
          <text class={label.endsWith("lost") ? "step lost" : "step"} x={middle} y={y - 26}>
            {number}. {label}
          </text>
        </>
      )}
      {isLost && progress === 1 && <Cross x={middle + direction * (pillWidth / 2 + 14)} y={y} />}
      {attempt < maxLosses && (
        <Target
          label={`${isLost ? "Deliver" : "Drop"} the ${kind} of attempt ${attempt + 1}`}
          x={middle}
          y={y}
          width={pillWidth + 12}
          height={36}
          onActivate={onToggle}
        />
      )}
    </g>
  );
}

/** Draws the row of seats: those that were ordered, those that were sold by mistake, and those that are left. */
function Seats({ width, left }: { width: number; left: number }) {
  const pitch = Math.min(64, (width - (width < 420 ? 28 : 64)) / seatCount);
  const getX = (seat: number) => width / 2 + (seat - seatCount / 2) * pitch;
  const sold = seatCount - left;
  const groups = [
    { from: 0, to: Math.min(sold, seatsSold), tone: "v1", text: "sold" },
    {
      from: seatsSold,
      to: sold,
      tone: "fault",
      text: pitch * (sold - seatsSold) < 124 ? "extra" : "sold by mistake",
    },
    { from: sold, to: seatCount, tone: "ink", text: `${left} seats left` },
  ].filter(({ from, to }) => to > from);
  return groups.map(({ from, to, tone, text }) => (
    <g key={tone} class={`seats ${tone}`}>
      {Array.from({ length: to - from }, (_, i) => (
        <g key={i} transform={`${translate(getX(from + i + 0.5), 48)} scale(${pitch / 58})`}>
          <rect x={-18} y={-25} width={36} height={36} rx={10} />
          <path d="M-25-1a4 4 0 0 1 8 0v9h34v-9a4 4 0 0 1 8 0v15a7 7 0 0 1-7 7h-36a7 7 0 0 1-7-7z" />
          {tone === "fault" && <path class="mark" d="M-6-15 6-3M6-15-6-3" />}
        </g>
      ))}
      <path class="bracket" d={`M${getX(from) + 4} ${54 + pitch * 0.4}v5H${getX(to) - 4}v-5`} />
      <text x={getX((from + to) / 2)} y={74 + pitch * 0.4}>
        {text}
      </text>
    </g>
  ));
}
