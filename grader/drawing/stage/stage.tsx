/*
 * The stage, on which the reader plays the network. Each actor has a column, with its waiting messages below it as
 * buttons. Unlike messages on links, those never overlap, however many there are, and they follow the reading order.
 */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Move } from "#lib/harness";
import { Choices } from "../card.tsx";
import { ChipRows, Drawing, getLidRadius, Person, Server } from "../cast.tsx";
import { type Chip, charWidth, type ServerFace } from "../chip.ts";
import { prefersReducedMotion } from "../hooks.ts";
import { shorten } from "../summarize.ts";
import { toVisibleText } from "../visible-text.ts";
import type { StageAction, StageActor, StageItem, StageView } from "./stage-view.ts";

/** The effect of a click on a message. */
type MessageTool = "Deliver" | "Duplicate" | "Drop";
const messageTools: readonly MessageTool[] = ["Deliver", "Duplicate", "Drop"];

/** The narrowest column, in pixels, in which a server's chips and a message's name fit. */
export const minColumnWidth = 112;
const maxColumnWidth = 176;
/** On a dense stage, the narrowest column, and the scale of the drawings, which stage.css also has. */
const minDenseWidth = 86;
const denseScale = 0.8;

interface StageProps {
  readonly view: StageView;
  /** The available width, in pixels. */
  readonly width: number;
  /** Whether to keep to a fixed height, whatever the cluster's size. The actors are smaller, and the inboxes scroll. */
  readonly isDense?: boolean | undefined;
  /** Called with the ID of a server that is clicked on a dense stage. */
  readonly onInspect?: ((id: string) => void) | undefined;
  onMove(move: Move): void;
  /** Called with a move that takes the place of the latest one. */
  onReplaceMove(move: Move): void;
}

/** Shows a cluster, and offers each of its moves as a button. */
export function Stage({ view, width, isDense = false, onInspect, onMove, onReplaceMove }: StageProps) {
  const [tool, setTool] = useState<MessageTool>("Deliver");
  const [showsFaults, setShowsFaults] = useState(false);
  const ref = useRef<HTMLDivElement>(null);
  useArrivals(ref, view);
  useNextInView(ref, view);
  const { actors, activeId, faults = [] } = view;
  const play = (handler: (move: Move) => void) => (move: Move) => {
    setTool("Deliver");
    setShowsFaults(false);
    // The button is about to disappear, and the focus would go back to the start of the page.
    if (ref.current?.contains(document.activeElement)) ref.current.focus({ preventScroll: true });
    handler(move);
  };
  const offered = actors.flatMap(({ items }) =>
    items.flatMap(({ actions }) => actions.map(({ text }) => text)),
  );
  const tools = messageTools.filter((name) => name === "Deliver" || offered.includes(name));
  return (
    <div class={isDense ? "stage is-dense" : "stage"} ref={ref} tabindex={-1}>
      {groupActors(actors, width, isDense).map((group) => (
        <Columns
          actors={group}
          view={view}
          width={width}
          isDense={isDense}
          tool={tool}
          onInspect={onInspect}
          onMove={play(onMove)}
        />
      ))}
      <div class="stage-tools">
        {tools.length > 1 && (
          <div class="stage-click">
            <span aria-hidden="true">A click will</span>
            <Choices<MessageTool>
              label="What a click on a message does"
              names={tools}
              chosen={tool}
              onChoose={setTool}
            />
          </div>
        )}
        <ActionButtons actions={view.actions} onMove={play(onMove)} />
        {faults.length > 0 && (
          <button type="button" aria-expanded={showsFaults} onClick={() => setShowsFaults(!showsFaults)}>
            Faults
          </button>
        )}
      </div>
      {view.interruptions.length > 0 && (showsFaults || faults.length === 0) && (
        <div class="stage-tools stage-interruptions">
          <span aria-hidden="true">Or crash {toVisibleText(activeId ?? "")} in that move,</span>
          <ActionButtons actions={view.interruptions} onMove={play(onReplaceMove)} />
        </div>
      )}
      {showsFaults && (
        <div class="stage-tools stage-faults">
          <ActionButtons actions={faults} onMove={play(onMove)} />
        </div>
      )}
    </div>
  );
}

/** If a dense stage needs more than one row, the people get one of their own, which needn't be as tall as a server's. */
function groupActors(
  actors: readonly StageActor[],
  width: number,
  isDense: boolean,
): (readonly StageActor[])[] {
  if (!isDense || actors.length * minColumnWidth * denseScale <= width) return [actors];
  const groups = [actors.filter(({ isPerson }) => !isPerson), actors.filter(({ isPerson }) => isPerson)];
  return groups.filter((group) => group.length > 0);
}

interface ColumnsProps extends Omit<StageProps, "onReplaceMove"> {
  readonly actors: readonly StageActor[];
  readonly tool: MessageTool;
}

