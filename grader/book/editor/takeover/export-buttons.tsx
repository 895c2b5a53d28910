import { useEffect, useState } from "preact/hooks";
import { isLocalServer } from "#book/client/local-api.ts";
import { formatMoveReplay } from "#engine/replay/move-replay.ts";
import { listReplayArguments } from "#engine/runner/layer-findings.ts";
import { joinWords } from "#lib/text";
import { formatMoveLink, formatMoveTest, hashForLink, parseMoveLink } from "./export-moves.ts";
import type { TakeoverPosition } from "./session.ts";

interface ExportButtonsProps {
  readonly slug: string;
  readonly position: TakeoverPosition;
  readonly replacedLayers: readonly string[];
}

/** Renders the buttons that keep the moves: as a test, as a command and as a link. */
export function ExportButtons({ slug, position, replacedLayers }: ExportButtonsProps) {
  const { setup, failure } = position;
  const [status, setStatus] = useState("");
  useEffect(() => setStatus(""), [position.played]);
  // The position comes from the worker, and ends up in a shell command or a test file, so check it like a stranger's link.
  const checked = parseMoveLink(formatMoveLink(position.played, setup));
  if (!checked || "refusal" in checked) return null;
  const { played } = checked;
  const copy = async (text: string, what: string) => {
    try {
      await navigator.clipboard.writeText(text);
      setStatus(`Copied ${what}.`);
    } catch {
      prompt(`Copy ${what}:`, text); // The Clipboard API needs a secure context.
    }
  };
  const command = `npm run replay ${listReplayArguments(formatMoveReplay(played), replacedLayers).join(" -- ")}`;
  const link = `${location.origin}${location.pathname}${formatMoveLink(played, setup)}`;
  const caveat =
    replacedLayers.length === 0
      ? ""
      : ` This run uses our substitute for ${joinWords(replacedLayers)}, but the test will use your own code for that.`;
  const save = async () =>
    setStatus((await saveTest(slug, formatMoveTest(played, failure?.anomaly?.name))) + caveat);
  return (
    <p class="run-actions">
      <button type="button" onClick={save}>
        Save as a test
      </button>
      <button type="button" onClick={() => copy(command, "the command")}>
        Copy the replay command
      </button>
      <button type="button" onClick={() => copy(link, "a link, which has your moves but not your code")}>
        Copy a link
      </button>
      <span role="status">{status}</span>
    </p>
  );
}

/** Writes a new file under `npm start`, and otherwise downloads it. Returns what to tell the reader. */
async function saveTest(slug: string, test: { name: string; text: string }): Promise<string> {
  if (!isLocalServer) {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(new Blob([test.text]));
    // A browser would number a second download so that Vitest no longer finds it.
    link.download = `${test.name}-${hashForLink(test.text)}.test.ts`;
    link.click();
    URL.revokeObjectURL(link.href);
    return `Put ${link.download} into exercises/${slug}, next to your code, and run npx vitest exercises.`;
  }
  const request = { method: "POST", body: JSON.stringify(test) };
  const response = await fetch(`./new-test/${slug}.json`, request).catch(() => undefined);
  if (!response?.ok)
    return "The test couldn't be saved. Is npm start still running? See its terminal for the reason.";
  return `Saved. To run it: npx vitest exercises/${slug}/${await response.json()}`;
}
