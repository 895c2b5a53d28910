import { pluralize } from "#lib/trace";
import type { TestVerdict } from "../../runner/score.ts";

type GoTo = (where: string) => void;

/** Renders text in which each source location, such as "exercises/05-partitioning/ring.ts:12", links to the editor. */
export function LinkedText({ text, onGoTo }: { text: string; onGoTo: GoTo }) {
  const pieces = text.split(/(exercises\/[\w-]+\/[\w-]+\.ts:\d+)/);
  return (
    <>
      {pieces.map((piece, i) =>
        i % 2 === 0 ? (
          piece
        ) : (
          <button type="button" class="location" key={piece} onClick={() => onGoTo(piece)}>
            {piece.split("/").at(-1)}
          </button>
        ),
      )}
    </>
  );
}

/** Lists the tests that didn't pass and aren't shown in full. */
export function OtherFailures({ tests, onGoTo }: { tests: readonly TestVerdict[]; onGoTo: GoTo }) {
  if (tests.length === 0) return null;
  return (
    <details class="others">
      <summary>{tests.length === 1 ? "1 other test" : `${tests.length} other tests`} didn't pass</summary>
      <ul>
        {tests.map(({ name, outcome }) => (
          <li key={name}>
            {name}: <LinkedText text={outcome.message} onGoTo={onGoTo} />
          </li>
        ))}
      </ul>
    </details>
  );
}

/** Lists the tests that passed by name. */
export function PassedTests({ tests, isOpen }: { tests: readonly TestVerdict[]; isOpen: boolean }) {
  const passed = tests.filter(({ status }) => status === "passed");
  if (passed.length === 0) return null;
  return (
    <details class="passes" open={isOpen}>
      <summary>
        {passed.length} of {pluralize(tests.length, "test")} passed
      </summary>
      <ul>
        {passed.map(({ name }) => (
          <li key={name}>{name}</li>
        ))}
      </ul>
    </details>
  );
}
