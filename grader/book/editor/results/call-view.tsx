import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { FunctionLinks, ShortenedText } from "#drawing/code-links.tsx";
import { OutputLines } from "#drawing/event-output.tsx";
import { toVisibleText } from "#drawing/visible-text.ts";
import type { FailureReport, ShownCall } from "#engine/replay/failure-report.ts";
import type { Mismatch } from "#engine/testkit/assert.ts";
import type { SourceLine } from "#lib/sim";
import type { FileContents } from "../storage/file-storage.ts";
import { CurrentCode, type RunLink } from "./run-view.tsx";

interface CallViewProps {
  readonly calls: NonNullable<FailureReport["calls"]>;
  /** The code that the calls ran. */
  readonly texts: FileContents;
  readonly link: RunLink;
}

/**
 * Lists the calls of a test that involves no node, each with its output and links to its code. One call's result may be
 * the next one's argument, so the last is no more suspect than the others.
 */
export function CallView({ calls: { shown, omittedCount }, texts, link }: CallViewProps) {
  const [chosen, choose] = useState<{ readonly call: ShownCall; readonly place: SourceLine }>();
  const selected = chosen?.call ?? (shown.length === 1 ? shown[0] : undefined);
  const place = chosen?.place ?? selected?.executed?.functions[0];
  useLayoutEffect(() => {
    const executed = selected?.executed;
    if (place) link.onKeyframe({ executed, focus: { place }, texts, isInitial: !chosen, cause: undefined });
  }, [chosen]);
  useEffect(() => () => link.onKeyframe(undefined), []);
  if (shown.length === 0) return null;
  return (
    <div class="call-list">
      <h3>
        What the test did{" "}
        {omittedCount > 0 && <small>{`${shown.length} of its ${omittedCount + shown.length} calls`}</small>}
      </h3>
      <ol>
        {shown.map((call) => (
          <li key={call.number} aria-current={call.number === selected?.number}>
            <span>{call.number}</span>
            <div>
              <code>
                <ShortenedText text={call.text} whole={call.wholeText} />
              </code>
              {call.changes && <div>└ {toVisibleText(call.changes)}</div>}
              <OutputLines lines={call.printed.map((line) => `» ${line}`)} />
              <FunctionLinks executed={call.executed} onClick={(target) => choose({ call, place: target })} />
              {place && call.number === selected?.number && <CurrentCode link={link} />}
            </div>
          </li>
        ))}
      </ol>
    </div>
  );
}

/** Renders the two values that a test compared. */
export function MismatchView({ mismatch: { expected, actual } }: { mismatch: Mismatch }) {
  return (
    <dl class="call-view">
      <dt>Expected</dt>
      <dd>
        <Difference text={expected} other={actual} />
      </dd>
      <dt>Actual</dt>
      <dd class="actual">
        <Difference text={actual} other={expected} />
      </dd>
    </dl>
  );
}

/** Marks the words of a value from the first to the last in which it differs from another. */
function Difference({ text, other }: { text: string; other: string }) {
  const [words = [], others = []] = [text, other].map((value) => value.match(/[\w.]+|[^\w.]/g) ?? []);
  let start = 0;
  let end = 0;
  while (start < words.length && words[start] === others[start]) start++;
  while (start + end < Math.min(words.length, others.length) && words.at(-1 - end) === others.at(-1 - end))
    end++;
  if (start + end === 0) return <>{text}</>;
  return (
    <>
      {words.slice(0, start).join("")}
      <mark>{words.slice(start, words.length - end).join("")}</mark>
      {words.slice(words.length - end).join("")}
    </>
  );
}
