/* The uploads that may be a submitter's work, although they don't count for them. */

import { canvasRecipe } from "../intake/canvas-submissions.ts";
import { getColumnKey } from "../settings/columns.ts";
import { cacheByName, findPlace, type Submitter } from "../settings/roster.ts";
import type { ClassFolder } from "./class-folder.ts";
import {
  addSubmissions,
  type ColumnWork,
  type Doubt,
  nameDoubt,
  narrowName,
  noRemarks,
  type Submission,
} from "./column-work.ts";
import { readContents } from "./content-doubts.ts";
import { findCanvasRows } from "./platform-facts.ts";
import { dateUpload, type WorkScope } from "./upload-times.ts";
import { describeDownload, isReadable, nameEntry, type Upload } from "./uploads.ts";

/** If the roster matches hardly anything, comparing every entry with every student would take too long. */
const maxStrays = 20;

const toWords = cacheByName((text) =>
  (
    text
      .normalize("NFD")
      .toLowerCase()
      .replace(/[\p{M}'’]/gu, "")
      .match(/\p{L}+|\p{N}+/gu) ?? []
  ).join(" "),
);
const listWords = (text: string) => toWords(text).split(" ").filter(Boolean);

/** Returns a name without spaces, and with the surname first, as Canvas writes it. */
const joinName = (words: readonly string[]) => [
  words.join(""),
  [...words.slice(-1), ...words.slice(0, -1)].join(""),
];

/** Canvas downloads a group's work once, with one member's ID and the group's name (`representatives` in its assignments). */
function mayBeGroups({ identity: { canvasName }, owner }: Upload): boolean {
  if (canvasName === undefined || !owner) return false;
  const written = listWords(canvasName).join("");
  // The roster may lack a middle name.
  const isOwnName = (words: readonly string[]) =>
    words.toSorted((a, b) => b.length - a.length).reduce((rest, word) => rest.replace(word, ""), written) ===
      "" ||
    (words.length > 1 && written.startsWith(joinName(words)[1] ?? ""));
  return !owner.members.some(({ login, name }) => isOwnName(listWords(name)) || isOwnName(listWords(login)));
}

/** Returns all the submissions that some uploads might hold if they were a submitter's, alone or together with their `own`. */
function adopt(scope: WorkScope, uploads: readonly Upload[], own: readonly Upload[] = []): Submission[] {
  const { submissions, doubts } = readContents(
    scope,
    [...own, ...uploads].map((one) => dateUpload(scope, one)),
  );
  const work = { ...scope, extension: undefined, checkedMs: 0, submissions, remarks: noRemarks };
  const all = doubts.reduce((result: ColumnWork, { apply }) => apply(result), work).submissions;
  return all.filter(({ origin, version }) =>
    uploads.some(
      ({ entries, sources }) =>
        entries === origin.entries || version?.combined?.some((one) => one.sources === sources),
    ),
  );
}

const mayHaveCode = (upload: Upload) =>
  !isReadable(upload) || upload.works.some(({ names, problem }) => names[0] || problem);

/** Returns the uploads without an owner that may have code, or that somebody handed in on a platform. */
export function listStrays(uploads: readonly Upload[]): Upload[] {
  const isHandedIn = ({ identity: { platform } }: Upload) => platform !== "folder" && platform !== "git";
  return uploads.filter((upload) => !upload.owner && (mayHaveCode(upload) || isHandedIn(upload)));
}

/** Says why an entry counts for nobody, and how to give it an owner. */
export function describeStray(upload: Upload): Required<Pick<Doubt, "name" | "cause" | "step">> {
  const { entries, identity, download, owner, known } = upload;
  const name = nameEntry(upload);
  const problem = owner ? `roster.csv no longer has ${owner.name}, and has someone new.` : identity.problem;
  const advice = owner
    ? `Only if the new student is ${owner.name} under another login,`
    : "Correct roster.csv, or";
  return {
    name,
    cause: `The entry ${entries[0]} in ${describeDownload(download)} counts for nobody. ${problem}`,
    step: known?.isLost
      ? "Grade that download again, with the same options."
      : `${advice} add "${name}": "LOGIN" to "owners" in class.json, with its owner's login.`,
  };
}

/** Returns whether an upload that counts for nobody can be a submitter's, given the uploads that are theirs. */
function mayBelongTo({ folder, submitter }: WorkScope, upload: Upload, own: readonly Upload[]): boolean {
  const { identity, owner, download, home } = upload;
  const key = getColumnKey(home[0] ?? "");
  // If one row has been deleted and another added, that may be the same student with a new login.
  if (owner)
    return (
      key in (folder.log.exported?.columns ?? {}) && submitter.members.some((one) => !findPlace(one, key))
    );
  const isSubmitter = ({ members }: Submitter) =>
    members.some(({ login }) => submitter.members.some((member) => member.login === login));
  if (identity.isAmbiguous) return identity.matches.some(isSubmitter);
  return mayHaveCode(upload) || !own.some((other) => other.download === download);
}

/** Returns a function that lists the doubts about a submitter's work, given the uploads that are theirs. */
export function createOwnerDoubter(
  folder: ClassFolder,
  uploads: readonly Upload[],
): (scope: WorkScope, own: readonly Upload[]) => Doubt[] {
  const { setAside = [], canvas } = folder.policy;
  const orphans = uploads.filter(
    ({ owner, identity }) =>
      owner?.members.every(({ isDeleted }) => isDeleted) && ["folder", "git"].includes(identity.platform),
  );
  const strays = [...Map.groupBy([...listStrays(uploads), ...orphans], nameEntry)]
    .filter(([name]) => !setAside.includes(name))
    .map(([, copies]) => copies);
  // A team from the roster is the instructor's own word on who belongs to it.
  const isRosterTeam = ({ owner, home }: Upload) =>
    owner?.isTeam &&
    !folder.platformFacts.get(home[0] ?? "")?.canvas.some(({ group }) => group === owner.name);
  const groups =
    canvas?.hasGroups === false ? [] : uploads.filter((one) => mayBeGroups(one) && !isRosterTeam(one));
  return (scope, own) => {
    const { submitter, column } = scope;
    const doubts = strays
      .filter((copies) => copies.some((upload) => mayBelongTo(scope, upload, own)))
      .slice(0, maxStrays + 1)
      .flatMap((copies, index): Doubt | [] => {
        // The last one stands for all the rest, which might earn anything.
        const unread = copies.map((one) => ({ ...one, notes: [{ entry: 0, text: "-", isFailure: true }] }));
        const archives = own.filter(({ checkout }) => !checkout);
        const added = adopt(scope, index < maxStrays ? copies : unread, archives);
        return added[0] ? { ...describeStray(copies[0] as Upload), apply: addSubmissions(added) } : [];
      });
    const isListed = submitter.members.every((one) => findCanvasRows(folder.platformFacts.get(column), one));
    const others = groups.filter(
      ({ download }) =>
        !isListed && download.covered.includes(column) && !own.some((one) => one.download === download),
    );
    return others[0] ? [...doubts, doubtGroups(scope, others)] : doubts;
  };
}

function doubtGroups(scope: WorkScope, uploads: readonly Upload[]): Doubt {
  const { entries, owner, download } = uploads[0] as Upload;
  return {
    ...narrowName(scope.submitter.name, nameDoubt("groups", download.home[0])),
    cause: `The entry ${entries[0]} isn't named after ${owner?.name}, so it may be a group's, whose other members we don't know.`,
    step:
      'If this class has no group assignments, add "canvas": { "hasGroups": false } to class.json. ' +
      `If it has, grade ${describeDownload(download)} again with --times and every page of the JSON from Canvas (see ${canvasRecipe}).`,
    apply: addSubmissions(adopt(scope, uploads)),
  };
}
