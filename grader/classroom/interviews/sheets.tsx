import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { VNode } from "preact";
import { projectRoot } from "#engine/course/paths.ts";
import { formatRule } from "#lib/trace";
import { renderPage } from "../reports/page.tsx";
import type { Student } from "../settings/roster.ts";
import { hashJson } from "../store/hash.ts";
import type { InterviewPlan, InterviewQuestion } from "./build-interview.ts";
import type { ProposedChange } from "./list-changes.ts";

/** The interview of one student. */
export interface StudentInterview extends InterviewPlan {
  readonly student: Student;
}

/** Renders a page for each student: either the sheet that they see, or the key for whoever asks. */
export function renderInterviews(
  kind: "sheets" | "keys",
  { site, chapter }: { readonly site: string; readonly chapter: string },
  interviews: readonly StudentInterview[],
): string {
  const style = readFileSync(join(projectRoot, "grader/classroom/interviews/sheets.css"), "utf8");
  const Body = kind === "sheets" ? Sheet : Key;
  return renderPage(
    { title: `Interview ${kind}: ${chapter}`, site, base: "../" },
    <>
      <style dangerouslySetInnerHTML={{ __html: style }} />
      {interviews.map((interview) => (
        <article>
          <h2>
            {interview.student.name} <b>{kind === "sheets" ? "Interview" : "Key"}</b>
          </h2>
          <p class="byline">
            {interview.student.login} · {chapter} · Code{" "}
            {hashJson(interview.questions).slice(0, 6).toUpperCase()}
          </p>
          <Body {...interview} />
        </article>
      ))}
    </>,
  );
}

function Sheet({ questions, shortfall }: InterviewPlan): VNode {
  return (
    <>
      {questions.length > 0 && (
        <p>
          This is your code without its comments. In each question, we remove the lines marked − and add those
          marked +. Take one change at a time, think aloud, and draw if it helps.
        </p>
      )}
      {questions.map(({ change }, i) => (
        <section class="question">
          <h3>
            {i + 1}. <Location change={change} />
          </h3>
          <Diff lines={change.diff} />
          <p>
            <b>What breaks, and in which run?</b> Name the guarantee, and the events that violate it.
          </p>
        </section>
      ))}
      <Shortfall count={questions.length} reason={shortfall} />
    </>
  );
}

function Key({ questions, shortfall }: InterviewPlan): VNode {
  return (
    <>
      <p>
        This page is a prompt for your judgment. It isn't a mark, and says nothing about who wrote the code.
        {questions.length > 0 &&
          " A change may break other runs and rules too, so accept any that the student can justify. If they are stuck, " +
            "ask what the line is for, and then read them the start of the run."}
      </p>
      {questions.map((question, i) => (
        <Answer question={question} number={i + 1} />
      ))}
      <Shortfall count={questions.length} reason={shortfall} />
    </>
  );
}

function Answer({ question, number }: { question: InterviewQuestion; number: number }): VNode {
  const { change, anomaly, message, trace, hasNodes, part, test, replayCommand } = question;
  // A run often stops at the mistake, before the invariant that the rule protects has been violated.
  const { invariant, ...broken } = anomaly.rule;
  const rule = formatRule(broken);
  return (
    <section>
      <h3>
        {number}. <Location change={change} />
      </h3>
      <Diff lines={change.diff.filter(({ mark }) => mark !== " ")} />
      <p>
        <b>What breaks.</b> {truncate(message, 600)}
      </p>
      {rule && (
        <p>
          <b>Guarantee.</b> {rule}
          {invariant &&
            ` It belongs to invariant ${invariant.number} (${invariant.name}), so accept that too.`}
        </p>
      )}
      {trace.length > 0 && (
        <pre class="run">
          {trace.map((line) => (
            <span>{truncate(line, 200)}</span>
          ))}
        </pre>
      )}
      {!hasNodes && (
        <p>This run only calls functions, so also ask what the wrong result would do to a cluster.</p>
      )}
      <p class="byline">
        The unchanged code passes this test of {part}: “{test}”. The student can make the change and run{" "}
        <code>{replayCommand}</code>
      </p>
    </section>
  );
}

function Shortfall({ count, reason }: { count: number; reason: string | undefined }): VNode | null {
  if (reason === undefined) return null;
  return (
    <section>
      <h3>{count === 0 ? "No prepared questions" : "No second question"}</h3>
      <p>{reason}</p>
      <p>
        Instead, take one of the chapter's invariants. Which lines uphold it, or would have to? In which run
        would it be violated without them?
      </p>
    </section>
  );
}

function Location({ change }: { change: ProposedChange }): VNode {
  return (
    <>
      <code>{truncate(change.function, 60)}</code> in <code>{truncate(change.file, 60)}</code>
    </>
  );
}

function Diff({ lines }: { lines: ProposedChange["diff"] }): VNode {
  const indent = Math.min(...lines.map(({ text }) => text.search(/\S/)));
  return (
    <div class="diff">
      {lines.map(({ mark, number, text }) => (
        <div class={mark === " " ? undefined : "changed"}>
          <span>{number}</span>
          <span>{mark}</span>
          <span>{text.slice(indent)}</span>
        </div>
      ))}
    </div>
  );
}

/** A submission decides the length of what a run quotes. The end stays, because that is where a violation is marked. */
function truncate(text: string, maxLength: number): string {
  const tail = Math.floor(maxLength / 5);
  return text.length > maxLength ? `${text.slice(0, maxLength - tail)} … ${text.slice(-tail)}` : text;
}
