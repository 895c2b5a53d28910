import { useEffect, useRef, useState } from "preact/hooks";
import { formatViolation, pluralize } from "#lib/trace";
import type { FailureReport } from "../../replay/failure-report.ts";
import { formatPoints, formatTestHeading, type PartVerdict, type TestVerdict } from "../../runner/score.ts";
import type { TestOutcome } from "../../runner/worker/journal.ts";
import { isLocalServer } from "../client/local-api.ts";
import { playRuns } from "../client/trace-player.ts";
import { runTable } from "../pages/trace-table.ts";
import { takeFatal } from "./crash-marker.ts";
import type { Graded, Progress } from "./runner.ts";
import { linkTo, type SentRun } from "./share-link.ts";
import { Picture } from "./viewer-frame.tsx";
import type { WorkspaceFiles } from "./workspace-files.ts";

type State =
  | { readonly kind: "idle" }
  | { readonly kind: "running"; readonly parts: readonly Progress[] }
  | { readonly kind: "done"; readonly graded: Graded };
type GoTo = (where: string) => void;

interface ViewProps {
  readonly state: State;
  readonly onPlace: GoTo;
  readonly work: WorkspaceFiles;
}

export function VerdictView({ state, onPlace, work }: ViewProps) {
  const place = useRef<HTMLElement>(null);
  const [fatal] = useState(takeFatal);
  // What is wrong is what somebody wants to read.
  useEffect(() => {
    place.current?.querySelector(".part.failed, .part.error")?.scrollIntoView({ block: "start" });
  }, [state.kind]);
  if (state.kind === "idle")
    return (
      <section class="verdict idle">
        {fatal !== undefined && (
          <article>
            <p>
              The page went down during “{fatal}”: does a list or a map grow without end? Your text is as you
              left it.
            </p>
          </article>
        )}
        <p>
          {isLocalServer
            ? "What you write here is saved in exercises/, where your own editor has it too."
            : "What you write stays in this browser."}{" "}
          Grade it whenever you like: the grader tries each promise, and shows you a run that breaks one.
        </p>
      </section>
    );
  if (state.kind === "running")
    return (
      <section class="verdict">
        {state.parts.map((part) =>
          part.verdict ? (
            <Part
              key={part.rubric.part}
              part={part.verdict}
              retold={noneRetold}
              onPlace={onPlace}
              work={work}
              isAlone={state.parts.length === 1}
            />
          ) : (
            <Running key={part.rubric.part} part={part} />
          ),
        )}
      </section>
    );
  const { verdict, retold } = state.graded;
  return (
    <section class="verdict" aria-live="polite" ref={place} tabindex={0}>
      {verdict.parts.map((part) => (
        <Part
          key={part.rubric.part}
          part={part}
          retold={retold}
          onPlace={onPlace}
          work={work}
          isAlone={verdict.parts.length === 1}
        />
      ))}
    </section>
  );
}

const noneRetold: ReadonlyMap<string, FailureReport> = new Map();

/** A part of which some tests are still to come. */
function Running({ part }: { part: Progress }) {
  const { rubric, outcomes, running } = part;
  return (
    <div class="part">
      <h3>
        {rubric.part} {rubric.title}
        <span>
          {outcomes.size} of {rubric.tests.length}
        </span>
      </h3>
      <Dots tests={rubric.tests.map((name) => [name, outcomes.get(name), running === name])} />
    </div>
  );
}

function Dots({ tests }: { tests: (readonly [string, Pick<TestOutcome, "status"> | undefined, boolean])[] }) {
  return (
    <div class="dots" aria-hidden="true">
      {tests.map(([name, outcome, isRunning]) => (
        <i key={name} title={name} class={outcome?.status ?? (isRunning ? "running" : "")} />
      ))}
    </div>
  );
}

interface PartProps {
  readonly part: PartVerdict;
  readonly retold: ReadonlyMap<string, FailureReport>;
  readonly onPlace: GoTo;
  readonly work: WorkspaceFiles;
  readonly isAlone: boolean;
}

function Part({ part, retold, onPlace, work, isAlone }: PartProps) {
  const { rubric, status, points, maxPoints, tests } = part;
  const lost = tests.filter((test) => test.status !== "passed");
  const wrong = lost.filter((test) => test.status !== "not-started");
  const [first, ...rest] = [...wrong, ...lost.filter((test) => test.status === "not-started")];
  const isNews = ({ outcome }: TestVerdict) => outcome.replay && outcome.message !== first?.outcome.message;
  const second = first?.outcome.replay ? undefined : rest.find(isNews);
  const told = [first, second].filter((test) => test !== undefined);
  const others = rest.filter((test) => test !== second);
  const isQuiet = status === "passed" || status === "not-started";
  return (
    <div class={`part ${status}`}>
      <h3>
        {rubric.part} {rubric.title}
        <span>
          {status === "not-started"
            ? "not started"
            : `${formatPoints(points)} of ${formatPoints(maxPoints)} points`}
        </span>
      </h3>
      <Dots tests={tests.map((test) => [test.name, test, false])} />
      {(!isQuiet || isAlone) &&
        told.map((test) => (
          <Lost key={test.name} test={test} part={part} retold={retold} onPlace={onPlace} work={work} />
        ))}
      {!isQuiet && <Others tests={others} onPlace={onPlace} />}
      {part.output.length > 0 && (
        <pre class="said">
          {part.output.join("\n")}
          {part.omittedLines > 0 && `\n… and ${part.omittedLines} lines more`}
        </pre>
      )}
      {!isQuiet && <Hints hints={rubric.hints} />}
    </div>
  );
}

