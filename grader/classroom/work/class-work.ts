/* Derives each submitter's work on each column from the downloads, the roster and class.json. The README explains the steps. */

import { joinWords } from "#lib/text";
import { getColumnKey, listChapterColumns } from "../settings/columns.ts";
import { findExtension, getTimeZone } from "../settings/policy.ts";
import { findSubmitter, getTeam, listSubmitters, normalizeName } from "../settings/roster.ts";
import { countDaysLate } from "../tables/class-time.ts";
import type { ClassFolder } from "./class-folder.ts";
import {
  addSubmissions,
  type ColumnWork,
  type Doubt,
  nameDoubt,
  narrowName,
  offerAccepting,
  type Submission,
  type UploadRemarks,
} from "./column-work.ts";
import { readContents } from "./content-doubts.ts";
import { listCollectedColumns } from "./filed-downloads.ts";
import { createMissingCheck } from "./missing-work.ts";
import { createOwnerDoubter } from "./owner-doubts.ts";
import { applyWaivers, listPlatformDoubts } from "./platform-doubts.ts";
import { listGroups } from "./platform-facts.ts";
import { reconcileTimes } from "./time-doubts.ts";
import { createScope, type DatedUpload, dateUpload, getClassDueMs, type WorkScope } from "./upload-times.ts";
import { listUploads, type Upload } from "./uploads.ts";

/** A submitter's work on a column, with its open doubts. */
export interface CollectedWork {
  readonly work: ColumnWork;
  readonly doubts: readonly Doubt[];
}

/** The work on each column that has been collected, by the submitter's normalized name. */
export type ClassWork = ReadonlyMap<string, ReadonlyMap<string, CollectedWork>>;

const cache = new WeakMap<ClassFolder, ClassWork>();

/** Returns the work of a whole class. */
export function collectClassWork(folder: ClassFolder): ClassWork {
  return cache.getOrInsertComputed(folder, () => {
    const collected = listCollectedColumns(folder.downloads);
    const columns = listChapterColumns(folder.policy, folder.chapters).filter((column) =>
      collected.has(column),
    );
    const uploads = listUploads(folder);
    const doubtOwners = createOwnerDoubter(folder, uploads);
    return new Map(
      columns.map((column) => [
        column,
        doubtTimeZone(folder, collectColumn(folder, uploads, column, doubtOwners)),
      ]),
    );
  });
}

/** Returns the step that has to come before a column can move to a new time zone, if there is one. */
export function findRezoningStep(
  { downloads, log, policy }: ClassFolder,
  column: string,
): string | undefined {
  const numbers = downloads
    .filter(
      ({ covered, passedAt }) => covered.includes(column) && passedAt <= (log.migration?.lastPassedAt ?? ""),
    )
    .filter(({ table }) => !table.timeZone && (table.records[0] ?? table.moodle[0]))
    .map(({ number }) => `${number}`);
  if (numbers.length === 0 || getTimeZone(policy, column) === policy.timeZone) return undefined;
  return (
    `If the new zone is right for chapter ${getColumnKey(column)} too, ` +
    `first take back download ${joinWords(numbers)} with \`npm run class undo\`, ` +
    "and grade the same files again. The times that an earlier release read can't move to another zone."
  );
}

/** A column stays in the time zone that it was exported in, but a new one is usually a correction. */
function doubtTimeZone(folder: ClassFolder, all: Map<string, CollectedWork>): Map<string, CollectedWork> {
  const { policy, rezoned } = folder;
  for (const [key, { work, doubts }] of all) {
    const { column, submitter, timeZone } = work;
    const other = rezoned && timeZone !== policy.timeZone && collectClassWork(rezoned).get(column)?.get(key);
    if (!other) continue;
    const name = nameDoubt(
      submitter.name,
      "time zone",
      policy.timeZone,
      getClassDueMs({ folder: rezoned }, column),
    );
    const step = findRezoningStep(folder, column);
    const doubt = {
      name,
      ...(step ? { step } : offerAccepting("the new zone is right for this assignment too")),
      cause: `This assignment was marked in the time zone ${timeZone}, but class.json now has ${policy.timeZone}.`,
      apply: () => other.work,
    };
    if (!step && policy.accept?.includes(name)) all.set(key, other);
    else if (!policy.setAside?.includes(name)) all.set(key, { work, doubts: [doubt, ...doubts] });
  }
  return all;
}