function Columns({ actors, view, width, isDense, tool, onInspect, onMove }: ColumnsProps) {
  const maxColumns = Math.max(1, Math.floor(width / (isDense ? minDenseWidth : minColumnWidth)));
  const rowCount = Math.ceil(actors.length / maxColumns);
  const columnWidth = Math.min(maxColumnWidth, Math.floor(width / Math.ceil(actors.length / rowCount)));
  const isBare = isDense && (rowCount > 1 || actors.every(({ isPerson }) => isPerson));
  return (
    <div class="stage-actors">
      {actors.map((actor) => (
        <div
          key={actor.id}
          class={`stage-column ${actor.state} ${actor.id === view.activeId ? "is-active" : ""}`}
          style={{ width: `${columnWidth}px` }}
          role="group"
          aria-label={toVisibleText(actor.id)}
          data-actor={actor.id}
        >
          {isDense ? (
            <div
              class={actor.isPerson ? undefined : "stage-server"}
              onPointerUp={() => actor.isPerson || onInspect?.(actor.id)}
            >
              <SmallDrawing
                actor={actor}
                rows={isBare ? undefined : view.rows}
                width={Math.floor(columnWidth / denseScale)}
              />
            </div>
          ) : (
            <ActorDrawing actor={actor} rows={view.rows} width={columnWidth} />
          )}
          <div class="stage-node-moves">
            {actor.clock && <span class="stage-clock">clock {actor.clock}</span>}
            {actor.cutFrom && <CutLinks peers={actor.cutFrom} />}
            <ActionButtons actions={actor.actions} onMove={onMove} />
          </div>
          <div class="stage-inbox">
            {actor.items.map((item) => (
              <ItemButton key={item.id} item={item} tool={tool} isDense={isDense} onMove={onMove} />
            ))}
          </div>
        </div>
      ))}
    </div>
  );
}

function CutLinks({ peers }: { peers: readonly string[] }) {
  const text = toVisibleText(`cut from ${peers.join(", ")}`);
  return (
    <span class="stage-cut" title={text}>
      ✕ {text}
    </span>
  );
}

interface ActionsProps {
  readonly actions: readonly StageAction[];
  onMove(move: Move): void;
}

function ActionButtons({ actions, onMove }: ActionsProps) {
  return (
    <>
      {actions.map(({ move, text, description }, i) => (
        <button type="button" key={i} aria-label={toVisibleText(description)} onClick={() => onMove(move)}>
          {toVisibleText(text)}
        </button>
      ))}
    </>
  );
}

function ItemButton({
  item,
  tool,
  isDense,
  onMove,
}: Pick<ColumnsProps, "tool" | "isDense" | "onMove"> & { item: StageItem }) {
  const { id, kind, chip, from, detail, contents, isNext, actions } = item;
  const action = kind === "message" ? actions.find(({ text }) => text === tool) : actions[0];
  // Someone who uses voice control says the words that they see, so the name starts with those.
  const label = action && `${chip.text} ${detail}: ${action.description}`;
  return (
    <button
      type="button"
      class={`stage-item ${kind} ${chip.tone ?? "ink"}`}
      disabled={!action}
      title={toVisibleText(contents)}
      aria-label={label && toVisibleText(label)}
      aria-current={isNext ? "step" : undefined}
      data-item={id}
      data-from={from}
      onClick={() => action && onMove(action.move)}
    >
      {isDense ? <NarrowLabel text={chip.text} /> : <b>{toVisibleText(chip.text)}</b>}{" "}
      <small>{toVisibleText(detail)}</small>
    </button>
  );
}

/** Puts a message's name above its fields, and lets the name wrap between its words. */
function NarrowLabel({ text }: { text: string }) {
  const [name = "", ...fields] = toVisibleText(text).split(" ");
  return (
    <>
      <b>{name.split(/(?<=[a-z])(?=[A-Z])/).flatMap((word) => [word, <wbr />])}</b>{" "}
      {fields.length > 0 && <span>{fields.join(" ")}</span>}
    </>
  );
}

const rowHeight = 28;

interface ActorDrawingProps {
  readonly actor: StageActor;
  readonly rows: StageView["rows"];
  readonly width: number;
}

/** Draws a server with its memory and disk, or a person. */
function ActorDrawing({ actor, rows, width }: ActorDrawingProps) {
  const { id, isPerson, state } = actor;
  const hasLabels = rows.memory > 0 && rows.disk > 0;
  const getHeight = (count: number) => (count === 0 ? 0 : count * rowHeight + (hasLabels ? 26 : 8));
  const size = {
    width: Math.min(140, width - 10),
    memory: getHeight(rows.memory),
    disk: getHeight(rows.disk),
  };
  // This leaves room for a crown above the lid, and for a person's two rows of chips.
  const height = Math.max(136, size.memory + size.disk + 2 * getLidRadius(size) + 30);
  const face = fitFace(actor.face, isPerson ? width : size.width - 4);
  const memory = face.memory ?? [];
  // A person stands on their chips, or else level with the servers.
  const chipsTop = height - 4 - memory.length * rowHeight;
  return (
    <Drawing width={width} height={height} label={describeActor(actor)}>
      {isPerson ? (
        <>
          <Person name={id} x={width / 2} y={chipsTop - 46} />
          <ChipRows rows={memory} x={width / 2} y={chipsTop + (memory.length * rowHeight) / 2} />
        </>
      ) : (
        <Server
          name={id}
          face={face}
          size={size}
          hasLabels={hasLabels}
          x={width / 2}
          y={height - 8 - getLidRadius(size) - (size.memory + size.disk) / 2}
          wiped={state === "down" ? 1 : undefined}
        />
      )}
    </Drawing>
  );
}