function Lost({ test, part, retold, onPlace, work }: Omit<PartProps, "isAlone"> & { test: TestVerdict }) {
  const {
    message: sentence,
    invariant: claim,
    where,
    faults: deviations = [],
    trace: story = [],
    finalStates: knew = [],
    replay,
  } = test.outcome;
  const run = [...retold.values()].find((one) => one.replay === replay);
  return (
    <article class={test.status}>
      <h4>{formatTestHeading(test)}</h4>
      {claim && <p class="claim">{formatViolation(claim)}</p>}
      <p>
        <Placed text={sentence} onPlace={onPlace} />
        {where && (
          <>
            {" "}
            <Placed text={where} onPlace={onPlace} />
          </>
        )}
      </p>
      {deviations.length > 0 && (
        <details open={deviations.length <= 3}>
          <summary>{pluralize(deviations.length, "injected fault")}</summary>
          <ol>
            {deviations.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ol>
        </details>
      )}
      {story.length > 0 && (
        <>
          <Story lines={story} replay={replay ?? ""} />
          {knew.map((line) => (
            <p key={line} class="knew">
              {line}
            </p>
          ))}
        </>
      )}
      {replay && (
        <p class="again">
          {run && <Picture run={run} part={titleOf(part)} test={test.name} />}
          {!isLocalServer && (
            <Share run={{ texts: work.changed, replay, part: titleOf(part), test: test.name }} />
          )}
        </p>
      )}
    </article>
  );
}

/** Text in which "exercises/05-partitioning/ring.ts:12" leads to that line. */
export function Placed({ text, onPlace }: { text: string; onPlace: GoTo }) {
  const pieces = text.split(/(exercises\/[\w-]+\/[\w-]+\.ts:\d+)/);
  return (
    <>
      {pieces.map((piece, i) =>
        i % 2 === 0 ? (
          piece
        ) : (
          <button type="button" class="place" key={piece} onClick={() => onPlace(piece)}>
            {piece.split("/").at(-1)}
          </button>
        ),
      )}
    </>
  );
}

function Others({ tests, onPlace }: { tests: readonly TestVerdict[]; onPlace: GoTo }) {
  if (tests.length === 0) return null;
  return (
    <details class="others">
      <summary>{tests.length === 1 ? "1 other test" : `${tests.length} other tests`} without points</summary>
      <ul>
        {tests.map(({ name, outcome }) => (
          <li key={name}>
            {name}: <Placed text={outcome.message} onPlace={onPlace} />
          </li>
        ))}
      </ul>
    </details>
  );
}

function Hints({ hints }: { hints: readonly string[] }) {
  const [count, setCount] = useState(0);
  return (
    <div class="hints">
      {hints.slice(0, count).map((hint) => (
        <p key={hint}>{hint}</p>
      ))}
      {count < hints.length && (
        <button type="button" class="plain" onClick={() => setCount(count + 1)}>
          {count === 0 ? "A hint" : "The next hint"} ({hints.length - count} left)
        </button>
      )}
    </div>
  );
}

/** The run that failed, drawn as the runs in the text are. */
export function Story({ lines, replay }: { lines: readonly string[]; replay: string }) {
  const place = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!place.current) return;
    const id = `told-${replay.replace(/\W+/g, "-")}`;
    place.current.innerHTML = runTable(lines.join("\n"), new Map(Object.entries({ trace: replay, id })));
    playRuns(place.current);
  }, [lines, replay]);
  return <div ref={place} />;
}

const titleOf = ({ rubric }: PartVerdict) => `${rubric.part} ${rubric.title}`;

/**
 * Copies the address of the failing run, for whoever is asked about it. A page of `npm start` has no such address: it leads nowhere on
 * another machine, and code that came with one could write files here.
 */
function Share({ run }: { run: SentRun }) {
  const [said, setSaid] = useState("Copy a link");
  const copy = async () => {
    const link = await linkTo(run);
    try {
      await navigator.clipboard.writeText(link);
      setSaid("Copied");
    } catch {
      prompt("The run and your code as a link:", link); // Only some pages may write to the clipboard.
    }
  };
  return (
    <button type="button" onClick={copy}>
      {said}
    </button>
  );
}
