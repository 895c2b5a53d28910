import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { formatMessage, listRecordedLines } from "#lib/trace";
import { splitQuestionText } from "./question-recording.ts";
import { openQuestionSource } from "./question-source.ts";

/** Loads the first question of each of a chapter's templates, and keeps those that show a trace. */
async function loadTracedQuestions(slug: string) {
  const { all, load } = openQuestionSource(projectRoot, slug);
  const ids = new Map(all.map(({ id }) => [id.split(":")[0], id]));
  const questions = await Promise.all([...ids.values()].map(load));
  return questions.flatMap((question) => (question?.runRecording ? [question] : []));
}

const questions = [
  ...(await loadTracedQuestions("01-first-node")),
  ...(await loadTracedQuestions("10-two-phase-commit")),
];

test("a question's recordings have the events that its text numbers", () => {
  expect(questions.filter(({ nextRecording }) => nextRecording).length).toBeGreaterThan(3);
  for (const { run, runRecording, next, nextRecording } of questions)
    for (const [text, recording] of [
      [run, runRecording],
      [next, nextRecording],
    ] as const) {
      const recorded = recording ? listRecordedLines(recording) : [];
      for (const { number, ms, who } of splitQuestionText(text).lines.filter((line) => line !== undefined))
        expect(recorded).toContainEqual(expect.objectContaining({ number, ms, who }));
    }
});

test("before the answer, a recording has nothing that the text doesn't print", () => {
  for (const { run, runRecording } of questions) {
    const { lines } = splitQuestionText(run);
    for (const { kind, number, payload, memory, disk } of runRecording?.events ?? []) {
      expect([memory, disk, kind === "write"]).toEqual([undefined, undefined, false]);
      const printed = lines.find((line) => line?.number === number)?.what ?? "";
      for (const word of payload === undefined ? [] : formatMessage(payload).split(/[ ,]+/))
        expect(printed).toContain(word);
    }
  }
  expect(questions.some(({ nextRecording }) => nextRecording?.events.some(({ memory }) => memory))).toBe(
    true,
  );
});
