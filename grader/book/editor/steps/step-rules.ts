/* Reads the rules that a stub's comments label with a step, and finds them in the reader's code. */
import { listPartFiles, type PartRubric } from "#engine/course/rubric.ts";

/** A passage of a comment that starts with a label such as "Step 2:", "Steps 1 to 3." or "10.4, step 2:". */
export interface StepRule {
  readonly file: string;
  readonly part: string;
  /** The function or class that its comment is on, if any. */
  readonly owner: string | undefined;
  /** In ascending order. */
  readonly steps: readonly number[];
  /** Its lines, without the comment's margin. */
  readonly lines: readonly string[];
}

const partPattern = /^(\d\d\.\d+) [A-Z]/;
const ownerPattern = /^\n *(?:export )?(?:(?:function|class) )?(#?\w+)(?:[(<]| implements | \{)/;
const labelPattern = /^(?:- |\d\. )?(?:(\d\d\.\d+),? s|S)teps? (\d+)(?: (and|to) (\d+))?(?=[:.,]| \(| for )/;

/**
 * Lists the rules in a stub's doc comments.
 *
 * @param filePart The first part that has work in the file. A label is about it, unless it, its comment or its
 * function's `todo` names another.
 */
export function listStepRules(file: string, stub: string, filePart: string): StepRule[] {
  const rules: StepRule[] = [];
  for (const { 0: whole, 1: comment = "", index } of stub.matchAll(/\/\*\*?(.*?)\*\//gs)) {
    const lines = comment.split("\n").map((line) => line.replace(/^\s*(\* ?)?/, "").trimEnd());
    let part = /todo\("([\d.]+)"/.exec(stub.slice(index + 1).split("/**")[0] ?? "")?.[1] ?? filePart;
    const owner = ownerPattern.exec(stub.slice(index + whole.length))?.[1];
    let open: string[] | undefined;
    for (const [i, line] of lines.entries()) {
      const previous = lines[i - 1] ?? "";
      part = partPattern.exec(line)?.[1] ?? part;
      const [label, named, first, joiner, last = first] =
        (/(^|[.:)])$/.test(previous) && labelPattern.exec(line)) || [];
      // After a blank line, a rule goes on only with a list, an example or its safety requirement.
      const isNewTopic = previous === "" && !/^($|- |\d\. | |Safety)/.test(line);
      const isNextItem = /^(- |\d\. )/.test(line) && /^(- |\d\. )/.test(open?.[0] ?? "");
      if (label || isNewTopic || isNextItem) open = label ? [] : undefined;
      open?.push(line);
      if (!label || !open) continue;
      const range = Array.from({ length: Number(last) - Number(first) + 1 }, (_, n) => Number(first) + n);
      const steps = joiner === "and" ? [Number(first), Number(last)] : range;
      rules.push({ file, part: named ?? part, owner, steps, lines: open });
    }
  }
  return rules;
}

/** Lists the rules in a chapter's stubs, given by name. */
export function listChapterRules(
  parts: readonly PartRubric[],
  stubs: { readonly [file: string]: string },
): StepRule[] {
  return Object.entries(stubs).flatMap(([file, stub]) => {
    const owner = parts.find(
      (part) => listPartFiles(part).includes(file) || stub.includes(`todo("${part.part}")`),
    );
    return owner ? listStepRules(file, stub, owner.part) : [];
  });
}

/** Finds a rule in a text, however it is wrapped or indented there. One that the reader has reworded is no longer ours to hide. */
export function locateRule({ lines }: StepRule, text: string): { from: number; to: number }[] {
  const words = lines.join(" ").trim().split(/\s+/);
  const pattern = words.map((word) => word.replace(/[^\w]/g, "\\$&")).join("\\s[\\s*]*");
  return [...text.matchAll(new RegExp(pattern, "g"))].map(({ index, 0: found }) => ({
    from: index,
    to: index + found.length,
  }));
}
