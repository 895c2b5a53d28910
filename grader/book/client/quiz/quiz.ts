import { codeQuestionLegend, type QuizQuestion } from "#engine/course/question.ts";
import { chooseQuestions, countAnswers, formatDay, omitSkippedParts } from "#quiz/spaced-repetition.ts";
import { markChoices } from "../answer-choices.ts";
import { isQuizzed } from "../course-path.ts";
import { createElement } from "../create-element.ts";
import { fetchJson } from "../loading.ts";
import { findWayOn } from "../path-pages.ts";
import { readPartState } from "../progress.ts";
import { readProgress, updateProgress } from "../progress-store.ts";
import { focusText } from "../reading/reading-place.ts";
import { readStoredJson, removeStored, writeStored } from "../storage.ts";

/** Shows each chapter's quiz score in the table of contents. */
export function showQuizProgress(): void {
  for (const element of document.querySelectorAll<HTMLElement>(".quiz-score[data-chapter]")) {
    const { answered, correct } = countAnswers(
      readProgress().quiz,
      (element.dataset.chapter ?? "").slice(0, 2),
    );
    element.textContent = answered === 0 ? "" : `${correct} of ${answered} correct`;
  }
}

const roundLength = 5;

/** A round that the reader has begun: the IDs of its questions, and how many they have answered. */
interface SavedRound {
  readonly ids: readonly string[];
  readonly asked: number;
  readonly rightCount: number;
  /** The choice for the last of those, until the reader goes on from its explanation. */
  readonly chosen?: number | undefined;
}

/** Returns the round that is under way, unless this edition lacks one of its questions. */
function loadRound(key: string, questions: readonly QuizQuestion[]) {
  const { ids, asked = 0, rightCount = 0, chosen } = readStoredJson<SavedRound>(key) ?? {};
  if (!Array.isArray(ids)) return undefined;
  const round = ids.flatMap((id) => questions.find((question) => question.id === id) ?? []);
  return round.length === ids.length ? { round, asked, rightCount, chosen } : undefined;
}

/** Runs a chapter's quiz inside the element, in rounds, one question at a time. */
export async function startQuiz(element: HTMLElement): Promise<void> {
  const chapter = element.dataset.chapter ?? "";
  const [{ renderQuizText }, questions] = await Promise.all([
    import("../runs.tsx"),
    fetchJson<QuizQuestion[]>(`./questions/${chapter}.json`),
  ]);
  const box = element.appendChild(createElement("div", { tabIndex: -1 }));
  const isTaught = (part: string) => isQuizzed(part) || readPartState(part) !== "untouched";
  const chooseRound = () =>
    chooseQuestions(
      omitSkippedParts(questions, readProgress().quiz, isTaught),
      readProgress().quiz,
      formatDay(new Date()),
      roundLength,
    );
  const key = `quiz-round/${chapter}`;
  const saved = loadRound(key, questions);
  let { round, asked, rightCount } = saved ?? { round: chooseRound(), asked: 0, rightCount: 0 };
  const save = (chosen?: number) =>
    writeStored(key, { ids: round.map(({ id }) => id), asked, rightCount, chosen } satisfies SavedRound);
  const createNextButton = (label: string, className: string): HTMLElement => {
    const onclick = () => {
      if (asked > 0) save();
      next();
      box.focus({ preventScroll: true });
      box.scrollIntoView();
    };
    return createElement("button", { type: "button", className, onclick }, label);
  };
  const next = (chosen?: number): void => {
    const question = round[asked++];
    if (!question) {
      removeStored(key);
      const remaining = chooseRound();
      const score = round.length > 0 ? `You got ${rightCount} of ${round.length} right. ` : "";
      const outlook = "No more questions are due today. Come back in a few days to review them.";
      box.replaceChildren(createParagraph(score + (remaining.length > 0 ? "" : outlook)));
      round = remaining;
      asked = 0;
      rightCount = 0;
      const wayOn = findWayOn(element);
      if (wayOn) box.append(createElement("a", { className: "button", ...wayOn }), " ");
      if (remaining.length > 0) box.append(createNextButton("Another round", ""));
      return;
    }
    const onAnswer = (choice: number) => {
      const isRight = choice === question.answer;
      if (isRight) rightCount++;
      save(choice);
      updateProgress({ type: "quiz-answered", id: question.id, isRight, day: formatDay(new Date()) });
    };
    const nextButton = createNextButton(asked < round.length ? "Next question" : "See your score", "button");
    showQuestion(box, question, renderQuizText, onAnswer, nextButton, chosen);
    const heading = `Question ${asked} of ${round.length}${question.kind ? `: ${question.kind}` : ""}`;
    box.prepend(createElement("p", { className: "eyebrow" }, heading));
  };
  if (saved?.chosen !== undefined) asked--;
  next(saved?.chosen);
}

/** Shows a question. Once the reader picks a choice, or if they have `chosen` already, reveals the rest of the run and the explanation. */
function showQuestion(
  box: HTMLElement,
  question: QuizQuestion,
  renderText: typeof import("../runs.tsx").renderQuizText,
  onAnswer: (choice: number) => void,
  nextButton: HTMLElement,
  chosen: number | undefined,
): void {
  const feedback = createElement("div", { role: "status" });
  const explain = (choice: number) => {
    markChoices(buttons, choice, question.answer);
    const verdict = createParagraph(
      choice === question.answer
        ? "✓ That's right."
        : `✗ The answer is: ${question.choices[question.answer]}`,
    );
    feedback.append(
      verdict,
      renderText(question.next, question.nextRecording, { chapter: question.part }),
      renderExplanation(question),
      nextButton,
    );
    return verdict;
  };
  const buttons: HTMLElement[] = question.choices.map((choice, i) => {
    const onclick = () => {
      if (feedback.hasChildNodes()) return;
      const verdict = explain(i);
      // The next button may be out of sight, where Space would press it instead of scrolling to the explanation.
      focusText(verdict);
      verdict.scrollIntoView({ block: "center" });
      onAnswer(i);
    };
    const letter = createElement("i", { ariaHidden: "true" }, String.fromCharCode(65 + i));
    return createElement("button", { type: "button", onclick }, letter, createElement("span", {}, choice));
  });
  const items = buttons.map((button) => createElement("li", {}, button));
  const choices = createElement("ol", { className: "answer-choices" }, ...items);
  const prompt = createElement("p", { className: "prompt" }, question.question);
  const run = document.createElement("div");
  const ask = document.createElement("div");
  const events = renderText(question.run, question.runRecording, { bars: question.bars });
  if (question.code) {
    run.append(renderText(question.code, undefined, {}), createParagraph(codeQuestionLegend));
    ask.append(events);
  } else run.append(events);
  ask.append(prompt, choices);
  const columns = createElement("div", { className: "quiz-columns" }, run, ask);
  if (question.kind) columns.dataset.kind = question.kind;
  box.replaceChildren(createParagraph(question.setting), columns, feedback);
  if (chosen !== undefined) explain(chosen);
}

/** Renders the explanation of the answer, with a link to the relevant section of the chapter. */
function renderExplanation({ explanation, part }: QuizQuestion): HTMLElement {
  const href = `#${document.querySelector(`h2[id^="${part.replace(".", "")}-"]`)?.id ?? ""}`;
  return createElement("p", {}, `${explanation} Read more in `, createElement("a", { href }, part), ".");
}

const createParagraph = (text: string) => createElement("p", { textContent: text });
