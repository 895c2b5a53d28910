import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv, type ErrorObject, type ValidateFunction } from "ajv";
import { sum } from "#engine/runner/score.ts";
import { UsageError } from "#support/usage-error.ts";
import { isTimeZone } from "../tables/class-time.ts";
import { createTimeReader, parseTime } from "../tables/read-time.ts";
import { getChapterSlug, isInstallment, listAssignmentKeys, listColumnKeys } from "./columns.ts";
import {
  type ExtensionRule,
  everyone,
  type GradingPolicy,
  listNames,
  listScoreColumns,
  type MarkOverride,
  programming,
} from "./policy.ts";
import { findSubmitter, isInSection, isSameName, normalizeName, type Roster } from "./roster.ts";

/** The JSON schema of class.json. It can't move, because every class.json has its path. */
export const policySchemaPath = join(import.meta.dirname, "../gradebook/class.schema.json");

let validate: ValidateFunction | undefined;

/** A mistake in class.json, as a sentence without its period. Its subject is a path such as `extensions[0].due`. */
type Problem = string;

/** An extension or an override, whose fields may still contradict each other. */
interface PolicyException extends ExtensionRule {
  readonly assignment?: string;
  readonly points?: number;
  readonly adjust?: number;
}

/**
 * Parses class.json, and checks it against the roster and the course's chapters. Local times get their offsets.
 *
 * @param path The path to show in error messages.
 * @param timeZone The zone in which to read local times, in place of the file's own.
 * @throws UsageError that lists the mistakes.
 */
export function parsePolicy(
  text: string,
  path: string,
  roster: Roster,
  slugs: readonly string[],
  timeZone?: string,
): GradingPolicy {
  const policy = parseJson(text, path) as GradingPolicy;
  validate ??= new Ajv({
    allErrors: true,
    verbose: true,
    validateSchema: false,
    allowUnionTypes: true,
  }).compile(JSON.parse(readFileSync(policySchemaPath, "utf8")));
  const isValid = validate(policy);
  if (isValid && !isTimeZone(policy.timeZone ?? "UTC"))
    throw new UsageError(`${path}: timeZone is "${policy.timeZone}". Write a name such as America/New_York.`);
  // An entry stays valid when its student drops the class.
  const withDropped = { students: [...roster.students, ...roster.dropped], dropped: [] };
  const problems: Problem[] = isValid
    ? [
        ...resolveTimes(policy, timeZone ?? policy.timeZone),
        ...checkChapters(policy, slugs),
        ...checkInstallments(policy),
        ...checkExceptions(policy, withDropped),
        ...checkComponents(policy),
        ...checkExcusals(policy, withDropped),
        ...checkAnswers(policy, withDropped),
      ]
    : (validate.errors ?? []).map(describeViolation);
  // Which chapters are due together is known only if their times are valid.
  if (problems.length === 0) problems.push(...checkAssignmentNames(policy, roster));
  if (problems.length === 0) return policy;
  throw new UsageError(problems.map((problem) => `${path}: ${problem}.`).join("\n"));
}

