import type { QuizQuestion } from "../../course/question.ts";
import {
  chooseQuestions,
  countAnswers,
  formatDay,
  nextReview,
  type ReviewState,
} from "../../practice/quiz/spaced-repetition.ts";
import { renderTraceTable } from "../pages/trace-table.ts";
import { isLocalServer } from "./local-api.ts";
import { hasFullMarks } from "./progress.ts";
import { readStoredJson, writeStored } from "./storage.ts";
import { addTracePlayers } from "./trace-player.ts";

type Reviews = { [id: string]: ReviewState };

/** Loads quiz progress. The local server shares it with `npm run quiz`; otherwise it is kept in localStorage. */
async function loadReviews(): Promise<Reviews> {
  if (isLocalServer) return await (await fetch("./quiz-progress.json")).json();
  return readStoredJson("quiz-progress") ?? {};
}

async function recordAnswer(reviews: Reviews, id: string, isRight: boolean): Promise<void> {
  reviews[id] = nextReview(reviews[id], isRight, formatDay(new Date()));
  if (isLocalServer)
    await fetch("./quiz-progress.json", { method: "POST", body: JSON.stringify({ id, isRight }) });
  else writeStored("quiz-progress", reviews);
}

/** Shows each chapter's quiz score in the table of contents. */
export async function showQuizProgress(): Promise<void> {
  const elements = document.querySelectorAll<HTMLElement>(".quiz-score[data-chapter]");
  if (elements.length === 0) return;
  const reviews = await loadReviews();
  for (const element of elements) {
    const { answered: asked, correct: foreseen } = countAnswers(
      reviews,
      (element.dataset.chapter ?? "").slice(0, 2),
    );
    element.textContent = asked === 0 ? "" : `${foreseen} of ${asked} correct`;
  }
}

/** Runs a chapter's quiz inside the element, one question at a time. */
export async function startQuiz(element: HTMLElement): Promise<void> {
  const chapter = element.dataset.chapter ?? "";
  const [questions, reviews] = await Promise.all([
    fetch(`./questions/${chapter}.json`).then((response) => response.json() as Promise<QuizQuestion[]>),
    loadReviews(),
  ]);
  const box = element.appendChild(document.createElement("div"));
  box.tabIndex = -1;
  const next = async () => {
    const [question] = chooseQuestions(questions, reviews, formatDay(new Date()), 1);
    if (!question)
      return box.replaceChildren(
        createParagraph("No more questions are due today. Come back in a few days to review them."),
      );
    let own: QuizQuestion | null = null;
    if (isLocalServer && hasFullMarks(chapter, question.part)) {
      const waiting = createParagraph("Running your code…");
      waiting.className = "running";
      box.replaceChildren(waiting);
      own = await fetchOwnQuestion(chapter, question);
    }
    showQuestion(box, own ?? question, async (isRight) => recordAnswer(reviews, question.id, isRight), next);
    if (own)
      box.prepend(
        createParagraph(`Your ${own.part} has full marks, so this question is about your own code.`),
      );
  };
  await next();
}

const ownQuestionTimeoutMs = 5_000;

/**
 * Asks the server to regenerate the question from a run of the reader's code. Returns null if that code no longer
 * works, or if the server is slow or unreachable.
 */
async function fetchOwnQuestion(chapter: string, question: QuizQuestion): Promise<QuizQuestion | null> {
  try {
    const response = await fetch(`./own-question/${chapter}.json`, {
      method: "POST",
      body: JSON.stringify(question),
      signal: AbortSignal.timeout(ownQuestionTimeoutMs),
    });
    return response.ok ? await response.json() : null;
  } catch {
    return null;
  }
}

/** Shows a question. Once the reader picks a choice, reveals the rest of the run and the explanation. */
function showQuestion(
  box: HTMLElement,
  question: QuizQuestion,
  onAnswer: (isRight: boolean) => Promise<void>,
  next: () => void,
): void {
  const choices = document.createElement("ol");
  const feedback = document.createElement("div");
  feedback.role = "status";
  const buttons = question.choices.map((choice, i) => {
    const button = createButton(choice, () => {
      const isRight = i === question.answer;
      for (const [j, other] of buttons.entries()) {
        other.disabled = true;
        if (j === question.answer) other.dataset.state = "right";
        else if (j === i) other.dataset.state = "wrong";
      }
      const verdict = createParagraph(
        isRight ? "✓ That's right." : `✗ The answer is: ${question.choices[question.answer]}`,
      );
      const nextButton = createButton("Next question", () => {
        next();
        box.focus();
      });
      nextButton.className = "button";
      feedback.append(
        verdict,
        ...renderLines(question.next, "asked-next"),
        renderExplanation(question),
        nextButton,
      );
      // The focused button was just disabled, so move the focus.
      nextButton.focus({ preventScroll: true });
      onAnswer(isRight);
    });
    const item = document.createElement("li");
    item.append(button);
    choices.append(item);
    return button;
  });
  const prompt = createParagraph(question.question);
  prompt.className = "prompt";
  box.replaceChildren(
    createParagraph(question.setting),
    ...renderLines(question.run, "asked"),
    prompt,
    choices,
    feedback,
  );
}

/** Renders the explanation of the answer, with a link to the relevant section of the chapter. */
function renderExplanation({ explanation, part }: QuizQuestion): HTMLElement {
  const link = document.createElement("a");
  link.href = `#${document.querySelector(`h2[id^="${part.replace(".", "")}-"]`)?.id ?? ""}`;
  link.textContent = part;
  const element = createParagraph(`${explanation} Read more in `);
  element.append(link, ".");
  return element;
}

/** Renders a trace as a diagram, a single sentence as a paragraph, and anything else as preformatted text. */
function renderLines(lines: readonly string[], id: string): HTMLElement[] {
  if (lines.length === 0) return [];
  const text = lines.join("\n");
  if (lines.length === 1 && text.endsWith(".")) return [createParagraph(text)];
  const isTrace = /^ *\d+ +\d+ ms {2}/.test(text);
  const element = document.createElement("div");
  // innerHTML is safe here because renderTraceTable escapes its input.
  if (isTrace) element.innerHTML = renderTraceTable(text, new Map([["id", id]]));
  else {
    const plain = element.appendChild(document.createElement("pre"));
    plain.className = "plain";
    plain.tabIndex = 0;
    plain.textContent = text;
  }
  addTracePlayers(element);
  return [element];
}

function createParagraph(text: string): HTMLElement {
  const element = document.createElement("p");
  element.textContent = text;
  return element;
}

function createButton(text: string, onClick: () => void): HTMLButtonElement {
  const element = document.createElement("button");
  element.type = "button";
  element.textContent = text;
  element.addEventListener("click", onClick);
  return element;
}
