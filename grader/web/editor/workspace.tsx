import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { listPartFiles, type PartRubric, type Rubric } from "../../course/rubric.ts";
import type { FailureReport } from "../../replay/failure-report.ts";
import { Editor, gradeKeys, type Note } from "./code-mirror.ts";
import { Menu } from "./menu.tsx";
import { ClaimsPane, claimsFile, notesIn, useClaims } from "./properties-pane.tsx";
import { VerdictView } from "./results-pane.tsx";
import { type Graded, grade, type Progress, warmUp } from "./runner.ts";
import { type SentRun, sentRun } from "./share-link.ts";
import { SharedRunPrompt } from "./shared-run.tsx";
import { WorkspaceFiles } from "./workspace-files.ts";
import "./workspace.css";

const rubrics = import.meta.glob<Rubric>("../../suites/[0-9][0-9]-*/rubric.ts", { import: "default" });
const contract = "protocol.ts";

let show: ((wanted: string) => void) | undefined;

/**
 * Opens the exercises of a chapter beside its text: with a file, "hash.ts", to grade a part, "05.1", or with the claims about a part,
 * "claim 05.1".
 */
export async function open(place: HTMLElement, slug: string, wanted?: string): Promise<void> {
  inPlace(() => {
    document.body.classList.add("writing");
    place.hidden = false;
  });
  localStorage.setItem("bench", "open");
  if (!show) {
    warmUp();
    const sent = await sentRun();
    const [work, rubric] = await Promise.all([
      WorkspaceFiles.open(slug, sent?.texts),
      rubrics[`../../suites/${slug}/rubric.ts`]?.(),
    ]);
    if (!rubric) return;
    const first = wanted ?? Object.keys(sent?.texts ?? {})[0];
    render(<Bench work={work} rubric={rubric} first={first} sent={sent} />, place);
  } else if (wanted) show(wanted);
}

function close(): void {
  inPlace(() => {
    document.body.classList.remove("writing");
    (document.querySelector("#bench") as HTMLElement).hidden = true;
  });
  localStorage.removeItem("bench");
}

/** Changes the width of the text, and keeps what is being read where it is. */
function inPlace(change: () => void): void {
  const blocks = [...document.querySelectorAll("article > *")];
  const read = blocks.find((block) => block.getBoundingClientRect().bottom > innerHeight / 4);
  const before = read?.getBoundingClientRect().top ?? 0;
  change();
  const after = read?.getBoundingClientRect().top ?? 0;
  scrollBy({ top: after - before, behavior: "instant" });
}

type State =
  | { readonly kind: "idle" }
  | { readonly kind: "running"; readonly parts: readonly Progress[] }
  | { readonly kind: "done"; readonly graded: Graded; readonly ms: number; readonly isWhole: boolean };

interface BenchProps {
  readonly work: WorkspaceFiles;
  readonly rubric: Rubric;
  /** The file to begin with, or the part to grade. */
  readonly first: string | undefined;
  readonly sent: SentRun | undefined;
}

