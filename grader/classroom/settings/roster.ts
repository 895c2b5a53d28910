/** One row of roster.csv. */
export interface Student {
  /** The name by which class.json and `--only` refer to the student. It is a valid file name, and unique ignoring case. */
  readonly login: string;
  readonly name: string;
  readonly email?: string;
  /** The student's user ID on the learning platform. */
  readonly id?: string;
  /** The student's GitHub user name. */
  readonly github?: string;
  /** The names that the student's lab or lecture sections may have, by which an extension finds them. */
  readonly sections?: readonly string[];
  /** The student's teams in chapter order. Each applies from its chapter on, and an undefined `team` means alone. */
  readonly teams?: readonly { readonly from: string; readonly team: string | undefined }[];
  /** The group that a platform has put them in, by the chapter's number. It is their team unless they have another. */
  readonly groups?: { readonly [chapter: string]: string } | undefined;
  /** Where they were when each column was first exported, by its key. For that column, this replaces `sections` and `teams`. */
  readonly places?: { readonly [key: string]: StudentPlace | undefined } | undefined;
  /** This is set if their row has been deleted, so that we know them only from an earlier roster. */
  readonly isDeleted?: boolean;
  /** Whether this is the account behind Canvas's Student View. It gets marks only once it has handed something in. */
  readonly isTestStudent?: true;
}

/** A student's sections and team for one column. */
export interface StudentPlace {
  readonly sections: readonly string[];
  readonly team: string | undefined;
}

/** The people in a class. */
export interface Roster {
  /** The enrolled students, in the order of roster.csv. */
  readonly students: readonly Student[];
  /** The students who have left. Their work stays in the store, but they get no marks. */
  readonly dropped: readonly Student[];
}

/** The owner of a chapter's work: a student who works alone, or a team. */
export interface Submitter {
  /** The student's login or the team's name. It is a valid file name, and no team is named like a login. */
  readonly name: string;
  readonly isTeam: boolean;
  readonly members: readonly Student[];
}

/** Returns true if two logins or team names refer to the same submitter. Platforms don't preserve case. */
export function isSameName(a: string, b: string): boolean {
  return normalizeName(a) === normalizeName(b);
}

/** Returns the form in which logins and team names are compared. */
export const normalizeName = cacheByName((name) => name.normalize("NFC").toLowerCase());

/** Remembers a function's results. Matching a table with the roster converts each name once for every student. */
export function cacheByName(convert: (name: string) => string): (name: string) => string {
  const results = new Map<string, string>();
  return (name) => results.getOrInsertComputed(name, convert);
}

/** Returns the place under which a student was marked in a column, which is given by its slug or key, if they have been. */
export const findPlace = ({ places }: Student, column: string): StudentPlace | undefined =>
  places?.[column.split("-", 1)[0] as string];

/** Returns the place that roster.csv gives a student in a column. */
export function readPlace({ sections = [], teams = [] }: Student, column: string): StudentPlace {
  return { sections, team: teams.findLast(({ from }) => from <= column.slice(0, 2))?.team };
}

/** Returns true if the student belongs to the section, ignoring case. Without a column, it goes by roster.csv alone. */
export function isInSection(student: Student, section: string, column = ""): boolean {
  const { sections = [] } = findPlace(student, column) ?? student;
  return sections.some((name) => isSameName(name, section));
}

/** Logins and team names become file names, on any operating system. */
export const validName =
  /^(?!(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$))[\p{L}\p{N}][\p{L}\p{M}\p{N} ._@+'-]{0,79}(?<!\.)$/iu;

/** Returns a student's team for a column, which is given by its slug or key, or undefined if they work alone. */
export function getTeam(student: Student, column: string): string | undefined {
  const { team } = findPlace(student, column) ?? readPlace(student, column);
  return team ?? student.groups?.[column.slice(0, 2)];
}

/** Returns everyone who is expected to submit a chapter. Each enrolled student is a member of exactly one of them. */
export function listSubmitters({ students, dropped }: Roster, chapter: string): Submitter[] {
  const submitters = new Map<string, Submitter>();
  // Someone who has left stays in the team that they were marked with, which may have had its deadline from them.
  for (const student of [...students, ...dropped.filter((one) => findPlace(one, chapter))]) {
    const team = getTeam(student, chapter);
    const key = normalizeName(team ?? student.login);
    const { name = team ?? student.login, members = [] } = submitters.get(key) ?? {};
    submitters.set(key, { name, isTeam: team !== undefined, members: [...members, student] });
  }
  return [...submitters.values()].filter(({ members }) => !dropped.includes(members[0] as Student));
}

/** A command looks up every student several times, so each roster's submitters are indexed by chapter and by name. */
const indexes = new WeakMap<Roster["students"], Map<string, Map<string, Submitter>>>();

/** Returns the submitter of a chapter that has the given name, or that has a member with this login. */
export function findSubmitter(roster: Roster, name: string, chapter: string): Submitter | undefined {
  const byName = indexes.getOrInsert(roster.students, new Map()).getOrInsertComputed(chapter, () => {
    const entries = listSubmitters(roster, chapter).flatMap((submitter) =>
      [submitter.name, ...submitter.members.map(({ login }) => login)].map(
        (own) => [normalizeName(own), submitter] as const,
      ),
    );
    return new Map(entries.reverse());
  });
  return byName.get(normalizeName(name));
}

/** Returns true if `name` is the name of the submitter, or the login of one of its members. */
export function answersTo(submitter: Submitter, name: string): boolean {
  return isSameName(submitter.name, name) || submitter.members.some(({ login }) => isSameName(login, name));
}
