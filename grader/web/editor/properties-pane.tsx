import { useRef, useState } from "preact/hooks";
import type { PartRubric } from "../../course/rubric.ts";
import type { PropertyRequest, PropertyResponse } from "../../practice/properties/endpoint.ts";
import type { CheckSummary, PropertySummary } from "../../practice/properties/summary.ts";
import { formatTraceText } from "../../replay/trace-text.ts";
import { isFullClone } from "../client/local-api.ts";
import { gradeShortcut, type LineDiagnostic } from "./code-mirror.ts";
import { LinkedText } from "./test-lists.tsx";
import { TraceFigure } from "./trace-figure.tsx";

/** Whether properties can be checked here. That takes the variants, which only a full clone's server has. */
export const supportsProperties = isFullClone;
/** The name of the file in which the learner writes properties. */
export const propertiesFile = "properties.ts";

/** Fetches the starter properties file, keyed by its name. The result is empty if the chapter has no properties. */
export async function fetchStarterProperties(slug: string): Promise<{ readonly [file: string]: string }> {
  const response = await fetch(`./properties/${slug}.json`);
  return response.ok ? { [propertiesFile]: await response.json() } : {};
}

/**
 * Asks the server to save the properties and check them like `npm run properties`, and yields results as they arrive.
 */
async function* streamCheck(slug: string, request: PropertyRequest): AsyncGenerator<PropertyResponse> {
  const response = await fetch(`./properties/${slug}.json`, {
    method: "POST",
    body: JSON.stringify(request),
  });
  if (!response.ok || !response.body) throw new Error(await response.text());
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let buffer = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const lines = (buffer + value).split("\n");
    buffer = lines.pop() ?? "";
    for (const line of lines) yield JSON.parse(line);
  }
}

/** The status of a property check and the results received so far. */
export interface PropertiesState {
  readonly kind: "idle" | "running" | "done";
  readonly responses: readonly PropertyResponse[];
}

/** Returns the state of the chapter's property check, and a function that starts a new check. */
export function usePropertyCheck(slug: string): [PropertiesState, (request: PropertyRequest) => void] {
  const [state, setState] = useState<PropertiesState>({ kind: "idle", responses: [] });
  const isBusy = useRef(false);
  const run = async (request: PropertyRequest) => {
    if (isBusy.current) return;
    isBusy.current = true;
    const responses: PropertyResponse[] = [];
    setState({ kind: "running", responses });
    try {
      for await (const item of streamCheck(slug, request)) {
        responses.push(item);
        setState({ kind: "running", responses: [...responses] });
      }
    } catch (error) {
      responses.push(
        `Couldn't check your properties. Is npm start still running? (${(error as Error).message})`,
      );
    }
    isBusy.current = false;
    setState({ kind: "done", responses });
  };
  return [state, run];
}

/** Returns the errors that refer to a line of the properties file. */
export function listPropertyDiagnostics({ responses }: PropertiesState): LineDiagnostic[] {
  return responses.flatMap((item) => {
    const [, line] = (typeof item === "string" && /properties\.ts:(\d+)/.exec(item)) || [];
    return line ? [{ line: Number(line), message: item as string }] : [];
  });
}

interface PaneProps {
  readonly state: PropertiesState;
  readonly parts: readonly PartRubric[];
  /** The part whose wrong answers the properties should catch, such as "12.1", or "" for all parts. */
  readonly part: string;
  readonly onSelectPart: (part: string) => void;
  readonly onCheck: () => void;
  readonly onGoTo: (where: string) => void;
}

/** Renders the controls and results below the editor while the properties file is open. */
export function PropertiesPane({ state, parts, part, onSelectPart, onCheck, onGoTo }: PaneProps) {
  const isIdle = state.kind === "idle";
  return (
    <>
      <div class="actions">
        <button type="button" class="main" onClick={onCheck}>
          Check properties <kbd>{gradeShortcut}</kbd>
        </button>
        <select
          aria-label="Part"
          value={part}
          onChange={({ currentTarget }) => onSelectPart(currentTarget.value)}
        >
          {parts.map(({ part, title }) => (
            <option key={part} value={part}>
              {part} {title}
            </option>
          ))}
          <option value="">Whole chapter</option>
        </select>
        <span class="time" aria-live="polite">
          {state.kind === "running" && "checking…"}
        </span>
      </div>
      <section class={isIdle ? "verdict idle" : "verdict properties"} aria-live="polite" tabindex={0}>
        {isIdle && (
          <p>
            Before you write the code, state the properties that every correct solution must satisfy. They are
            checked against correct solutions first, and then you see how many wrong answers they catch. A
            wrong answer is identified only by a number until you catch it.
          </p>
        )}
        {state.responses.map((response) =>
          typeof response === "string" ? (
            <article key={response}>
              <p>
                <LinkedText text={response} onGoTo={onGoTo} />
              </p>
            </article>
          ) : (
            <PartSummaryView
              key={response.part}
              summary={response}
              title={parts.find(({ part }) => part === response.part)?.title ?? ""}
            />
          ),
        )}
      </section>
    </>
  );
}

function PartSummaryView({ summary, title }: { summary: CheckSummary; title: string }) {
  const { part, properties, caught, isCaught, progress } = summary;
  return (
    <div class="part">
      <h3>
        {part} {title}
      </h3>
      <div class="dots" aria-hidden="true">
        {isCaught.map((caught, i) => (
          <i key={`${i + 1}`} title={`${i + 1}`} class={caught ? "passed" : ""} />
        ))}
      </div>
      <p>{progress}</p>
      {properties.map((property) => (
        <PropertyView key={property.name} property={property} />
      ))}
      {caught.length > 0 && (
        <>
          <h4>What the wrong answers did</h4>
          <ol class="caught">
            {caught.map(({ number, name, evidence: deeds }) => (
              <li key={name} value={number}>
                <b>{name.replaceAll("-", " ")}</b>
                {deeds.length > 0 ? <BehaviorView lines={deeds} id={name} /> : <small> caught earlier</small>}
              </li>
            ))}
          </ol>
        </>
      )}
    </div>
  );
}

function PropertyView({ property: { name, catches, isUseful, rejection } }: { property: PropertySummary }) {
  if (!rejection)
    return (
      <p class={isUseful ? "holds useful" : "holds"}>
        {name}
        <small>{catches}</small>
      </p>
    );
  return (
    <article>
      <h4>✗ {name}</h4>
      {rejection.messages.map((text) => (
        <p key={text}>{text}</p>
      ))}
      <BehaviorView lines={rejection.trace} id={name} />
    </article>
  );
}

/** Renders what a variant did: a diagram if it exchanged messages, or a list of function calls otherwise. */
function BehaviorView({ lines, id }: { lines: readonly string[]; id: string }) {
  const matches = lines.map((line) => /^ *(\d+) ms {2}(\S+(?: → \S+)?) {2}(.*)$/.exec(line));
  if (lines.length > 0 && matches.every((match) => match !== null)) {
    const rows = matches.map(([, ms, who = "", what = ""], i) => {
      return { number: i + 1, ms: Number(ms), who, what, note: "" };
    });
    return <TraceFigure lines={formatTraceText(rows)} replay={id} />;
  }
  // In a full simulation, the injected faults are listed before the trace.
  const first = lines.findIndex((line) => /^ *(…|\d+ +\d+ ms {2})/.test(line));
  const calls = first === -1 ? lines : lines.slice(0, first);
  return (
    <>
      {calls.length > 0 && <pre class="output">{calls.join("\n")}</pre>}
      {first !== -1 && <TraceFigure lines={lines.slice(first)} replay={id} />}
    </>
  );
}