/** Draws an actor for a dense stage, without labels. Without `rows`, it has only its name. */
function SmallDrawing({
  actor,
  rows,
  width,
}: Omit<ActorDrawingProps, "rows"> & { rows: StageView["rows"] | undefined }) {
  const { id, isPerson, state } = actor;
  const size = rows
    ? { width: width - 10, memory: rows.memory * rowHeight + 4, disk: rows.disk * rowHeight + 4 }
    : { width: Math.min(width - 10, Math.max(80, id.length * charWidth + 16)), memory: 14, disk: 10 };
  const serverHeight = size.memory + size.disk + 2 * getLidRadius(size) + 10;
  const height = Math.max(serverHeight, isPerson ? 70 : 0);
  return (
    <Drawing width={width} height={height} label={describeActor(actor)}>
      {isPerson ? (
        <Person name={id} x={width / 2} y={height - 44} />
      ) : (
        <Server
          name={id}
          size={size}
          face={rows ? fitFace(actor.face, size.width - 4, shortenName) : {}}
          hasLabels={false}
          x={width / 2}
          y={height / 2 - 3}
          wiped={state === "down" ? 1 : undefined}
        />
      )}
    </Drawing>
  );
}

/** Describes an actor for a screen reader. */
function describeActor({ id, state, face: { role, memory, disk } }: StageActor): string {
  const describe = (name: string, rows: ServerFace["memory"] = []) =>
    rows.length > 0
      ? name +
        rows
          .flat()
          .map(({ text }) => text)
          .join(", ")
      : "";
  const facts = [id, role, state === "up" ? "" : state, describe("", memory), describe("on disk: ", disk)];
  return toVisibleText(facts.filter(Boolean).join("; "));
}

/** Shortens the chips of any row that is wider than the actor. */
function fitFace(face: ServerFace, width: number, cut = shorten): ServerFace {
  const fit = (row: readonly Chip[]) =>
    row.map((chip) => {
      const room = width / row.length - (chip.look === "plain" ? 0 : 14) - (chip.locked ? 16 : 0);
      return { ...chip, text: cut(chip.text, Math.max(2, Math.floor(room / charWidth))) };
    });
  return { ...face, memory: face.memory?.map(fit), disk: face.disk?.map(fit) };
}

/** Shortens a field's name before its value, which is what differs from node to node. */
function shortenName(text: string, maxLength: number): string {
  const [name = "", ...words] = text.split(" ");
  if (text.length <= maxLength || words.length === 0) return shorten(text, maxLength);
  const value = words.filter((word) => word !== "=").join(" ");
  return shorten(`${shorten(name, Math.max(5, maxLength - value.length - 1))} ${value}`, maxLength);
}

/** Scrolls an inbox to the original run's next item. Unlike `scrollIntoView`, this never moves the page. */
function useNextInView(ref: { readonly current: HTMLElement | null }, view: StageView): void {
  useLayoutEffect(() => {
    const item = ref.current?.querySelector<HTMLElement>("[aria-current]");
    const inbox = item?.parentElement;
    if (item && inbox) inbox.scrollTop = item.offsetTop - (inbox.clientHeight - item.offsetHeight) / 2;
  }, [view]);
}

/** Makes each message that the latest move has sent travel from its sender to its place. */
function useArrivals(ref: { readonly current: HTMLElement | null }, view: StageView): void {
  const known = useRef<ReadonlySet<string> | undefined>(undefined);
  useLayoutEffect(() => {
    const buttons = [...(ref.current?.querySelectorAll<HTMLElement>("[data-from]") ?? [])];
    const arrivals = buttons.filter(({ dataset }) => known.current?.has(dataset.item ?? "") === false);
    known.current = new Set(buttons.map(({ dataset }) => dataset.item ?? ""));
    if (prefersReducedMotion()) return;
    const columns = [...(ref.current?.querySelectorAll<HTMLElement>("[data-actor]") ?? [])];
    for (const button of arrivals) {
      const sender = columns
        .find(({ dataset }) => dataset.actor === button.dataset.from)
        ?.querySelector("svg");
      if (!sender || button.dataset.from !== view.activeId) continue;
      const from = sender.getBoundingClientRect();
      const to = button.getBoundingClientRect();
      const translate = `${from.left - to.left}px ${from.top + from.height / 2 - to.top}px`;
      button.animate([{ translate, opacity: 0.3, offset: 0 }], { duration: 450, easing: "ease-in-out" });
    }
  }, [view]);
}
