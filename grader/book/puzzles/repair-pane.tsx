/* What takes the place of a puzzle's code once the reader has switched sides. */

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Prose } from "#drawing/card.tsx";
import { pluralize } from "#lib/text";
import type { RepairVerdict } from "#puzzles/check-repair.ts";
import { isLocalServer } from "../client/local-api.ts";
import { RetryNotice } from "../client/retry-notice.tsx";
import type { RepairEditor } from "./repair-editor.ts";
import type { RepairCheck, RepairModel } from "./use-repair.ts";
import { useReveal } from "./use-reveal.ts";

interface RepairPaneProps {
  readonly repair: RepairModel;
  /** The code that the stage is running. */
  readonly playedText: string;
  /** The lines of that code which have just run. */
  readonly lines: readonly number[];
}

/** Shows the editor, and the state of the latest check. */
export function RepairPane({ repair, playedText, lines }: RepairPaneProps) {
  const { text, check, isSaved } = repair;
  const container = useRef<HTMLDivElement>(null);
  const latest = useRef(repair);
  latest.current = repair;
  const [editor, setEditor] = useState<RepairEditor>();
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    import("./repair-editor.ts").then(
      ({ RepairEditor: Editor }) => {
        const onChange = (next: string) => latest.current.edit(next);
        const options = { text: latest.current.text, onChange, onCheck: () => latest.current.start() };
        if (container.current) setEditor(new Editor(container.current, options));
      },
      () => setFailed(true),
    );
  }, []);
  useEffect(() => () => editor?.destroy(), [editor]);
  useLayoutEffect(
    () => editor?.show(text, text === playedText ? lines : []),
    [editor, text, playedText, lines],
  );
  const heldEarlier = repair.holds && text !== check?.text;
  const { title, message, tone = "" } = heldEarlier ? earlierRepair : describeCheck(check);
  const verdictRef = useReveal(check !== undefined && check.state !== "running");
  const isStale = !heldEarlier && text !== (check?.text ?? playedText);
  return (
    <>
      <div class="puzzle-editor" ref={container} />
      {hasFailed && (
        // Some browsers remember a failed import until the page is reloaded.
        <RetryNotice
          message="The editor couldn't be loaded. Check your connection."
          onRetry={() => location.reload()}
        />
      )}
      <div ref={verdictRef} class={`puzzle-verdict ${isStale && tone === "is-good" ? "" : tone}`}>
        <div role="status">
          <p class="puzzle-verdict-title">{title}</p>
          <p>
            <Prose text={message} />
          </p>
        </div>
        {check?.state === "running" && <p>{describeProgress(check) ?? "Loading the compiler…"}</p>}
        {isStale && (
          <small>Your changes haven't been checked yet, and the stage doesn't run them until then.</small>
        )}
        {!isSaved && (
          <b role="alert">
            {isLocalServer
              ? "Your code isn't saved yet. Check that “npm start” is running and the disk has room, or copy the code."
              : "This browser can't save your code. Copy it before you leave the page."}
          </b>
        )}
      </div>
    </>
  );
}

const titles: { readonly [outcome in RepairVerdict["outcome"]]: string } = {
  invalid: "Your code couldn't be loaded",
  failed: "Your code fails",
  unfinished: "Your repair doesn't get the work done",
  beaten: "The network wins",
  inconclusive: "The model checker can't decide",
  holds: "No attack within these limits",
};

const earlierRepair = {
  title: "You have repaired it",
  message: "The model checker found no attack on this code. Check it again to play against it on the stage.",
  tone: "is-good",
};

function describeCheck(check: RepairCheck | undefined): { title: string; message: string; tone?: string } {
  if (!check)
    return {
      title: "Now you defend",
      message: "Repair the code, and the model checker will play the network.",
    };
  switch (check.state) {
    case "running":
      return { title: "The model checker is playing the network", message: "" };
    case "stopped":
      return { title: "Stopped without a verdict", message: describeProgress(check) ?? "" };
    case "error":
      return { title: "The check didn't finish", message: check.error, tone: "is-bad" };
    case "done": {
      const { outcome, message } = check.verdict;
      return { title: titles[outcome], message, tone: outcome === "holds" ? "is-good" : "is-bad" };
    }
  }
}

function describeProgress(check: RepairCheck): string | undefined {
  if (!("progress" in check) || !check.progress) return undefined;
  const { states, depth } = check.progress;
  if (depth < 2) return check.state === "running" ? "Playing the first games…" : undefined;
  return `No harm in ${pluralize(states, "state")}, which cover the runs of up to ${pluralize(depth - 1, "move")}.`;
}