function collectColumn(
  folder: ClassFolder,
  uploads: readonly Upload[],
  column: string,
  doubtOwners: ReturnType<typeof createOwnerDoubter>,
): Map<string, CollectedWork> {
  const { policy, roster } = folder;
  const { accept = [], setAside = [] } = policy;
  const byOwner = groupByOwner(folder, uploads, column);
  const checkMissing = createMissingCheck(folder, column);
  const all = new Map<string, CollectedWork>();
  for (const submitter of listSubmitters(roster, column)) {
    const scope = createScope(folder, column, submitter);
    const own = byOwner.get(submitter.name) ?? [];
    const dated = own.map((upload) => dateUpload(scope, upload));
    const isIgnored = ({ identity }: DatedUpload) => identity.isDraft && policy.drafts === "ignore";
    const isShared = ({ owner, isOwn }: DatedUpload) =>
      !isOwn &&
      owner?.members.some(
        ({ login }) => (findSubmitter(roster, login, column)?.name ?? submitter.name) !== submitter.name,
      );
    const times = reconcileTimes(
      scope,
      dated.filter((one) => !isIgnored(one) && !isShared(one)),
    );
    const contents = readContents(scope, times.uploads);
    const ofUploads = [
      ...contents.doubts,
      ...times.doubts,
      ...dated.filter(isShared).map((one) => doubtTeamWork(scope, one)),
      ...doubtOwners(scope, own),
    ];
    const waive = (work: ColumnWork) => ({ ...work, submissions: applyWaivers(scope, work.submissions) });
    const doubts = [
      ...ofUploads.map((doubt) => ({ ...doubt, apply: (work: ColumnWork) => waive(doubt.apply(work)) })),
      ...listPlatformDoubts(scope, dated),
      ...doubtGroups(scope, all),
    ];
    const isAccepted = ({ name = "" }: Doubt) => accept.includes(name);
    const open = doubts.filter((doubt) => !isAccepted(doubt) && !setAside.includes(doubt.name ?? ""));
    const notes = dated.filter(({ isOwn }) => isOwn).flatMap((upload) => upload.notes);
    const ignored = notes.filter(({ isIgnored, chapter }) => isIgnored && chapter === scope.chapter);
    const remarks: UploadRemarks = {
      uploads: dated.filter((upload) => isAddressedBy(scope, upload)).map(({ entries }) => entries),
      rejections: [...new Set(doubts.flatMap((doubt) => (isAccepted(doubt) ? [] : (doubt.rejection ?? []))))],
      ignored: [...new Set(ignored.map(({ text }) => text))],
      hasIgnoredDraft: dated.some((one) => one.isOwn && isIgnored(one)),
    };
    const plain: ColumnWork = {
      column,
      submitter,
      due: scope.due,
      timeZone: scope.timeZone,
      extension: findExtension(policy, submitter, column),
      submissions: contents.submissions,
      remarks,
      ...checkMissing(scope, own),
    };
    const work = doubts
      .filter((doubt) => doubt.isAcceptable && isAccepted(doubt))
      .reduce<ColumnWork>((one, { apply }) => apply(one), waive(plain));
    const submissions = dropRepeats(scope, work.submissions);
    all.set(normalizeName(submitter.name), { work: { ...work, submissions }, doubts: open });
  }
  return all;
}

/** Returns whether an upload has the IDs of the column's own assignment. An old download may be filed under earlier ones too. */
function isAddressedBy(scope: WorkScope, { home, download }: Upload): boolean {
  const isLater = (column: string) =>
    download.isMigrated && getClassDueMs(scope, column) > getClassDueMs(scope, scope.column);
  return home.includes(scope.column) && download.home.includes(scope.column) && !download.home.some(isLater);
}

/** An upload from a week with other teams may belong to several of this column's. */
function groupByOwner(
  { roster }: ClassFolder,
  uploads: readonly Upload[],
  column: string,
): Map<string, Upload[]> {
  const byOwner = new Map<string, Upload[]>();
  for (const upload of uploads.filter(({ isDropped }) => !isDropped)) {
    const names = upload.owner?.members.flatMap(
      ({ login }) => findSubmitter(roster, login, column)?.name ?? [],
    );
    for (const name of new Set(names)) byOwner.getOrInsert(name, []).push(upload);
  }
  return byOwner;
}

/** Keeps one submission for each version of the code and each time. An earlier release's keeps the result that it has. */
function dropRepeats(scope: WorkScope, all: readonly Submission[]): Submission[] {
  const isOld = ({ version }: Submission) => Boolean(version?.folder.startsWith("submissions/"));
  const getDaysLate = (one: Submission) => one.statedDaysLate ?? countDaysLate(one.submittedAt, scope);
  const kept: Submission[] = [];
  for (const one of all.toSorted(
    (a, b) => +isOld(b) - +isOld(a) || +a.isForOtherColumn - +b.isForOtherColumn,
  )) {
    const twins = kept.filter(({ version }) => version?.code === one.version?.code);
    const isRepeatOf = (other: Submission) =>
      isOld(one)
        ? other.id === one.id
        : getDaysLate(other) <= getDaysLate(one) &&
          (one.isForOtherColumn || other.submittedAt === one.submittedAt);
    const original = twins.find(isRepeatOf);
    if (!original)
      kept.push(isOld(one) ? one : { ...one, version: twins.find(isOld)?.version ?? one.version });
    else if (one.receivedAt < original.receivedAt && one.attemptsOf === original.attemptsOf)
      kept[kept.indexOf(original)] = { ...original, receivedAt: one.receivedAt };
  }
  return kept;
}

function doubtTeamWork(scope: WorkScope, upload: DatedUpload): Doubt {
  const { submissions, doubts } = readContents(scope, [upload]);
  return {
    name: nameDoubt(scope.submitter.name, "team's work", upload.hash),
    ...offerAccepting(`it is the work of ${scope.submitter.name}`),
    cause: `${upload.entries[0]} has work on this chapter too, but is from the team ${upload.owner?.name}.`,
    apply: (work) =>
      doubts
        .filter(({ isAcceptable }) => isAcceptable)
        .reduce((one, { apply }) => apply(one), addSubmissions(submissions)(work)),
  };
}

/** The tables of one assignment may put a student in different groups. */
function doubtGroups(
  { folder, column, submitter }: WorkScope,
  all: ReadonlyMap<string, CollectedWork>,
): Doubt[] {
  return submitter.members.flatMap((student) => {
    const { login } = student;
    const [group, ...others] = listGroups(folder.platformFacts.get(column), student);
    return (getTeam(student, column) === group ? others : []).map((other) => ({
      ...narrowName(login, nameDoubt(login, "group", group, other), getClassDueMs({ folder }, column)),
      login,
      cause: `The platform's tables disagree about the group of ${login}: ${group ?? "none"} in one, and ${other ?? "none"} in another.`,
      step: "Grade the download whose table is right again, with --reassign.",
      apply: (work) => ({
        ...work,
        submissions: all.get(normalizeName(other ?? login))?.work.submissions ?? [],
      }),
    }));
  });
}
