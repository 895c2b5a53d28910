import { useState } from "preact/hooks";
import { parseReplay } from "#lib/nemesis";

/** Renders the replay string in an input, so the reader can copy it to the terminal or paste in another. */
export function ReplayInput({ value, change }: { readonly value: string; change(replay: string): void }) {
  const [parseError, setParseError] = useState("");
  const submit = (text: string) => {
    try {
      parseReplay(text);
      setParseError("");
      change(text.trim());
    } catch (error) {
      setParseError((error as Error).message);
    }
  };
  return (
    <label
      class="replay"
      title="Pass this to npm run replay to see the run in the terminal, or paste another replay string here."
    >
      <span>replay</span>
      <input
        value={value}
        spellcheck={false}
        aria-invalid={parseError !== ""}
        onFocus={(event) => event.currentTarget.select()}
        onChange={(event) => submit(event.currentTarget.value)}
      />
      {parseError && <em>{parseError}</em>}
    </label>
  );
}
