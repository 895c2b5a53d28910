import { useState } from "preact/hooks";
import type { SourceLine } from "#lib/sim";
import type { CursorTarget } from "./code-mirror.ts";
import type { FileOffset, SymbolDefinition } from "./language/service.ts";
import type { FileContents } from "./storage/file-storage.ts";

/** The open file and, if the cursor should move, its target. Each navigation creates a new object. */
export interface EditorPlace {
  readonly file: string;
  readonly cursor?: CursorTarget | undefined;
  /** Set if a step of a failing run led here. The line is scrolled into view, but the cursor and the focus stay. */
  readonly followedLine?: number;
  readonly isFunctionStart?: boolean;
  /** Set if a step opens here, so that its rules must be in sight too. */
  readonly isStepStart?: boolean;
  /** Set if the reader is busy with the text, which then keeps the focus. */
  readonly isBackground?: boolean;
}

/** Tracks the open file, the read-only files that jumps have opened, and the way back. */
export function useNavigation(findInitialPlace: () => EditorPlace, chapterFiles: readonly string[]) {
  const [place, setPlace] = useState(findInitialPlace);
  const [references, setReferences] = useState<FileContents>({});
  const [origins, setOrigins] = useState<readonly FileOffset[]>([]);

  /** Opens a file, or refocuses the open one. One from outside the chapter is read-only, and shows `text`. */
  const open = (file: string | undefined, cursor?: CursorTarget, text?: string) => {
    if (file !== undefined && text !== undefined && !chapterFiles.includes(file))
      setReferences((old) => ({ ...old, [file]: text }));
    setPlace((old) => ({ file: file ?? old.file, cursor }));
  };
  const follow = ({ file, line }: SourceLine, isFunctionStart = false) =>
    setPlace({ file, followedLine: line, isFunctionStart });
  const jump = ({ file, offset, text }: SymbolDefinition, origin: FileOffset) => {
    setOrigins((old) => [...old, origin]);
    open(file, { offset }, text);
  };
  const origin = origins.at(-1);
  const back = () => {
    setOrigins(origins.slice(0, -1));
    if (origin) open(origin.file, origin);
  };
  /** Goes to a place, and forgets the way back. */
  const startAt = (start: EditorPlace) => {
    setOrigins([]);
    setPlace(start);
  };
  return { place, references, origin, open, startAt, follow, jump, back };
}

/** The value of `useNavigation`. */
export type EditorNavigation = ReturnType<typeof useNavigation>;
