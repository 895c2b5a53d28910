/*
 * A stub's "Safety" label must agree with what the verdict calls a safety violation. These checks compare the labels with the anomalies of
 * the wrong answers, part by part. They can't tell which sentence an anomaly violates, unless that cites its invariant.
 */
import { describe, expect, test } from "vitest";
import { listCoreChapters, loadRubric, readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { listPartFiles } from "#engine/course/rubric.ts";
import { listVariants } from "#engine/variants/variants.ts";

/** Returns the text under each label, which ends with its paragraph or its item in a list. */
function listLabels(stub = ""): string[] {
  return stub
    .replace(/^ *\*(?!\/) */gm, "")
    .split(/\n\n|\n- |\*\//)
    .flatMap((paragraph) => paragraph.replace(/\s+/g, " ").match(/(?:\bSafety\b(?!")|\bsafety:).*/) ?? []);
}

describe.each(await listCoreChapters(projectRoot))("%s", async (slug) => {
  const stubs = readPristineStubs(projectRoot, slug);
  const { parts, rules } = await loadRubric(projectRoot, slug);
  const safetyRules = rules.filter((rule) => rule.class === "safety");
  const unsafeNames = safetyRules.flatMap(({ anomalyNames }) => anomalyNames);
  const unsafeAnswers = listVariants(projectRoot, slug).filter((variant) =>
    unsafeNames.includes(variant.expect?.anomalyName ?? ""),
  );
  const unsafeParts = parts.filter(({ part }) =>
    unsafeAnswers.some((variant) => variant.expect?.part === part),
  );
  const isLabeled = (file: string) => listLabels(stubs[file]).length > 0;

  test("a part in which a wrong answer violates safety has a label in its stubs", () => {
    const unlabeled = unsafeParts.filter((part) => !listPartFiles(part).some(isLabeled));
    expect(unlabeled.map(({ part }) => part)).toEqual([]);
  });

  test("a stub with a label belongs to a part in which a wrong answer violates safety", () => {
    const unsafeFiles = unsafeParts.flatMap(listPartFiles);
    expect(Object.keys(stubs).filter((file) => isLabeled(file) && !unsafeFiles.includes(file))).toEqual([]);
  });

  test("a label cites only safety invariants", () => {
    const numbers = safetyRules.map(({ invariant }) => String(invariant?.number));
    const listCited = (label: string) =>
      (label.match(/invariants? \d+(?:(?:,| and) \d+)*/g) ?? []).flatMap((text) => text.match(/\d+/g) ?? []);
    const labels = Object.values(stubs).flatMap(listLabels);
    expect(labels.filter((label) => listCited(label).some((number) => !numbers.includes(number)))).toEqual(
      [],
    );
  });
});