function Bench({ work, rubric, first, sent }: BenchProps) {
  const files = [...new Set(rubric.parts.flatMap(listPartFiles))];
  for (const other of work.files) if (!files.includes(other)) files.push(other);
  const partCalled = (name: string | undefined) => rubric.parts.find(({ part }) => part === name);
  const fileOf = (wanted: string | undefined) => {
    if (claimedIn(wanted)) return claimsFile;
    const part = partCalled(wanted);
    return part ? listPartFiles(part)[0] : wanted;
  };
  const [file, setFile] = useState(
    fileOf(first) ?? localStorage.getItem(`file/${work.slug}`) ?? files[0] ?? "",
  );
  const [state, setState] = useState<State>({ kind: "idle" });
  const [claims, tryClaims] = useClaims(work.slug);
  /** The part whose wrong answers the claims should catch; "" for all parts. */
  const [claimed, setClaimed] = useState(claimedIn(first) ?? rubric.parts[0]?.part ?? "");
  const [, setChanged] = useState(0);
  const place = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor>(undefined);
  const current = useRef(file);
  current.current = file;
  const partsOf = (name: string) => rubric.parts.filter((part) => listPartFiles(part).includes(name));

  const run = async (parts: readonly PartRubric[]) => {
    const start = performance.now();
    setState({ kind: "running", parts: [] });
    const done = (graded: Graded, isWhole: boolean) =>
      setState({ kind: "done", graded, ms: performance.now() - start, isWhole });
    const graded = await grade({
      untouched: work.untouched,
      written: work.written(),
      rubric,
      parts,
      onProgress: (found) => setState({ kind: "running", parts: found.map((part) => ({ ...part })) }),
      onVerdict: (verdict) => done({ verdict, retold: new Map<string, FailureReport>() }, false),
    });
    if (!graded) return;
    // The page keeps a record of the reader's progress.
    dispatchEvent(new CustomEvent("graded", { detail: graded.verdict }));
    setState((now) => ({ kind: "done", graded, ms: now.kind === "done" ? now.ms : 0, isWhole: true }));
  };
  const gradeHere = (all: boolean) => {
    if (current.current === claimsFile) {
      const asked = rubric.parts
        .map(({ part }) => part)
        .filter((part) => all || claimed === "" || part === claimed);
      return tryClaims({ text: work.text(claimsFile), parts: asked });
    }
    const parts = partsOf(current.current);
    run(all || parts.length === 0 ? rubric.parts : parts);
  };
  const gradeLatest = useRef(gradeHere);
  gradeLatest.current = gradeHere;

  const reload = (name = file) => {
    setChanged((count) => count + 1);
    if (name === current.current) editor.current?.show(name, work.text(name), false);
  };
  useEffect(() => {
    const written = (name: string, text: string) => {
      const was = work.isChanged(name);
      if (name !== contract) work.write(name, text);
      if (was !== work.isChanged(name)) setChanged((count) => count + 1);
    };
    editor.current = new Editor(place.current as HTMLElement, written, (all) => gradeLatest.current(all));
    work.onOutside(reload);
    show = (wanted) => {
      setFile(fileOf(wanted) ?? file);
      if (claimedIn(wanted)) beginClaim(claimedIn(wanted) as string);
      const part = partCalled(wanted);
      if (part) run([part]);
    };
    if (partCalled(first) || claimedIn(first)) show(first as string);
    // From anywhere on the page: whoever has just chosen a file has left the text.
    addEventListener("keydown", (event) => {
      if (event.defaultPrevented || event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
      gradeLatest.current(event.shiftKey);
    });
  }, []);
  const shown = file === contract ? work.protocol : work.text(file);
  useEffect(() => {
    editor.current?.show(file, shown, file === contract);
    editor.current?.focus();
    document
      .querySelector("#bench [aria-selected=true]")
      ?.scrollIntoView({ block: "nearest", inline: "nearest" });
    localStorage.setItem(`file/${work.slug}`, file);
  }, [file]);
  const isClaims = file === claimsFile;
  useEffect(() => {
    if (isClaims) editor.current?.mark(notesIn(claims));
    else editor.current?.mark(state.kind === "done" ? notesOf(state.graded, file) : []);
  }, [state, claims, file]);

  const goTo = (where: string) => {
    const [, name = file, line = "1"] = /([\w-]+\.ts):(\d+)$/.exec(where) ?? [];
    setFile(name);
    setTimeout(() => editor.current?.goTo(Number(line)));
  };
  /** The next claim comes before the last line, which ends the list. */
  const beginClaim = (part: string) => {
    setClaimed(part);
    goTo(`${claimsFile}:${work.text(claimsFile).trimEnd().split("\n").length}`);
  };
  const parts = partsOf(file);
  const [part] = parts;

  return (
    <>
      <div class="bar">
        <div class="tabs" role="tablist" aria-label="Files">
          {[...files, contract].map((name) => (
            <button
              type="button"
              role="tab"
              key={name}
              aria-selected={name === file}
              title={partsOf(name).map(titleOf).join(", ") || "what is given"}
              class={name === contract ? "given" : ""}
              onClick={() => {
                setFile(name);
                editor.current?.focus();
                readAbout(partsOf(name)[0]);
              }}
            >
              {name.replace(/\.ts$/, "")}
              {work.isChanged(name) && <i role="img" aria-label="changed" />}
            </button>
          ))}
        </div>
        <Menu work={work} file={file} onChange={() => reload()} />
        <button type="button" class="plain" aria-label="Close the exercises" onClick={close}>
          ✕
        </button>
      </div>
      <div class="editor" ref={place} />
      {isClaims ? (
        <ClaimsPane
          state={claims}
          parts={rubric.parts}
          part={claimed}
          onPart={setClaimed}
          onTry={() => gradeHere(false)}
          onPlace={goTo}
        />
      ) : (
        <>
          <div class="do">
            <button
              type="button"
              class="main"
              onClick={() => gradeHere(false)}
              disabled={!part && file !== contract}
            >
              Grade{" "}
              {parts.length > 1 ? inWords.format(parts.map((one) => one.part)) : part ? titleOf(part) : "all"}{" "}
              <kbd>{gradeKeys}</kbd>
            </button>
            <button type="button" onClick={() => gradeHere(true)}>
              Whole chapter
            </button>
            <span class="time" aria-live="polite">
              {state.kind === "running" && "running…"}
              {state.kind === "done" &&
                `${(state.ms / 1000).toFixed(1)} s${state.isWhole ? "" : ", looking for a shorter run…"}`}
            </span>
          </div>
          {sent && state.kind === "idle" ? (
            <section class="verdict">
              <SharedRunPrompt run={sent} work={work} />
            </section>
          ) : (
            <VerdictView state={state} onPlace={goTo} work={work} />
          )}
        </>
      )}
    </>
  );
}

const inWords = new Intl.ListFormat("en");
const titleOf = ({ part, title }: PartRubric) => `${part} ${title}`;
/** "12.1" of "claim 12.1" */
const claimedIn = (wanted: string | undefined) => /^claim (.*)$/.exec(wanted ?? "")?.[1];

/** Brings the section of a part into view: "05.2 Ring" has the id 052-ring. */
function readAbout(part: PartRubric | undefined): void {
  if (part)
    document
      .querySelector(`h2[id^="${part.part.replace(".", "")}-"]`)
      ?.scrollIntoView({ behavior: "smooth" });
}

/** What is wrong in a file, at its lines. */
function notesOf({ verdict }: Graded, file: string): Note[] {
  const notes = new Map<number, string>();
  for (const { outcome } of verdict.parts.flatMap((part) => part.tests)) {
    const place = new RegExp(`/${file}:(\\d+)`).exec(outcome.where ?? outcome.message);
    if (place && outcome.status === "failed") notes.set(Number(place[1]), outcome.message);
  }
  return [...notes].map(([line, sentence]) => ({ line, sentence }));
}
