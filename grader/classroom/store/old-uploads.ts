/* Converts the uploads of release 2.3 or earlier as they are read, whether from that release's store or from the log of release 2.4. */

import { basename } from "node:path/posix";
import type { StoredDownload, StoredUpload, SubmissionPlatform } from "./download.ts";

/** What such a release decided about an upload, of which it kept only the work on one column. */
export interface PinnedUpload {
  /** The submitter whom it was read for, if anyone. */
  readonly owner: string | undefined;
  readonly platform: SubmissionPlatform;
  readonly column?: string;
  readonly submittedAt?: string | undefined;
  readonly isDraft?: boolean | undefined;
  readonly due?: string | undefined;
  readonly fingerprint?: string | undefined;
}

/** An upload before its conversion. */
export type OldUpload = StoredUpload & { readonly pinned?: PinnedUpload };

/** Returns a download whose uploads have today's format. */
export function convertOldUploads({
  modifiedMs,
  ...download
}: StoredDownload & { modifiedMs?: number }): StoredDownload {
  const uploads = download.uploads.map(({ pinned, ...upload }: OldUpload): StoredUpload => {
    if (!pinned) return upload;
    const { submittedAt, platform, isDraft, due, ...rest } = pinned;
    const isLost = upload.works.length === 0;
    const timeMs = submittedAt === undefined ? undefined : Date.parse(submittedAt);
    // Those releases kept work without a time only if they took it as punctual.
    const identity = {
      timeMs,
      isDraft,
      ...(!isLost && { platform }),
      ...(!isLost && !timeMs && { isLate: false }),
    };
    const chosenFor = platform === "git" ? (due ?? "") : undefined;
    const works = upload.works.map((work) => ({ ...work, id: basename(work.folder) }));
    return { ...upload, works, known: { ...rest, identity, isOnTime: !isLost, isLost, chosenFor } };
  });
  // Release 2.4 told by this time whether two values of `--taken` were about the same files.
  return {
    ...download,
    uploads,
    ...(modifiedMs !== undefined && { takenPaths: `${download.source} ${modifiedMs}` }),
  };
}
