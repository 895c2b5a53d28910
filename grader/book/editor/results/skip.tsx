/* The last hint in the workbench: our edit, the offer to continue from our code, what that changed, and its undo. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { describeLoadFailure, fetchJson } from "#book/client/loading.ts";
import { listSkips, syncProgress, updateProgress } from "#book/client/progress-store.ts";
import { RetryNotice } from "#book/client/retry-notice.tsx";
import type { HintedEdit } from "#engine/course/hints.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import type { ChapterSteps } from "#engine/skip/chapter-steps.ts";
import { planSkip } from "#engine/skip/plan-skip.ts";
import {
  createSkip,
  findLaterSkip,
  findSkipBackup,
  formatMissingBackup,
  formatSkipReason,
  formatStep,
  type SkippedStep,
} from "#engine/skip/skipped-steps.ts";
import { describeEdit, diffFile, type StepEdit } from "#engine/skip/step-edit.ts";
import { joinWords } from "#lib/text";
import { type FileVersion, getText, type WorkspaceFiles } from "../storage/workspace-files.ts";

/** The part whose files a skip or an undo replaces. */
export interface SkipProps {
  readonly workspace: WorkspaceFiles;
  readonly part: PartRubric;
  /** Called once the files have been replaced. */
  onReplaced(): void;
}

type OurEditProps = SkipProps & { readonly edit: HintedEdit; readonly isFailing: boolean };

/** Downloads our code, and renders the edit and the offer. */
export function OurEdit(props: OurEditProps) {
  const { workspace, part, edit } = props;
  const [steps, setSteps] = useState<ChapterSteps | "failed">();
  const load = () => {
    setSteps(undefined);
    fetchJson<ChapterSteps>(`./steps/${workspace.slug}.json`).then(setSteps, () => setSteps("failed"));
  };
  useEffect(load, []);
  const diff = useMemo(
    () => typeof steps === "object" && describeEdit(steps, part, edit, readTexts(workspace)),
    [steps, JSON.stringify(edit)],
  );
  if (steps === "failed") return <RetryNotice message={describeLoadFailure("Our code")} onRetry={load} />;
  if (!steps || !diff) return <p>Loading…</p>;
  return (
    <>
      <EditView {...diff} />
      <SkipOffer {...props} steps={steps} />
    </>
  );
}

function readTexts(workspace: SkipProps["workspace"]) {
  return Object.fromEntries(
    [...workspace.files, "index.ts"].map((file) => [file, workspace.exactText(file)]),
  );
}

/** Renders the changed lines of some files. */
export function EditView({ note, excerpts }: StepEdit) {
  return (
    <>
      {note && <p>{note}</p>}
      {excerpts.map(({ place, lines }) => (
        <figure class="our-edit">
          <figcaption>{place}</figcaption>
          <pre>
            {lines.map(({ sign, text }) => {
              const Line = ({ "+": "ins", "-": "del", " ": "span" } as const)[sign];
              return (
                <Line
                  data-sign={sign}
                  style={{ "--indent": Math.max(0, text.search(/\S/)) }}
                >{`${text}\n`}</Line>
              );
            })}
          </pre>
        </figure>
      ))}
    </>
  );
}

function SkipOffer({
  workspace,
  part: { part },
  edit,
  isFailing,
  steps,
  onReplaced,
}: OurEditProps & { steps: ChapterSteps }) {
  const readRequest = () => ({ part, step: edit.skipped, theirs: readTexts(workspace), isFailing });
  const shown = useMemo(() => planSkip(steps, readRequest()), [JSON.stringify(readRequest())]);
  const skip = async () => {
    const request = readRequest();
    const { texts, offer } = planSkip(steps, request);
    if (offer.join() !== shown.offer.join())
      throw new Error("Your files have just changed, so read the offer again.");
    if (!(await workspace.replaceAll(texts, formatSkipReason(request)))) return;
    updateProgress({ type: "skipped", skip: createSkip(request, texts.keys(), request.theirs, steps.stubs) });
    onReplaced();
  };
  return (
    <>
      <p>{shown.offer.join(" ")}</p>
      {shown.texts.size > 0 && <SkipButton label="Continue from our code" action={skip} />}
    </>
  );
}

/** Returns the files that a skip replaced, as they were. Throws a message for the reader if a backup is missing. */
async function readReplacedTexts(
  workspace: WorkspaceFiles,
  skip: SkippedStep,
): Promise<Map<string, FileVersion>> {
  const texts = new Map<string, FileVersion>();
  for (const [file, hash] of Object.entries(skip.replaced)) {
    const text =
      hash === null ? workspace.stub(file) : findSkipBackup(skip, file, await workspace.listBackups(file));
    if (text === undefined) throw new Error(formatMissingBackup(skip, file));
    texts.set(file, text);
  }
  return texts;
}

/** Renders what the skip that has just happened did to the reader's files. */
export function SkipChanges({ workspace, part: { part } }: Omit<SkipProps, "onReplaced">) {
  const [changes, setChanges] = useState<StepEdit>();
  useEffect(() => {
    const skip = listSkips().findLast((each) => each.part === part);
    if (!skip) return;
    readReplacedTexts(workspace, skip).then(
      (texts) =>
        setChanges({
          note: "Lines with a minus were yours, and those with a plus are ours.",
          excerpts: [...texts].flatMap(([file, text]) => diffFile(file, getText(text), workspace.text(file))),
        }),
      () => setChanges({ note: "Your code has no backup to compare with.", excerpts: [] }),
    );
  }, []);
  return <div class="skip-changes">{changes && <EditView {...changes} />}</div>;
}

/** Mentions a part's latest skip, if it has one, with a button that undoes it. */
export function SkipNotice({ workspace, part: { part }, onReplaced }: SkipProps) {
  const latest = listSkips().findLast((each) => each.part === part);
  if (!latest) return null;
  const undo = async () => {
    const skips = listSkips();
    const skip = skips.findLast((each) => each.part === part);
    if (!skip) return;
    const later = findLaterSkip(skips, skip);
    if (later)
      throw new Error(`You have since skipped ${formatStep(later)}, in the same code. Undo that first.`);
    const texts = await readReplacedTexts(workspace, skip);
    const question = `Go back to your ${joinWords([...texts.keys()])} from before the skip? The history keeps what you have now.`;
    if (!(await workspace.replaceAll(texts, "before the undo", question))) return;
    updateProgress({ type: "skip-undone", skip });
    onReplaced();
  };
  return (
    <p class="part-summary skip-notice">
      You took our code for {latest.step === "whole" ? "this part" : `step ${latest.step}`}.
      <SkipButton label="Undo" action={undo} />
    </p>
  );
}

/** Runs an action on the latest list of skips, one at a time, and tells the reader if it fails. */
function SkipButton({ label, action }: { label: string; action(): Promise<void> }) {
  const [isBusy, setBusy] = useState(false);
  const run = async () => {
    setBusy(true);
    if (await syncProgress()) await action().catch(({ message }: Error) => alert(message));
    else
      alert(
        "Your progress couldn't be saved. If npm start is still running, its terminal says why. Otherwise, run it again.",
      );
    setBusy(false);
  };
  return (
    <button type="button" disabled={isBusy} onClick={run}>
      {label}
    </button>
  );
}
