import type { StateModel } from "#lib/explore";

/** The global state, encoded with one letter per variable so that it is cheap to compare. */
interface State {
  /** Each resource manager's state: w(orking), p(repared), c(ommitted) or a(borted). */
  readonly managers: string;
  /** The transaction manager's state: i(nit), c(ommitted) or a(borted). */
  readonly decision: string;
  /** For each resource manager, whether the transaction manager has received its Prepared: y or n. */
  readonly prepared: string;
  /** Whether each message has been sent, as y or n: one Prepared per resource manager, then Commit, then Abort. */
  readonly sent: string;
}

/**
 * Returns Gray and Lamport's model of two-phase commit ("Consensus on Transaction Commit", 2006, §3.2 and its TLA+ spec).
 * Stateright counts 288, 8,832 and 296,448 states for 3, 5 and 7 resource managers (examples/2pc.rs).
 */
export function createAbstractCommitModel(count: number): StateModel<State> {
  const managers = Array.from({ length: count }, (_, i) => i);
  return {
    initial: [
      {
        managers: "w".repeat(count),
        decision: "i",
        prepared: "n".repeat(count),
        sent: "n".repeat(count + 2),
      },
    ],
    key: ({ managers, decision, prepared, sent }) => managers + decision + prepared + sent,
    invariant: ({ managers }) =>
      managers.includes("a") && managers.includes("c")
        ? "one manager aborted and another committed"
        : undefined,
    *next(state) {
      const { decision, prepared, sent } = state;
      if (decision === "i" && !prepared.includes("n")) {
        yield { ...state, decision: "c", sent: replaceAt(sent, count, "y") };
      }
      if (decision === "i") yield { ...state, decision: "a", sent: replaceAt(sent, count + 1, "y") };
      for (const i of managers) {
        const isWorking = state.managers[i] === "w";
        if (decision === "i" && sent[i] === "y") yield { ...state, prepared: replaceAt(prepared, i, "y") };
        if (isWorking)
          yield { ...state, managers: replaceAt(state.managers, i, "p"), sent: replaceAt(sent, i, "y") };
        if (isWorking) yield { ...state, managers: replaceAt(state.managers, i, "a") };
        if (sent[count] === "y") yield { ...state, managers: replaceAt(state.managers, i, "c") };
        if (sent[count + 1] === "y") yield { ...state, managers: replaceAt(state.managers, i, "a") };
      }
    },
  };
}

function replaceAt(text: string, index: number, letter: string): string {
  return text.slice(0, index) + letter + text.slice(index + 1);
}
