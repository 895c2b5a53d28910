/* Decides which template each question of an exam comes from, so that the chapters' points follow their hours. */

import { Stream } from "#lib/random";
import { findOutcome } from "./outcomes.ts";
import {
  type ExamChapter,
  type ExamPart,
  type ExamQuestion,
  type ExamSeeds,
  listPools,
  type QuestionPool,
} from "./question-pool.ts";

/** The least share of an exam's points that should go to short answers. */
export const minShortAnswerShare = 1 / 3;

/** One question number of an exam. */
export interface ExamRow {
  readonly pool: QuestionPool;
  /** The questions that its versions can choose from. */
  readonly candidates: readonly ExamQuestion[];
}

/** A record of what the earlier exams of the term have asked. */
export interface ExamHistory {
  readonly fingerprints: readonly string[];
  /** The names of the templates used. */
  readonly templates: readonly string[];
}

const getChapter = (part: string) => part.slice(0, 2);

const isLead = ({ name, part }: QuestionPool) => findOutcome(part)?.leadTemplates?.includes(name) ?? true;

/** Returns the item with the lowest rank. Ranks are compared element by element, and the first item wins a tie. */
function findLowest<T>(
  items: readonly T[],
  getRank: (item: T) => readonly (number | boolean)[],
): T | undefined {
  const ranked = items.map((item) => ({ item, rank: getRank(item).map(Number) }));
  ranked.sort((a, b) => a.rank.reduce((result, value, i) => result || value - Number(b.rank[i]), 0));
  return ranked[0]?.item;
}

/** Returns whether some of the pools add up to exactly `total` points. A multiple-choice pool can be used repeatedly. */
function canFill(total: number, pools: readonly QuestionPool[]): boolean {
  if (pools.some(({ isShortAnswer }) => !isShortAnswer)) return true;
  const sums = new Set([0]);
  for (const { points } of pools)
    for (const sum of [...sums]) if (sum + points <= total) sums.add(sum + points);
  return sums.has(total);
}

/** Adds the rows of an exam one at a time, each for the outcome or the chapter that needs it most. */
export class ExamPlanner {
  readonly rows: ExamRow[] = [];
  readonly #parts: readonly ExamPart[];
  readonly #history: ExamHistory;
  readonly #seeds: ExamSeeds;
  readonly #versionCount: number;
  readonly #used: Set<string>;
  /** The pools that have neither run out nor been redrawn away. */
  readonly #pools: Set<QuestionPool>;
  #drawCount = 0;

  constructor(
    chapters: readonly ExamChapter[],
    history: ExamHistory,
    seeds: ExamSeeds,
    versionCount: number,
  ) {
    this.#parts = chapters.flatMap(({ parts }) => parts);
    this.#history = history;
    this.#seeds = seeds;
    this.#versionCount = versionCount;
    this.#used = new Set(history.fingerprints);
    this.#pools = new Set(new Stream(seeds("pools")).shuffle(chapters.flatMap(listPools)));
  }

  /** Adds up the points of the rows so far, or of some of them. */
  sumPoints(accepts: (pool: QuestionPool) => boolean = () => true): number {
    return this.rows.reduce((sum, { pool }) => sum + (accepts(pool) ? pool.points : 0), 0);
  }

  /** Adds rows until they have `total` points, or no pool that is left fits. */
  async fill(total: number): Promise<void> {
    for (let pool = this.#choosePool(total); pool; pool = this.#choosePool(total)) {
      const row = await this.#drawRow(pool);
      if (row) this.rows.push(row);
    }
  }