function parseJson(text: string, path: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    const { message } = error as Error;
    const [, position] = /at position (\d+)/.exec(message) ?? [];
    const line = position === undefined ? "" : `:${text.slice(0, Number(position)).split("\n").length}`;
    throw new UsageError(`${path}${line} isn't valid JSON: ${message}. Check the commas and quotes.`);
  }
  // JSON.parse keeps only the last of two equal keys, so a second "extensions" would silently cancel the first.
  const scopes: Set<string>[] = [];
  for (const { 0: token, 1: key, 2: colon, index } of text.matchAll(/("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g)) {
    if (token === "{") scopes.push(new Set());
    else if (token === "}") scopes.pop();
    else if (key && colon) {
      if (scopes.at(-1)?.has(key)) {
        const line = text.slice(0, index).split("\n").length;
        throw new UsageError(`${path}:${line} repeats ${key}. Merge the two entries.`);
      }
      scopes.at(-1)?.add(key);
    }
  }
  return value;
}

function describeViolation({ instancePath, message, params, parentSchema }: ErrorObject): Problem {
  const where =
    instancePath
      .replace(/^\/(extensions|overrides|excused)\/(\d+)/, "/$1[$2]")
      .slice(1)
      .replaceAll("/", ".") || "the top level";
  if (params.missingProperty) return `${where} needs a field "${params.missingProperty}"`;
  if (/^overrides.*points$/.test(where))
    return `${where} ${message}. To add or subtract points, write "adjust": -5, for example`;
  if (/^overrides.*chapter$/.test(where))
    return `${where} ${message}. To set the mark for all that is due together, write "assignment": "01+02", for example`;
  if (where.startsWith("canvas.") && params.allowedValue === false)
    return `${where} can only be false. Leave it out until that is so`;
  if (/^(setAside|accept)\./.test(where))
    return `${where} must be a name from the list of held marks, such as "notes.txt#3f2a9c"`;
  if (params.allowedValues) return `${where} must be "${params.allowedValues.join('" or "')}"`;
  if (!params.additionalProperty) return `${where} ${message}`;
  const known = Object.keys(parentSchema?.properties).filter((name) => name !== "$schema");
  return `${where} has an unknown field "${params.additionalProperty}". The fields are ${known.join(", ")}`;
}

/** Rewrites each of the policy's times in ISO 8601 with an offset, and returns what is wrong with the others. */
function resolveTimes({ chapters, extensions = [] }: GradingPolicy, timeZone: string | undefined): Problem[] {
  const entries: (readonly [where: string, entry: { due?: string; solutions?: string }])[] = [
    ...Object.entries(chapters).map(([key, entry]) => [`chapters.${key}`, entry] as const),
    ...extensions.map((entry, index) => [`extensions[${index}]`, entry] as const),
  ];
  const texts = entries.flatMap(([, { due = "", solutions = "" }]) => [due, solutions]);
  const readTime = createTimeReader(texts, { timeZone, defaultClock: "23:59" });
  const problems: Problem[] = [];
  for (const [where, entry] of entries)
    for (const field of ["due", "solutions"] as const) {
      if (entry[field] === undefined) continue;
      const reading = readTime(entry[field]);
      if ("time" in reading) entry[field] = reading.time;
      else problems.push(`${where}.${field} is "${entry[field]}", ${reading.problem}`);
    }
  return problems;
}

function* checkChapters(
  { chapters, readings = [] }: GradingPolicy,
  slugs: readonly string[],
): Generator<Problem> {
  const numbers = slugs.map((slug) => slug.slice(0, 2));
  for (const number of readings.filter((reading) => !numbers.includes(reading)))
    yield `readings has an unknown chapter "${number}". The chapters are ${numbers.join(", ")}`;
  for (const number of Object.keys(chapters)) {
    if (/^\d\d\.\d+$/.test(number))
      yield `chapters has the part "${number}". Write "${number.slice(0, 2)}": { "parts": ["${number}"] }`;
    else if (/^[a-z]/i.test(number))
      yield `chapters has "${number}". Name a chapter by its number, and list exams and other work under "components"`;
    else if (!numbers.includes(getChapterSlug(number)))
      yield `chapters has an unknown chapter "${number}". The chapters are ${numbers.join(", ")}`;
  }
  // Weights and points are on different scales, so a mixture would skew the course total.
  const unweighted = Object.keys(chapters).filter((number) => chapters[number]?.weight === undefined);
  if (unweighted.length > 0 && unweighted.length < Object.keys(chapters).length)
    yield `chapters has no "weight" for ${unweighted.sort().join(", ")}. Give a weight to every chapter, or to none`;
}

function* checkInstallments(policy: GradingPolicy): Generator<Problem> {
  const { chapters } = policy;
  const getDueMs = (key: string) => parseTime(chapters[key]?.due ?? "") ?? Number.NaN;
  const listParts = (key: string) =>
    [chapters[key]?.parts ?? [], chapters[key]?.requiredStretch ?? []].flat();
  for (const [key, entry] of Object.entries(chapters).filter(([name]) => isInstallment(name))) {
    const where = `chapters.${key}`;
    const keys = listColumnKeys(policy, key);
    for (const field of ["due", "parts"] as const)
      if (entry[field] === undefined)
        yield `${where} is an installment of a chapter, so it needs a field "${field}"`;
    for (const field of ["extraCredit", "solutions"] as const)
      if (entry[field] !== undefined && key !== keys.at(-1))
        yield `${where}.${field} concerns the whole chapter. Move it to the last installment, ${keys.at(-1)}`;
    for (const earlier of keys.slice(0, keys.indexOf(key))) {
      const repeated = listParts(key).find((part) => listParts(earlier).includes(part));
      if (!isInstallment(earlier))
        yield `${where} is an installment, but "${earlier}" is the whole chapter. Give each entry a letter`;
      else if (repeated) yield `${where} repeats ${repeated}, which is due in ${earlier}. Keep only one`;
      else if (getDueMs(key) <= getDueMs(earlier)) yield `${where}.due must be later than that of ${earlier}`;
    }
  }
}

function* checkComponents(policy: GradingPolicy): Generator<Problem> {
  if (!policy.components) return;
  const total = Number(sum(Object.values(policy.components).map(({ weight }) => weight)).toFixed(2));
  if (total !== 100) yield `components has weights that add up to ${total}. They must add up to 100`;
  for (const [name, { weight: _, ...rest }] of Object.entries(policy.components)) {
    const where = `components.${name}`;
    if (name === programming) {
      if (Object.keys(rest).length > 0)
        yield `${where} takes only a "weight", because its points come from "chapters"`;
    } else if (!/^[a-z]+(-?[a-z\d]+)?$/.test(name) || /^(login|name|email|id|total)$/.test(name))
      yield `${where} needs another name: one or two lowercase words, such as final-exam, but not login, name, email, id or total`;
    else if (rest.points === undefined)
      yield `${where} needs a field "points", with full marks for one column`;
    else if ((rest.dropLowest ?? 0) >= (rest.count ?? 1))
      yield `${where}.dropLowest leaves no score. It must be less than "count"`;
  }
  const columns = listScoreColumns(policy).map(({ name }) => name);
  const repeated = columns.find((name, index) => columns.indexOf(name) < index);
  if (repeated) yield `components has two columns named ${repeated}. Rename one component`;
}

function* checkExcusals(policy: GradingPolicy, { students }: Roster): Generator<Problem> {
  const known = [...Object.keys(policy.chapters).sort(), ...listScoreColumns(policy).map(({ name }) => name)];
  for (const [index, entry] of (policy.excused ?? []).entries()) {
    const where = `excused[${index}]`;
    const works = listNames(entry.from);
    for (const work of works.filter((name) => !known.includes(name)))
      yield `${where}.from is "${work}", which isn't one of the class's chapters and columns: ${known.join(", ")}`;
    for (const name of listNames(entry.for)) {
      if (!students.some(({ login }) => isSameName(login, name)))
        yield `${where}.for is "${name}", which isn't a login in roster.csv. For a team, list its members`;
      const override = policy.overrides?.find(
        (other) =>
          typeof other.for === "string" &&
          isSameName(other.for, name) &&
          listOverriddenKeys(other).every((key) => works.includes(key)),
      );
      if (override)
        yield `${where} contradicts the override for ${name} in ${listTargets(override)}. Keep only one`;
    }
  }
}

function* checkAnswers(policy: GradingPolicy, roster: Roster): Generator<Problem> {
  const { accept = [], setAside = [], owners = {} } = policy;
  for (const name of setAside.filter((one) => accept.includes(one) || Object.hasOwn(owners, one)))
    yield `setAside has "${name}", which is also in "${accept.includes(name) ? "accept" : "owners"}". Keep only one`;
  for (const [name, login] of Object.entries(owners))
    if (!Object.keys(policy.chapters).some((key) => findSubmitter(roster, login, key)))
      yield `owners gives ${name} to "${login}", which is neither a login nor a team in roster.csv`;
}

function* checkExceptions(policy: GradingPolicy, roster: Roster): Generator<Problem> {
  for (const list of ["extensions", "overrides"] as const) {
    const seen = new Set<string>();
    for (const [index, entry] of (policy[list] ?? []).entries()) {
      const where = `${list}[${index}]`;
      // An adjustment for several students adds to whatever else each of them has.
      const isShared = "adjust" in entry && (listNames(entry.for).length > 1 || entry.for === everyone);
      for (const target of isShared ? [] : listTargets(entry))
        for (const name of listNames(entry.for)) {
          const key = `${target} ${normalizeName(name)}`;
          if (seen.has(key)) yield `${where} is the second one for ${name} in ${target}. Keep only one`;
          seen.add(key);
        }
      yield* checkNames(where, entry, Object.keys(policy.chapters).sort(), roster);
      yield* list === "extensions" ? checkExtension(where, entry, policy) : checkOverride(where, entry);
    }
  }
}

/** Names what an extension or an override applies to, as in "chapter 05" or "assignment 11+12a". */
function listTargets({ chapter, assignment }: PolicyException): string[] {
  return assignment === undefined
    ? listNames(chapter).map((key) => `chapter ${key}`)
    : [`assignment ${assignment}`];
}

function listOverriddenKeys({ chapter = "", assignment }: Omit<MarkOverride, "points">): string[] {
  return assignment?.split("+") ?? [chapter];
}

function* checkAssignmentNames(policy: GradingPolicy, roster: Roster): Generator<Problem> {
  const named = [...(policy.overrides ?? []).entries()].filter(
    ([, { assignment }]) => assignment !== undefined,
  );
  const names = named.length > 0 ? listAssignmentKeys({ policy, roster }).map((keys) => keys.join("+")) : [];
  for (const [index, { assignment = "" }] of named)
    if (!names.includes(assignment))
      yield `overrides[${index}].assignment is "${assignment}", which isn't one of the class's assignments: ${names.join(", ")}`;
}

/** Checks that the chapters, students, teams and section of an extension or an override exist. `keys` are those of `chapters`. */
function* checkNames(where: string, rule: ExtensionRule, keys: string[], roster: Roster): Generator<Problem> {
  const { for: names, section } = rule;
  if (names === undefined && section === undefined) yield `${where} needs a field "for" or "section"`;
  const numbers = listNames(rule.chapter ?? keys);
  const unknown = numbers.find((number) => !keys.includes(number));
  if (unknown !== undefined)
    return yield `${where}.chapter is "${unknown}", which isn't one of the class's chapters: ${keys.join(", ")}`;
  for (const name of listNames(names)) {
    if (name === everyone || numbers.some((number) => findSubmitter(roster, name, number))) continue;
    const { login } = roster.students.find((student) => isSameName(student.name, name)) ?? {};
    const isSection = roster.students.some((student) => isInSection(student, name));
    const advice = login
      ? `Use the login "${login}"`
      : isSection
        ? `For a section, write "section": "${name}"`
        : `Check the spelling in roster.csv, or write "${everyone}" for the whole class`;
    yield `${where}.for is "${name}", which is neither a login nor a team in chapter ${numbers.join(", ")}. ${advice}`;
  }
  const hasMembers = (key: string) => roster.students.some((one) => isInSection(one, section ?? "", key));
  if (section !== undefined && !["", ...keys].some(hasMembers))
    yield `${where}.section is "${section}", but nobody is in that section. Check the section column of roster.csv`;
}

function* checkOverride(where: string, entry: PolicyException): Generator<Problem> {
  if ((entry.chapter === undefined) === (entry.assignment === undefined))
    yield `${where} needs either an "assignment", such as "01+02", or one "chapter", but not both`;
  if ((entry.points === undefined) === (entry.adjust === undefined))
    yield `${where} needs either "points", which is the new mark, or "adjust", which is added to the mark, but not both`;
  if (!entry.reason?.trim()) yield `${where}.reason is empty. Say why the mark was changed by hand`;
}

function* checkExtension(where: string, rule: ExtensionRule, policy: GradingPolicy): Generator<Problem> {
  if ((rule.due === undefined) === (rule.days === undefined))
    yield `${where} needs either "due", which is the new deadline, or a number of "days", but not both`;
  for (const number of listNames(rule.chapter))
    if (Object.hasOwn(policy.chapters, number) && policy.chapters[number]?.due === undefined)
      yield `${where}.chapter is "${number}", which has no deadline to extend. Give the chapter a "due" time`;
}
