import { useLayoutEffect, useRef } from "preact/hooks";
import { hasOurCode } from "#book/client/local-api.ts";
import { CodeSource } from "#book/figures/frame.tsx";
import { Choices, Prose } from "#drawing/card.tsx";
import { type ConsoleInput, users } from "./data.ts";
import { experiments } from "./experiments.ts";
import { type ConsoleState, recordingNotice } from "./state.ts";

type Props = { readonly state: ConsoleState };

const placeholders = {
  I: "Type SQL, or help",
  T: "In a transaction. End it with COMMIT or ROLLBACK",
  E: "The transaction has failed. Type ROLLBACK",
};

const otherDatabaseNotice = `Your earlier database ran on our solution, and is kept unchanged in this browser. ${
  hasOurCode
    ? "To go back to it, press Start over, which erases this one, and reload."
    : "This edition lacks that solution. To go back, the site must be built with --with-solution, and any newer database erased."
}`;

function InputLine({ user, text }: ConsoleInput) {
  return (
    <p class="input">
      <b data-user={user}>{user}</b>
      <span>{text}</span>
    </p>
  );
}

function Transcript({
  state: { entries, queue, error, position, progress, isStarting, source, storage },
}: Props) {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(
    () => void ref.current?.scrollTo(0, ref.current.scrollHeight),
    [entries, queue.length, error, position, isStarting, progress === undefined],
  );
  return (
    <div class="transcript" role="log" aria-label="Statements and their results" tabindex={0} ref={ref}>
      {entries.map((entry) => (
        <div class="entry" key={entry}>
          <InputLine {...entry} />
          {entry.outputs.map(({ kind, text }) => (
            <p data-output={kind}>{text}</p>
          ))}
        </div>
      ))}
      {queue.map((input) => (
        <InputLine {...input} />
      ))}
      {error && <p role="alert">{error}</p>}
      {storage.problem && source !== "recording" && <p role="alert">{storage.problem}</p>}
      {storage.hasOtherDatabase && <p role="status">{otherDatabaseNotice}</p>}
    </div>
  );
}

function Guide({ state }: Props) {
  const { experiment = "", position, isPreview, isStarting, isOutdated, source, hasOwnData, storage } = state;
  const { inputs = [], conclusion } = experiments[experiment] ?? {};
  const guide = inputs[position]?.guide;
  const isRecorded = source === "recording" && !isPreview && !isStarting && !hasOurCode;
  const owner = source === "solution" ? " It stays on our solution until you start over." : "";
  const savedNotice = hasOwnData && !storage.problem ? `This database is saved in your browser.${owner}` : "";
  const ending =
    conclusion && !hasOwnData && source !== "recording"
      ? `${conclusion} A reload discards an experiment’s commits.`
      : conclusion;
  const text = guide ? `{ink:${position + 1} of ${inputs.length}.} ${guide}` : ending;
  return (
    <p class="guide" aria-live="polite">
      <Prose
        text={
          isOutdated
            ? `Press ${hasOwnData && source === "yours" ? "Restart" : "Start over"} to run your latest code.`
            : (text ?? (isRecorded ? recordingNotice : savedNotice))
        }
      />
    </p>
  );
}

function Status({ state: { progress, isStarting, source, missingPart } }: Props) {
  if (progress === undefined && !isStarting)
    return source === "recording" ? (
      <span class="code-source">A recording of our solution</span>
    ) : (
      <CodeSource result={{ source, missingPart }} />
    );
  const isDownloading = progress !== undefined && progress < 1;
  return (
    <label class="code-source">
      {isDownloading ? "Loading" : "Starting"} {progress === undefined ? "the nodes" : "PostgreSQL"}
      <progress key={isDownloading} {...(isDownloading && { value: progress })} />
    </label>
  );
}

/** Renders the transcript of both sessions, and the prompt. */
export function ConsoleTerminal({ state }: Props) {
  const { user, draft, history, entries, queue } = state;
  const recall = useRef(0);
  const onKeyDown = (event: KeyboardEvent) => {
    const { selectionStart } = event.currentTarget as HTMLTextAreaElement;
    // The arrows never replace text that the reader has edited, and they still move among its lines.
    const index = draft === "" ? history.length : draft === history[recall.current] ? recall.current : -1;
    const isUp = event.key === "ArrowUp" && index > 0 && !draft.slice(0, selectionStart).includes("\n");
    const isDown = event.key === "ArrowDown" && index >= 0 && !draft.slice(selectionStart).includes("\n");
    if (event.key === "Enter" && !event.shiftKey && !event.isComposing) state.submit(state.draft);
    else if (isUp || isDown) {
      recall.current = index + (isUp ? -1 : 1);
      state.update({ draft: history[recall.current] ?? "" });
    } else return;
    event.preventDefault();
  };
  return (
    <div class="sql-terminal">
      <div class="terminal-bar">
        <Choices label="Session" names={users} chosen={user} onChoose={(user) => state.update({ user })} />
        <Status state={state} />
        {!state.isPreview && (
          <span class="restart-buttons">
            <button
              type="button"
              title="Runs the latest code, and keeps your data"
              onClick={() => state.start()}
            >
              Restart
            </button>
            <button type="button" title="Starts a new database" onClick={() => state.startOver()}>
              Start over
            </button>
          </span>
        )}
      </div>
      <Transcript state={state} />
      <Guide state={state} />
      <div class="sql-prompt">
        <textarea
          aria-label="SQL"
          placeholder={placeholders[entries.findLast((entry) => entry.user === user)?.status ?? "I"]}
          spellcheck={false}
          autocapitalize="off"
          value={draft}
          onClick={() => state.isPreview && state.start()}
          onInput={(event) => state.update({ draft: event.currentTarget.value })}
          onKeyDown={onKeyDown}
        />
        <button
          type="button"
          class="primary"
          // The second click of a double click on Run must not stop the statement.
          onClick={({ detail }) => (queue.length === 0 ? state.submit(draft) : detail < 2 && state.stop())}
        >
          {queue.length === 0 ? "Run" : "Stop"}
        </button>
      </div>
    </div>
  );
}
