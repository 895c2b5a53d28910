import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { readStored, removeStored, writeStored } from "../client/storage.ts";

const storageKey = "lesson-width";
/** The range of the lesson's share of the window, and the effect of an arrow key, in percent. */
const minPercent = 25;
const maxPercent = 75;
const keyPercent = 2;

/** Makes the border between the lesson and the code movable, by dragging it or with the keys of an ARIA window splitter. */
export function Divider() {
  const element = useRef<HTMLDivElement>(null);
  const [chosen, setChosen] = useState(() => Number(readStored(storageKey)) || undefined);
  const [shown, setShown] = useState(50);
  const toPercent = (x: number) => (100 * x) / document.body.clientWidth;
  // The style sheet has the default, and keeps each pane usable, so only the layout knows the real width.
  const measure = () => toPercent(element.current?.getBoundingClientRect().left ?? 0);
  useLayoutEffect(() => {
    document.body.style.setProperty("--lesson-width", chosen ? `${chosen}%` : "");
    setShown(measure() || shown);
  }, [chosen]);
  const moveTo = (percent: number) => {
    const width = Math.min(maxPercent, Math.max(minPercent, percent));
    setChosen(width);
    writeStored(storageKey, String(width));
  };
  const reset = () => {
    setChosen(undefined);
    removeStored(storageKey);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const percent = {
      ArrowLeft: measure() - keyPercent,
      ArrowRight: measure() + keyPercent,
      Home: minPercent,
      End: maxPercent,
    }[event.key];
    if (percent !== undefined) moveTo(percent);
    else if (event.key === "Enter") reset();
    else return;
    event.preventDefault();
  };
  return (
    <div
      id="divider"
      ref={element}
      role="separator"
      tabindex={0}
      aria-label="Width of the lesson"
      aria-orientation="vertical"
      aria-valuemin={minPercent}
      aria-valuemax={maxPercent}
      aria-valuenow={Math.round(shown)}
      title="Drag to resize, or double-click to reset"
      onFocus={() => setShown(measure())}
      onKeyDown={onKeyDown}
      onDblClick={reset}
      onPointerDown={(event) => {
        // Otherwise, dragging would select text, and take the focus from the editor.
        event.preventDefault();
        event.currentTarget.setPointerCapture(event.pointerId);
      }}
      onPointerMove={({ currentTarget, pointerId, clientX }) =>
        currentTarget.hasPointerCapture(pointerId) && moveTo(toPercent(clientX))
      }
    />
  );
}
