import type { QuizQuestion } from "../../course/question.ts";
import {
  chooseQuestions,
  countAnswers,
  formatDay,
  nextReview,
  type ReviewState,
} from "../../practice/quiz/spaced-repetition.ts";
import { runTable } from "../pages/trace-table.ts";
import { isLocalServer } from "./local-api.ts";
import { hasFullMarks } from "./progress.ts";
import { playRuns } from "./trace-player.ts";

type Memory = { [id: string]: ReviewState };

/** What was foreseen. At home it is the memory of `npm run quiz`, and elsewhere the browser's own. */
async function readMemory(): Promise<Memory> {
  if (isLocalServer) return await (await fetch("./quiz-progress.json")).json();
  return JSON.parse(localStorage.getItem("foreseen") ?? "{}");
}

async function keep(memory: Memory, id: string, isRight: boolean): Promise<void> {
  memory[id] = nextReview(memory[id], isRight, formatDay(new Date()));
  if (isLocalServer)
    await fetch("./quiz-progress.json", { method: "POST", body: JSON.stringify({ id, isRight }) });
  else localStorage.setItem("foreseen", JSON.stringify(memory));
}

/** Writes into the list of chapters how much of what was asked the reader has foreseen. */
export async function showForeseen(): Promise<void> {
  const places = document.querySelectorAll<HTMLElement>(".foreseen[data-chapter]");
  if (places.length === 0) return;
  const memory = await readMemory();
  for (const place of places) {
    const { asked, foreseen } = countAnswers(memory, (place.dataset.chapter ?? "").slice(0, 2));
    place.textContent = asked === 0 ? "" : `${foreseen} of ${asked} foreseen`;
  }
}

/** Asks questions about a chapter at its end, one after another. */
export async function askIn(place: HTMLElement): Promise<void> {
  const chapter = place.dataset.chapter ?? "";
  const [questions, memory] = await Promise.all([
    fetch(`./questions/${chapter}.json`).then((it) => it.json() as Promise<QuizQuestion[]>),
    readMemory(),
  ]);
  const box = place.appendChild(document.createElement("div"));
  box.tabIndex = -1;
  const next = async () => {
    const [question] = chooseQuestions(questions, memory, formatDay(new Date()), 1);
    if (!question)
      return box.replaceChildren(
        paragraph("You have answered all of them today. They come back in some days."),
      );
    let own: QuizQuestion | null = null;
    if (isLocalServer && hasFullMarks(chapter, question.part)) {
      const waiting = paragraph("Your code is running …");
      waiting.className = "running";
      box.replaceChildren(waiting);
      own = await ownQuestion(chapter, question);
    }
    show(box, own ?? question, async (isRight) => keep(memory, question.id, isRight), next);
    if (own)
      box.prepend(paragraph(`Your ${own.part} has full marks, so this question is about your own code.`));
  };
  await next();
}

const patienceMs = 5_000;

/** The same question about a run of the reader's code. It's null if this code is broken by now, or if the server is slow or gone. */
async function ownQuestion(chapter: string, question: QuizQuestion): Promise<QuizQuestion | null> {
  try {
    const response = await fetch(`./own-question/${chapter}.json`, {
      method: "POST",
      body: JSON.stringify(question),
      signal: AbortSignal.timeout(patienceMs),
    });
    return response.ok ? await response.json() : null;
  } catch {
    return null;
  }
}

/** Shows one question, and when a choice is made, how the run went on. */
function show(
  box: HTMLElement,
  question: QuizQuestion,
  answered: (isRight: boolean) => Promise<void>,
  next: () => void,
): void {
  const choices = document.createElement("ol");
  const end = document.createElement("div");
  end.role = "status";
  const buttons = question.choices.map((choice, i) => {
    const button = buttonFor(choice, () => {
      const isRight = i === question.answer;
      for (const [j, other] of buttons.entries()) {
        other.disabled = true;
        if (j === question.answer) other.dataset.state = "right";
        else if (j === i) other.dataset.state = "wrong";
      }
      const verdict = paragraph(
        isRight ? "✓ That's right." : `✗ The answer is: ${question.choices[question.answer]}`,
      );
      const more = buttonFor("Next question", () => {
        next();
        box.focus();
      });
      more.className = "button";
      end.append(verdict, ...drawn(question.next, "asked-next"), reason(question), more);
      // The button that had the focus is disabled now.
      more.focus({ preventScroll: true });
      answered(isRight);
    });
    const item = document.createElement("li");
    item.append(button);
    choices.append(item);
    return button;
  });
  const asks = paragraph(question.question);
  asks.className = "asks";
  box.replaceChildren(paragraph(question.setting), ...drawn(question.run, "asked"), asks, choices, end);
}

/** Why the answer is right, with a link to the section that explains it: "05.2 Ring" has the id 052-ring. */
function reason({ explanation: because, part }: QuizQuestion): HTMLElement {
  const link = document.createElement("a");
  link.href = `#${document.querySelector(`h2[id^="${part.replace(".", "")}-"]`)?.id ?? ""}`;
  link.textContent = part;
  const made = paragraph(`${because} Read more in `);
  made.append(link, ".");
  return made;
}

/** A run as a drawing, a sentence as a paragraph, and any other lines as they are. */
function drawn(lines: readonly string[], id: string): HTMLElement[] {
  if (lines.length === 0) return [];
  const text = lines.join("\n");
  if (lines.length === 1 && text.endsWith(".")) return [paragraph(text)];
  const isRun = /^ *\d+ +\d+ ms {2}/.test(text);
  const place = document.createElement("div");
  // `runTable` escapes all that it is given.
  if (isRun) place.innerHTML = runTable(text, new Map([["id", id]]));
  else {
    const plain = place.appendChild(document.createElement("pre"));
    plain.className = "plain";
    plain.tabIndex = 0;
    plain.textContent = text;
  }
  playRuns(place);
  return [place];
}

function paragraph(text: string): HTMLElement {
  const made = document.createElement("p");
  made.textContent = text;
  return made;
}

function buttonFor(text: string, onClick: () => void): HTMLButtonElement {
  const made = document.createElement("button");
  made.type = "button";
  made.textContent = text;
  made.addEventListener("click", onClick);
  return made;
}
