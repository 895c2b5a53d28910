import { drawSequence } from "#book/diagrams/sequence.tsx";
import type { DiagramSet } from "#book/diagrams/shapes.tsx";

/** The static diagrams of the chapter's text, by the names of their SVG files. */
export const diagrams: DiagramSet = {
  "19-your-database-call": (context) =>
    drawSequence(
      context,
      [["client"], ["n1", "Database"], ["n1", "Replica"], ["n1", "Raft"]],
      [
        { from: 0, to: 1, text: "Call", look: "v1" },
        { from: 1, to: 2, text: "Request", look: "v1" },
        { from: 2, to: 3, text: "Propose", look: "v1" },
        { at: 3, text: "commits it with n2 or n3" },
        { from: 3, to: 2, text: "Apply", look: "v2" },
        { at: 2, text: "runs it on ShardState,\nas n2 and n3 will" },
        { from: 2, to: 1, text: "Response", look: "v2" },
        { from: 1, to: 0, text: "CallResult", look: "v2" },
      ],
    ),
};
