import { useState } from "preact/hooks";
import { formatValue } from "#lib/trace";
import { toVisibleText } from "./visible-text.ts";

/** A value whose text is longer than this is folded. */
const maxInlineLength = 64;

/** Renders the fields of a JSON value, one per line. A long field is folded, and rendered only when it is opened. */
export function ValueTree({ value }: { value: unknown }) {
  if (typeof value !== "object" || value === null) return <div class="value-tree">{toText(value)}</div>;
  return (
    <div class="value-tree">
      {Object.entries(value).map(([name, item]) => (
        <ValueField key={name} name={name} value={item} />
      ))}
    </div>
  );
}

function ValueField({ name, value }: { name: string; value: unknown }) {
  const [isOpen, setOpen] = useState(false);
  const preview = typeof value === "string" ? JSON.stringify(value) : formatValue(value, maxInlineLength + 1);
  const isFolded = preview.length > maxInlineLength || (typeof value === "object" && preview.includes("…"));
  const line = (
    <>
      <i>{toVisibleText(name)}:</i>{" "}
      {toVisibleText(isFolded ? `${preview.slice(0, maxInlineLength - 16)}…` : preview)}
    </>
  );
  if (!isFolded) return <div class="value-field">{line}</div>;
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary class="value-field">{line}</summary>
      {isOpen && <ValueTree value={value} />}
    </details>
  );
}

function toText(value: unknown): string {
  return toVisibleText(JSON.stringify(value) ?? "undefined");
}
