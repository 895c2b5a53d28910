/* Reads a chapter's `steps/plans.ts`, which says in which step a learner writes each piece of the solution. */
import { existsSync } from "node:fs";
import { displayPath } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { type AstNode, getLineNumber, type OptionalNode, tryParse } from "../compiler/ast.ts";
import { listDeclarations } from "../compiler/restore-part.ts";
import { suitePath } from "../course/paths.ts";
import { createAuthoringError } from "./authoring-error.ts";

/**
 * Selects code. A string is the name of a declaration or a method, and "*" stands for every function that nothing
 * else selects. A regular expression selects the statements whose text it matches from the start.
 */
export type CodeSelector = string | RegExp;

/** Says which code of one solution file is written in which step. Helpers, fields, types and imports come with their first use. */
export interface StepPlan {
  readonly [step: number]: readonly CodeSelector[];
}

/** A chapter's plans, by part and then by file. */
export type StepPlans = { readonly [part: string]: { readonly [file: string]: StepPlan } };

/** The file in a chapter's folder of `grader/suites` that exports its plans as `stepPlans`. */
export const stepPlansFile = "steps/plans.ts";

/**
 * Returns a chapter's plans, if it has any. The file is parsed instead of imported, since bundled commands can't load TypeScript.
 *
 * @throws AuthoringError unless the plans are made of literals.
 */
export function readStepPlans(root: string, slug: string): StepPlans {
  const path = suitePath(root, slug, stepPlansFile);
  if (!existsSync(path)) return {};
  const text = readTextFile(path);
  const evaluate = (node: OptionalNode): unknown => {
    if (node?.type === "Literal") return node.value;
    if (node?.type === "ArrayExpression") return node.elements.filter((item) => item !== null).map(evaluate);
    if (node?.type === "ObjectExpression") return Object.fromEntries(node.properties.map(toEntry));
    throw createAuthoringError(
      `${displayPath(path)}:${getLineNumber(text, node?.start ?? 0)}`,
      'Expected literals, with only step numbers under each file, as in: stepPlans = { "20.1": { "a.ts": { 1: ["*"], 2: [/sync/] } } };',
    );
  };
  const toEntry = (property: AstNode) =>
    (property.type === "Property" ? [property.key, property.value] : [property]).map(evaluate);
  const program = tryParse(text);
  const statement = program && listDeclarations(program).get("stepPlans");
  const [declarator] = statement?.type === "VariableDeclaration" ? statement.declarations : [];
  return evaluate(declarator?.init) as StepPlans;
}
