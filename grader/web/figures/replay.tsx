import { useState } from "preact/hooks";
import { parseReplay } from "#lib/nemesis";

/** The run in one line. It can be copied into the terminal, and another one can be pasted in. */
export function ReplayInput({ value, change }: { readonly value: string; change(replay: string): void }) {
  const [error, setTrouble] = useState("");
  const read = (text: string) => {
    try {
      parseReplay(text);
      setTrouble("");
      change(text.trim());
    } catch (error) {
      setTrouble((error as Error).message);
    }
  };
  return (
    <label
      class="replay"
      title="npm run replay -- '…' tells this run in the terminal. Another replay string may stand here."
    >
      <span>replay</span>
      <input
        value={value}
        spellcheck={false}
        aria-invalid={error !== ""}
        onFocus={(event) => event.currentTarget.select()}
        onChange={(event) => read(event.currentTarget.value)}
      />
      {error && <em>{error}</em>}
    </label>
  );
}
