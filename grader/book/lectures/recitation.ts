/* Lays out a week's recitation sheet, or its key, from the parts that the week assigns. */
import { escapeHtml } from "#support/escape-html.ts";
import type { RecitationWeek } from "../pages/lectures.ts";
import {
  findPuzzleAnswer,
  isExhibit,
  isProse,
  type LectureText,
  loadLectureText,
  type Passage,
  readPrediction,
  readPuzzleCode,
  readTerms,
} from "./chapter-passages.ts";
import "./recitation.css";

/** A block of a chapter, with its surroundings. */
interface PlacedBlock {
  readonly text: LectureText;
  readonly passage: Passage;
  readonly block: Element;
  readonly before: readonly Element[];
  readonly after: readonly Element[];
}

/** One exercise of a sheet. Its question and answer are HTML. */
interface SheetExercise {
  readonly title: string;
  readonly minutes: number;
  readonly question: string;
  readonly answer: string;
}

const sessionMinutes = 50;
const predictionMinutes = 5;

/** Replaces the page with a week's sheet. The key is the same sheet with the answers in place of the room to write. */
export async function showRecitation(week: RecitationWeek, isKey: boolean): Promise<void> {
  const texts = await Promise.all(week.chapters.map(({ slug, parts }) => loadLectureText(slug, parts)));
  const exercises = chooseExercises(texts).map(
    (
      { title, minutes, question, answer },
      i,
    ) => `<section><h2>${i + 1}. ${title} <small>${minutes} minutes</small></h2>
${question}${isKey ? `<div class="sheet-answer">${answer}</div>` : '<div class="sheet-space"></div>'}</section>`,
  );
  document.title = `${isKey ? "Key to recitation" : "Recitation"} ${week.number} of ${week.weekCount}: ${week.theme}`;
  const advice = isKey
    ? "Let pairs commit to an answer before you discuss it. For a Predict question, take a vote first."
    : "Work in pairs, without looking at the book’s answers. Agree on an answer before you move on.";
  document.body.className = "recitation";
  const main = document.querySelector("main") as HTMLElement;
  main.innerHTML = `<h1>${escapeHtml(document.title)}</h1><p>${advice}</p>${exercises.join("")}`;
}

/** Chooses some terms, a run to diagnose and a puzzle, and fills the rest of the session with Predict questions. */
function chooseExercises(texts: readonly LectureText[]): SheetExercise[] {
  const blocks = texts.flatMap((text) =>
    text.passages.flatMap((passage) => {
      const own = passage.blocks.filter((block) => !block.matches(".margin-notes"));
      return own.map((block, i) => ({
        text,
        passage,
        block,
        before: own.slice(0, i),
        after: own.slice(i + 1),
      }));
    }),
  );
  const traces = blocks.filter(
    ({ block, after }) => block.matches("[data-title*='wrong answer']") && isProse(after[0]),
  );
  const puzzles = blocks.filter(
    ({ text, block }) => block.matches("[data-live]") && findPuzzleAnswer(text, block),
  );
  const runs = pickEvenly(traces, puzzles.length > 0 ? 1 : 2);
  const terms = askTerms(texts);
  const long = [...runs.map(askDiagnosis), ...pickEvenly(puzzles, 1).map(askPuzzle)];
  const minutesLeft = sessionMinutes - [terms, ...long].reduce((sum, { minutes }) => sum + minutes, 0);
  // The text that leads up to such a box would give the diagnosis away.
  const boxes = blocks.filter(
    ({ block, before }) => block.matches(".predict") && !runs.some((run) => before.includes(run.block)),
  );
  return [
    terms,
    ...pickEvenly(boxes, Math.floor(minutesLeft / predictionMinutes)).map(askPrediction),
    ...long,
  ];
}

/** Picks the middle item from each of `count` equal stretches. */
function pickEvenly<Item>(items: readonly Item[], count: number): Item[] {
  if (items.length <= count) return [...items];
  return Array.from(
    { length: count },
    (_, i) => items[Math.floor(((i + 0.5) * items.length) / count)] as Item,
  );
}

const quote = (blocks: readonly Element[]) => blocks.map((block) => block.outerHTML).join("");

function askTerms(texts: readonly LectureText[]): SheetExercise {
  const notes = texts.flatMap(({ passages }) => passages.flatMap(({ blocks }) => blocks));
  const terms = pickEvenly(notes.filter((block) => block.matches(".margin-notes")).flatMap(readTerms), 4);
  return {
    title: "Warm up",
    minutes: 5,
    question: `<p>Define each in one sentence: ${terms.map(({ name }) => `<b>${name}</b>`).join("; ")}.</p>`,
    answer: terms.map(({ name, definition }) => `<p><b>${name}:</b> ${definition}</p>`).join(""),
  };
}

/** A Predict box may refer to what precedes it, so it comes with the last paragraph, or with the exhibit that is being discussed. */
function askPrediction({ passage, block, before }: PlacedBlock): SheetExercise {
  const { question, choices, right, answer } = readPrediction(block);
  const recent = before
    .filter((each) => isProse(each) || isExhibit(each) || each.matches("blockquote, ul, ol"))
    .slice(-3);
  const exhibit = recent.findLastIndex((each) => !isProse(each));
  const context = recent.slice(exhibit < 0 ? -1 : Math.max(0, exhibit - 1));
  const options = choices.map((choice) => `<li>${choice}</li>`).join("");
  return {
    title: `Predict (${escapeHtml(passage.section)})`,
    minutes: predictionMinutes,
    question: `${quote(context)}<p class="sheet-question">${question}</p>${options && `<ol type="A">${options}</ol>`}`,
    answer: `<p>${right < 0 ? "" : `<b>${String.fromCharCode(65 + right)}.</b> `}${answer}</p>`,
  };
}

function askDiagnosis({ passage, block, before, after }: PlacedBlock): SheetExercise {
  const task =
    "The code in this run has a bug. Mark the lines that lead to the harm, and explain how it comes about.";
  const end = after.findIndex((each) => !isProse(each));
  const explanation = after.slice(0, Math.min(2, end < 0 ? after.length : end));
  return {
    title: `Diagnose a run (${escapeHtml(passage.section)})`,
    minutes: 10,
    question: `${quote([...before.filter(isProse).slice(-1), block])}<p class="sheet-question">${task}</p>`,
    answer: quote(explanation),
  };
}

function askPuzzle({ text, passage, block, before }: PlacedBlock): SheetExercise {
  // The text is wrapped for a terminal, and starts with the goal and par.
  const [goal, ...lines] = escapeHtml(findPuzzleAnswer(text, block) ?? "").split(
    /\n(?=Hint \d|\d+\. )|\n\n+/,
  );
  const stage = block.querySelector(".for-tablet .stage")?.outerHTML ?? "";
  const task = "Write down your moves, starting from this position.";
  return {
    title: passage.title,
    minutes: 20,
    question: `${quote(before)}<p class="sheet-question">${goal} ${task}</p>
<div class="figure-card" inert>${stage}</div>${readPuzzleCode(block)}`,
    answer: lines.map((line) => `<p>${line}</p>`).join(""),
  };
}
