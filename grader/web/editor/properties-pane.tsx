import { useRef, useState } from "preact/hooks";
import type { PartRubric } from "../../course/rubric.ts";
import type { PropertyRequest, PropertyResponse } from "../../practice/properties/endpoint.ts";
import type { CheckSummary, PropertySummary } from "../../practice/properties/summary.ts";
import { formatTraceText } from "../../replay/trace-text.ts";
import { gradeKeys, type Note } from "./code-mirror.ts";
import { Placed, Story } from "./results-pane.tsx";

/** Whether claims can be tried here: only a clone has right designs and wrong answers to try them on. */
export const canClaim = import.meta.env.DEV;
export const claimsFile = "properties.ts";

/** The file that a reader begins with, by its name; nothing if the chapter has no claims yet. */
export async function firstClaims(slug: string): Promise<{ readonly [file: string]: string }> {
  const answer = await fetch(`./claims/${slug}.json`);
  return answer.ok ? { [claimsFile]: await answer.json() } : {};
}

/** Has the server keep the claims and try them, as `npm run properties` does. */
async function* tried(slug: string, asked: PropertyRequest): AsyncGenerator<PropertyResponse> {
  const answer = await fetch(`./claims/${slug}.json`, { method: "POST", body: JSON.stringify(asked) });
  if (!answer.ok || !answer.body) throw new Error(await answer.text());
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) yield JSON.parse(line);
  }
}

/** What has come of the claims, as far as they were tried. */
export interface ClaimsState {
  readonly kind: "idle" | "running" | "done";
  readonly said: readonly PropertyResponse[];
}

/** The claims of a chapter, and a function that tries them on some parts. */
export function useClaims(slug: string): [ClaimsState, (asked: PropertyRequest) => void] {
  const [state, setState] = useState<ClaimsState>({ kind: "idle", said: [] });
  const isBusy = useRef(false);
  const run = async (asked: PropertyRequest) => {
    if (isBusy.current) return;
    isBusy.current = true;
    const said: PropertyResponse[] = [];
    setState({ kind: "running", said });
    try {
      for await (const one of tried(slug, asked)) {
        said.push(one);
        setState({ kind: "running", said: [...said] });
      }
    } catch (error) {
      said.push(`The claims could not be tried. Does npm start still run? (${(error as Error).message})`);
    }
    isBusy.current = false;
    setState({ kind: "done", said });
  };
  return [state, run];
}

/** What is wrong in the file, at its lines. */
export function notesIn({ said }: ClaimsState): Note[] {
  return said.flatMap((one) => {
    const [, line] = (typeof one === "string" && /properties\.ts:(\d+)/.exec(one)) || [];
    return line ? [{ line: Number(line), sentence: one as string }] : [];
  });
}

interface PaneProps {
  readonly state: ClaimsState;
  readonly parts: readonly PartRubric[];
  /** The part whose wrong answers the claims should catch: "12.1", or "" for all parts. */
  readonly part: string;
  readonly onPart: (part: string) => void;
  readonly onTry: () => void;
  readonly onPlace: (where: string) => void;
}

/** What stands below the editor while the reader writes claims. */
export function ClaimsPane({ state, parts, part, onPart, onTry, onPlace }: PaneProps) {
  const isIdle = state.kind === "idle";
  return (
    <>
      <div class="do">
        <button type="button" class="main" onClick={onTry}>
          Try claims <kbd>{gradeKeys}</kbd>
        </button>
        <select aria-label="Part" value={part} onChange={({ currentTarget }) => onPart(currentTarget.value)}>
          {parts.map((one) => (
            <option key={one.part} value={one.part}>
              {one.part} {one.title}
            </option>
          ))}
          <option value="">Whole chapter</option>
        </select>
        <span class="time" aria-live="polite">
          {state.kind === "running" && "trying…"}
        </span>
      </div>
      <section class={isIdle ? "verdict idle" : "verdict claims"} aria-live="polite" tabindex={0}>
        {isIdle && (
          <p>
            What must hold for every right design? Say so here, before you write the code. Your claims are
            first tried on right designs. Then you see how many wrong answers they catch. Each wrong answer
            has only a number until you catch it.
          </p>
        )}
        {state.said.map((said) =>
          typeof said === "string" ? (
            <article key={said}>
              <p>
                <Placed text={said} onPlace={onPlace} />
              </p>
            </article>
          ) : (
            <TrialView
              key={said.part}
              trial={said}
              title={parts.find((one) => one.part === said.part)?.title ?? ""}
            />
          ),
        )}
      </section>
    </>
  );
}

function TrialView({ trial, title }: { trial: CheckSummary; title: string }) {
  const { part, properties: claims, caught, isCaught, progress: soFar } = trial;
  return (
    <div class="part">
      <h3>
        {part} {title}
      </h3>
      <div class="dots" aria-hidden="true">
        {isCaught.map((is, i) => (
          <i key={`${i + 1}`} title={`${i + 1}`} class={is ? "passed" : ""} />
        ))}
      </div>
      <p>{soFar}</p>
      {claims.map((claim) => (
        <ClaimView key={claim.name} claim={claim} />
      ))}
      {caught.length > 0 && (
        <>
          <h4>What the wrong answers did</h4>
          <ol class="caught">
            {caught.map(({ number, name, deeds }) => (
              <li key={name} value={number}>
                <b>{name.replaceAll("-", " ")}</b>
                {deeds.length > 0 ? <Deeds lines={deeds} of={name} /> : <small> caught before</small>}
              </li>
            ))}
          </ol>
        </>
      )}
    </div>
  );
}

function ClaimView({
  claim: { name: claim, catches, isUseful, rejection: refusal },
}: {
  claim: PropertySummary;
}) {
  if (!refusal)
    return (
      <p class={isUseful ? "holds useful" : "holds"}>
        {claim}
        <small>{catches}</small>
      </p>
    );
  return (
    <article>
      <h4>✗ {claim}</h4>
      {refusal.messages.map((text) => (
        <p key={text}>{text}</p>
      ))}
      <Deeds lines={refusal.trace} of={claim} />
    </article>
  );
}

/** What a design did: a drawing where nodes send messages, and lines where functions were called. */
function Deeds({ lines, of }: { lines: readonly string[]; of: string }) {
  const told = lines.map((line) => /^ *(\d+) ms {2}(\S+(?: → \S+)?) {2}(.*)$/.exec(line));
  if (lines.length > 0 && told.every((it) => it !== null)) {
    const rows = told.map(([, ms, who = "", what = ""], i) => {
      return { number: i + 1, ms: Number(ms), who, what, note: "" };
    });
    return <Story lines={formatTraceText(rows)} replay={of} />;
  }
  // Of a whole run, what differs from a calm one comes first.
  const first = lines.findIndex((line) => /^ *(…|\d+ +\d+ ms {2})/.test(line));
  const calls = first === -1 ? lines : lines.slice(0, first);
  return (
    <>
      {calls.length > 0 && <pre class="said">{calls.join("\n")}</pre>}
      {first !== -1 && <Story lines={lines.slice(first)} replay={of} />}
    </>
  );
}
