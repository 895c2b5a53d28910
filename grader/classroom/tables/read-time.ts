/* Reads the times in class.json and in tables, as people type them and as spreadsheets and platforms write them. */

import * as en from "chrono-node/en";
import { resolveTime } from "./class-time.ts";

/** A time in ISO 8601 with an offset, or what is wrong with the text, as a clause that can follow it after a comma. */
export type TimeReading = { readonly time: string } | { readonly problem: string };

/** The options of {@link createTimeReader}. */
export interface TimeReaderOptions {
  /** The IANA time zone of the times that have no offset. */
  readonly timeZone: string | undefined;
  /** The time of day that a date alone stands for, such as "23:59". By default, a date alone is a problem. */
  readonly defaultClock?: string;
}

const isoTime = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)(\.\d+)? ?(Z|[+-]\d\d:?\d\d)?$/;
/** Matches a date whose day and month could be either way around. */
const numericDate = /(?<![\d/.:-])(\d\d?)([/.-])(\d\d?)\2(?:\d{4}|\d\d)\b/;
const impossible = { problem: "which doesn't exist. The order is year, month, day" };
const example = "Write a time like 2027-02-01 23:59";

/**
 * Returns a function that reads the times of one file.
 *
 * @param texts All of the file's times. If 25/01/2027 is among them, then 03/04/2027 is in April.
 */
export function createTimeReader(
  texts: readonly string[],
  { timeZone, defaultClock }: TimeReaderOptions,
): (text: string) => TimeReading {
  const dates = texts.map((text) => numericDate.exec(text) ?? []);
  const hasDayFirst = dates.some(([, first]) => Number(first) > 12);
  const hasMonthFirst = dates.some(([, , , second]) => Number(second) > 12);
  return (written) => {
    const text = written.replace(/\s+/g, " ").trim();
    if (/midnight/i.test(text))
      return { problem: `which could be the start or the end of that day. ${example}` };
    if (/^\d\d-\d\d?-\d\d\b/.test(text))
      return { problem: `whose year could come first or last. ${example}` };
    if (Number(/^\d{4}\D(\d\d)\b/.exec(text)?.[1]) > 12) return impossible;
    // Only countries that put the day first write dates with dots.
    const dotted = text.replace(/\b(\d\d?)\. ?(\d\d?)\. ?(\d{4}|\d\d)(?= |,|$)/, "$1/$2/$3");
    if (dotted !== text && !/^\d{4}/.test(text)) return readWords(dotted, en.GB, timeZone, defaultClock);
    const [, date, clock, fraction = "", offset] = isoTime.exec(text.replace(/ (?=\d:)/, " 0")) ?? [];
    if (date) {
      const reading = checkTime(`${date}T${clock}`, offset?.replace(/(\d\d)(\d\d)$/, "$1:$2"), timeZone);
      // Stored submissions have their fractions of a second, and must equal the same ones when they are read again.
      return "time" in reading ? { time: reading.time.replace(/T\d\d:\d\d:\d\d/, `$&${fraction}`) } : reading;
    }

    const [, first = 0, , second = 0] = numericDate.exec(text) ?? [];
    const couldSwap = Number(first) !== Number(second) && Math.max(Number(first), Number(second)) <= 12;
    if (couldSwap && hasDayFirst === hasMonthFirst)
      return { problem: `whose day and month could be either way around. ${example}` };
    return readWords(text, hasDayFirst ? en.GB : en.casual, timeZone, defaultClock);
  };
}

/** Parses a time that a program wrote with its offset. Returns undefined if it is anything else. */
export function parseTime(text: string): number | undefined {
  if (!isoTime.test(text)) return undefined;
  const reading = createTimeReader([], { timeZone: undefined })(text);
  return "time" in reading ? Date.parse(reading.time) : undefined;
}

function readWords(
  text: string,
  parser: typeof en.casual,
  timeZone: string | undefined,
  defaultClock: string | undefined,
): TimeReading {
  const [result, later] = [0, 1e12].map((nowMs) => parser.parse(text.slice(0, 100), new Date(nowMs))[0]);
  if (result?.text !== text || result.end)
    return { problem: `which isn't a date and time that exists. ${example}` };
  const { start } = result;
  // The parser also knows "tomorrow" and "March 1", whose meaning depends on when it is asked.
  if (start.get("year") !== later?.start.get("year") || !start.isCertain("day"))
    return { problem: `which needs a day, a month and a year. ${example}` };
  const pad = (value: number | null) => String(value).padStart(2, "0");
  const clock = start.isCertain("hour")
    ? [start.get("hour"), start.get("minute"), start.get("second")].map(pad).join(":")
    : defaultClock;
  if (clock === undefined) return { problem: `which has no time of day. ${example}` };
  const local = `${start.get("year")}-${pad(start.get("month"))}-${pad(start.get("day"))}T${clock}`;
  if (!start.isCertain("timezoneOffset")) return checkTime(local, undefined, timeZone);

  const minutes = start.get("timezoneOffset") ?? 0;
  const offset = `${minutes < 0 ? "-" : "+"}${pad(Math.floor(Math.abs(minutes) / 60))}:${pad(Math.abs(minutes) % 60)}`;
  // CST, for example, is the name of a zone in America and of another in China.
  const isAbbreviated = !/(\d|Z|UTC|GMT)\)?$/i.test(text);
  if (isAbbreviated && Date.parse(resolveTime(local, timeZone)) !== Date.parse(local + offset))
    return {
      problem: "whose time zone may not be the class's. Leave that out, or write an offset such as +01:00",
    };
  return checkTime(local, offset, timeZone);
}

/** Gives a local time its offset, if it exists. `Date.parse` alone would accept February 30. */
function checkTime(local: string, offset: string | undefined, timeZone: string | undefined): TimeReading {
  const exists =
    !Number.isNaN(Date.parse(local + (offset ?? "Z"))) &&
    new Date(`${local}Z`).toISOString().startsWith(local);
  if (!exists) return impossible;
  if (offset !== undefined) return { time: local + offset };
  if (timeZone === undefined)
    return {
      problem: 'which has no time zone. Set "timeZone" in class.json, or add an offset such as +01:00',
    };
  const time = resolveTime(local, timeZone);
  return time.startsWith(local)
    ? { time }
    : { problem: `which the clocks skip in ${timeZone}. Choose another time` };
}
