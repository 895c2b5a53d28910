/* The messages between intake and its confined reader, which handles one request and exits. */
import type {
  EntryNote,
  GradescopeRecord,
  StoredUpload,
  StoredWork,
  SubmittedFiles,
} from "../store/download.ts";
import type { ChapterCatalog } from "./select-files.ts";

/** A top-level entry of an export. A checkout is a folder with a .git folder in it. */
export interface ExportEntry {
  readonly name: string;
  readonly kind: StoredUpload["kind"];
  /** The entry's place, if the export is a zip archive. */
  readonly span?: ZipSpan;
}

/** The offsets of the first and the last of some records in a zip archive's central directory. */
export interface ZipSpan {
  readonly first: number;
  readonly last: number;
}

/** The table of contents of an export. */
export interface ExportListing {
  /** The folder that holds the entries, with a trailing slash. It is empty except in Gradescope's exports. */
  readonly prefix: string;
  readonly entries: readonly ExportEntry[];
  readonly gradescope: readonly GradescopeRecord[];
}

/** The export is mounted at /export for "list", and for an upload within a zip. Otherwise, entry N is at /entries/N. */
export type ReaderRequest =
  | { readonly type: "list" }
  | {
      readonly type: "upload";
      readonly catalog: ChapterCatalog;
      /** `name` is the name that the student gave to the file, and `member` is its place in the export's zip. */
      readonly entries: readonly {
        readonly name: string;
        readonly isFolder: boolean;
        readonly member?: { readonly path: string; readonly span: ZipSpan };
      }[];
    }
  | {
      readonly type: "checkout";
      readonly catalog: ChapterCatalog;
      readonly pushes: readonly { readonly commit: string; readonly timeMs: number }[];
    };

/** One version of the work on a chapter. Only a checkout yields a commit and a time. */
export interface ReaderWork extends Omit<StoredWork, "folder" | "code" | "names"> {
  /** The index of each file in the result's `blobs`. */
  readonly files: SubmittedFiles<number>;
}

/** The response to "upload" and "checkout". */
export interface ReaderResult {
  readonly works: readonly ReaderWork[];
  /** Each distinct file, in Base64. */
  readonly blobs: readonly string[];
  readonly notes: readonly EntryNote[];
  /** A hash of an upload's source files and archives, or the ID of a checkout's newest commit. */
  readonly hash: string;
  /** The time of that commit, or of its push. */
  readonly newestMs?: number;
}
