import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Choices } from "../../../../stage/card.tsx";
import { type ConsoleOutcome, nodeIds, timeoutMs } from "./console-data.ts";
import { examples, formatResult } from "./console-sql.ts";

function describeOutcome({ node, status, statements, results, obstacle }: ConsoleOutcome): string {
  const isWrite = statements.some(({ type }) => type !== "Select");
  switch (status) {
    case "running":
      return "waiting for the reply…";
    case "done":
      return [
        ...statements.map((each, i) => formatResult(each, results?.[i])),
        ...(isWrite ? ["COMMIT ✓"] : []),
      ].join("\n");
    case "aborted":
      return "✗ Serialization failure: the transaction has aborted.";
    case "refused":
      return `✗ ${node} is down, so nothing was sent. Restart it, or connect to another node.`;
    case "disconnected":
      return `✗ The connection to ${node} was lost.${isWrite ? " Outcome unknown: the transaction may or may not have committed." : ""}`;
    case "timedOut":
      return [
        `✗ No reply in ${timeoutMs / 1000} s.`,
        obstacle,
        isWrite && "Outcome unknown: the transaction may yet commit.",
      ]
        .filter(Boolean)
        .join(" ");
  }
}

interface TerminalProps {
  readonly outcomes: readonly ConsoleOutcome[];
  /** What the reader typed for each outcome. */
  readonly texts: readonly string[];
  readonly error: string;
  readonly notice: string;
  readonly connected: string;
  onConnect(node: string): void;
  /** Returns whether the text was accepted. */
  onRun(sql: string): boolean;
}

function Transcript({ outcomes, texts, error, notice }: TerminalProps) {
  const ref = useRef<HTMLDivElement>(null);
  const statuses = outcomes.map(({ status }) => status).join();
  useLayoutEffect(() => ref.current?.scrollTo(0, ref.current.scrollHeight), [statuses, error, notice]);
  return (
    <div class="transcript" role="log" aria-label="Statements and their results" tabindex={0} ref={ref}>
      <p class="remark">
        Accounts A and B start with $500 each. Group s1 stores A, s2 stores B, and tso issues timestamps.
      </p>
      {outcomes.map((outcome, i) => (
        <div key={i}>
          <p>
            <b>{outcome.node}&gt;</b> {texts[i]}
          </p>
          <p data-status={outcome.status}>{describeOutcome(outcome)}</p>
        </div>
      ))}
      {notice && <p class="remark">{notice}</p>}
      {error && <p role="alert">✗ {error}</p>}
    </div>
  );
}

/** Renders the session so far, the prompt and the examples. */
export function ConsoleTerminal(props: TerminalProps) {
  const { connected, onConnect, onRun, texts } = props;
  const [draft, setDraft] = useState("");
  const submit = () => onRun(draft) && setDraft("");
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Enter" && !event.shiftKey && !event.isComposing) submit();
    else if (event.key === "ArrowUp" && draft === "") setDraft(texts.at(-1) ?? "");
    else return;
    event.preventDefault();
  };
  return (
    <div class="sql-terminal">
      <Transcript {...props} />
      <div class="sql-prompt">
        <textarea
          aria-label="SQL"
          placeholder="Type SQL here"
          rows={2}
          maxLength={2_000}
          spellcheck={false}
          autocapitalize="off"
          value={draft}
          onInput={(event) => setDraft(event.currentTarget.value)}
          onKeyDown={onKeyDown}
        />
        <button type="button" class="primary" onClick={submit}>
          Run
        </button>
      </div>
      <div class="button-row">
        {Object.entries(examples).map(([name, sql]) => (
          <button type="button" key={name} title={sql} onClick={() => onRun(sql)}>
            {name}
          </button>
        ))}
      </div>
      <div class="button-row">
        <span>Connected to</span>
        <Choices label="Connected to" names={nodeIds} chosen={connected} onChoose={onConnect} />
      </div>
    </div>
  );
}