  /**
   * Replaces a row with one of the same chapter, kind and points, from a template that hasn't been redrawn away.
   * Returns undefined if there is none.
   */
  async redraw(old: ExamRow): Promise<ExamRow | undefined> {
    this.rows.splice(this.rows.indexOf(old), 1);
    this.#pools.delete(old.pool);
    for (;;) {
      const pool = findLowest(
        this.#listOpenPools().filter(
          ({ part, points, isShortAnswer }) =>
            getChapter(part) === getChapter(old.pool.part) &&
            points === old.pool.points &&
            isShortAnswer === old.pool.isShortAnswer,
        ),
        (each) => [
          this.#wasUsedEarlier(each),
          this.#isOnPaper(each),
          findOutcome(each.part) !== findOutcome(old.pool.part),
          isLead(old.pool) && !isLead(each),
          each.part !== old.pool.part,
        ],
      );
      if (!pool) return undefined;
      const row = await this.#drawRow(pool);
      if (!row) continue;
      this.rows.push(row);
      return row;
    }
  }

  /** Keeps later rows from repeating a question that is on the exam. */
  markUsed(questions: readonly ExamQuestion[]): void {
    for (const { fingerprint } of questions) this.#used.add(fingerprint);
  }

  #listOpenPools(): QuestionPool[] {
    return [...this.#pools].filter((pool) => !(pool.isShortAnswer && this.#isOnPaper(pool)));
  }

  #isOnPaper(pool: QuestionPool): boolean {
    return this.rows.some((row) => row.pool === pool);
  }

  #wasUsedEarlier({ name }: QuestionPool): boolean {
    return this.#history.templates.includes(name);
  }

  #sumMinutes(accepts: (part: string) => boolean): number {
    return this.#parts.reduce((sum, { part, minutes }) => sum + (accepts(part) ? minutes : 0), 0);
  }

  /**
   * Returns how many points each chapter still lacks, which is negative if it has too many. An outcome can take a light
   * chapter beyond its share of the hours. The other chapters then divide what is left, so that they all pay for it.
   */
  #measureShortfalls(total: number): Map<string, number> {
    const chapters = [...new Set(this.#parts.map(({ part }) => getChapter(part)))].map((chapter) => ({
      chapter,
      minutes: this.#sumMinutes((part) => getChapter(part) === chapter),
      points: this.sumPoints(({ part }) => getChapter(part) === chapter),
    }));
    const allMinutes = this.#sumMinutes(() => true);
    const over = chapters.filter(({ minutes, points }) => points * allMinutes > total * minutes);
    const pointsLeft = over.reduce((left, { points }) => left - points, total);
    const minutesLeft = over.reduce((left, { minutes }) => left - minutes, allMinutes);
    return new Map(
      chapters.map(({ chapter, minutes, points }) => [
        chapter,
        (pointsLeft * minutes) / minutesLeft - points,
      ]),
    );
  }

  #choosePool(total: number): QuestionPool | undefined {
    const room = total - this.sumPoints();
    const open = this.#listOpenPools().filter(({ points }) => points <= room);
    const unused = [...this.#pools].filter((pool) => !this.#wasUsedEarlier(pool) && !this.#isOnPaper(pool));
    const fresh = unused.filter(({ points }) => points <= room);
    const lacksShortAnswers = this.sumPoints((pool) => pool.isShortAnswer) < total * minShortAnswerShare;
    const shortfalls = this.#measureShortfalls(total);
    const outcomeCount = new Set(this.#parts.map(({ part }) => findOutcome(part))).size;
    return findLowest(open, (pool) => {
      const isInChapter = (part: string) => getChapter(part) === getChapter(pool.part);
      const shortfall = shortfalls.get(getChapter(pool.part)) as number;
      const outcome = findOutcome(pool.part);
      const sharesOutcome = ({ part }: QuestionPool) =>
        outcome !== undefined && findOutcome(part) === outcome;
      const opensOutcome = outcome !== undefined && this.sumPoints(sharesOutcome) === 0;
      const leads = unused.filter((other) => sharesOutcome(other) && isLead(other));
      // A chapter that an earlier exam has exhausted must still get its share.
      const mayRepeat = shortfall >= 2 && !fresh.some(({ part }) => isInChapter(part));
      return [
        !canFill(
          room - pool.points,
          open.filter((other) => other !== pool || !pool.isShortAnswer),
        ),
        !opensOutcome,
        opensOutcome && !leads.includes(pool),
        // Light outcomes go first, unless there may be no room for all, so that the heavy ones know what is left.
        opensOutcome && total >= 2 * outcomeCount
          ? this.#sumMinutes((part) => findOutcome(part) === outcome)
          : 0,
        !opensOutcome && lacksShortAnswers && !pool.isShortAnswer,
        !fresh.includes(pool) && !mayRepeat,
        // The term's first exam leaves the next one a question for this outcome.
        this.#history.templates.length === 0 && leads.length === 1 && leads[0] === pool,
        // This is by how much the question would exceed its chapter's share, beyond rounding.
        Math.max(0, pool.points - shortfall - 0.5),
        -shortfall,
        !fresh.includes(pool),
        // A heavy chapter gets a question with a run or a design before small ones. The secret decides the rest.
        shortfall >= 2.5 && pool.points < 3,
        this.sumPoints((other) => other === pool),
      ];
    });
  }

  /** Draws a row from a pool, or else removes the pool. */
  async #drawRow(pool: QuestionPool): Promise<ExamRow | undefined> {
    const number = this.#drawCount++;
    const taken = this.rows.flatMap(({ candidates }) => candidates.map(({ fingerprint }) => fingerprint));
    const candidates = await pool.draw(
      (attempt) => this.#seeds("question", pool.name, number, attempt),
      this.#versionCount,
      new Set([...this.#used, ...taken]),
    );
    if (candidates.length > 0) return { pool, candidates };
    this.#pools.delete(pool);
    return undefined;
  }
}
