/* Finds the place in the reader's code that a step of a lesson is about, from the names that its text mentions. */
import { parser } from "@lezer/javascript";

/** The inline code of a step's text, in order, such as "#commit" or "exercises/05-partitioning/ring.ts". */
export interface StepMentions {
  /** That of the task, which starts with "Your turn." */
  readonly instructions: readonly string[];
  /** That of the whole step. */
  readonly step: readonly string[];
  /** That of the part's earlier steps, which tells apart functions of the same name. */
  readonly earlier: readonly string[];
}

/** A line of one of the reader's files. */
export interface StepPlace {
  readonly file: string;
  /** It is absent if only the file is known. */
  readonly line?: number;
  /** Whether the line holds nothing but a call of `todo`, which typing should replace. */
  readonly selects?: boolean;
}

/** A file, or a class or a function in one. */
interface CodeRegion {
  readonly kind: "file" | "class" | "function";
  readonly name: string;
  readonly file: string;
  readonly className?: string | undefined;
  readonly from: number;
  readonly to: number;
}

type SyntaxNode = ReturnType<typeof parser.parse>["topNode"];

/** Unlike the compiler's parser, this one copes with code that is half written. */
const typeScriptParser = parser.configure({ dialect: "ts" });

/**
 * Returns the first function or file that exists among those that the instructions name, or else that the step names,
 * or else the part's next `todo`. Within a function or a file, that is the line of its `todo`, if it has one. In a function that
 * is too long for the screen, it is the first line with other code that the instructions name, unless that is near the top.
 *
 * @param texts The reader's files, starting with those of the part.
 * @param order The part's functions in the order in which they are taught, as in "Participant.#commit".
 */
export function findStepPlace(
  part: string,
  { instructions, step, earlier }: StepMentions,
  texts: ReadonlyMap<string, string>,
  order: readonly string[],
): StepPlace | undefined {
  const regions = [...texts].flatMap(([file, text]) => listRegions(file, text));
  const call = `todo("${part}")`;
  const findTodo = ({ file, from, to }: CodeRegion) => texts.get(file)?.slice(from, to).indexOf(call) ?? -1;
  const hasTodo = (region: CodeRegion) => findTodo(region) >= 0;
  const context = [...instructions, ...step, ...earlier.toReversed()].map(toName);
  const getDistance = ({ file, className }: CodeRegion) =>
    [...context, file].findIndex((name) => name === file || name === className);
  const resolve = (mention: string) =>
    regions
      .filter((region) => [region.name, `${region.className}.${region.name}`].includes(toName(mention)))
      .sort((a, b) => getDistance(a) - getDistance(b) || Number(hasTodo(b)) - Number(hasTodo(a)));
  const findFirst = (mentions: readonly string[]) => {
    const first = mentions.flatMap(resolve)[0];
    // "In `ring.ts`, write `lookup`" means the function.
    return first && (mentions.flatMap(resolve).find((region) => isFunctionIn(region, first)) ?? first);
  };
  const named = findFirst(instructions) ?? findFirst(step);
  const unwritten = [...order.flatMap(resolve), ...regions].filter(hasTodo);
  const region = named ? (unwritten.find((each) => isFunctionIn(each, named)) ?? named) : unwritten[0];
  if (!region) return undefined;
  if (region.kind === "file" && !hasTodo(region)) return { file: region.file };
  const text = texts.get(region.file) ?? "";
  const start = text.slice(0, region.from + Math.max(0, findTodo(region))).split("\n").length;
  const body = text.slice(region.from, region.to).split("\n");
  const line =
    start + (region.kind === "function" && !hasTodo(region) ? findLandmark(body, instructions) : 0);
  return {
    file: region.file,
    line,
    selects:
      text
        .split("\n")
        [line - 1]?.trim()
        .replace(/^return /, "") === `${call};`,
  };
}

/** The number of lines that the editor is sure to show on a laptop, below a quoted rule and above a result. */
export const linesInSight = 16;

/** Returns the index of the line at which to open a function that is written. */
function findLandmark(lines: readonly string[], mentions: readonly string[]): number {
  const indexes = mentions.map((name) =>
    lines.findIndex((line) => line.match(/#?\w+/g)?.includes(toName(name))),
  );
  const first = indexes.find((index) => index > 0) ?? 0;
  return lines.length > linesInSight && first >= linesInSight / 2 ? first : 0;
}

/** Reduces "exercises/05-partitioning/ring.ts" to "ring.ts", and "this.#check(ctx)" to "#check". */
function toName(mention: string): string {
  return mention.replace(/\(.*/s, "").replace(/^.*\/|^this\./, "");
}

function isFunctionIn({ kind, file, from, to }: CodeRegion, outer: CodeRegion): boolean {
  return kind === "function" && file === outer.file && from >= outer.from && to <= outer.to;
}

function listRegions(file: string, text: string): CodeRegion[] {
  const regions: CodeRegion[] = [{ kind: "file", name: file, file, from: 0, to: text.length }];
  const readName = (node: SyntaxNode | null | undefined) => {
    const name = ["VariableDefinition", "PropertyDefinition", "PrivatePropertyDefinition"].flatMap(
      (type) => node?.getChild(type) ?? [],
    )[0];
    return name && text.slice(name.from, name.to);
  };
  typeScriptParser.parse(text).iterate({
    enter({ node, from, to }) {
      const isClass = node.name === "ClassDeclaration";
      const isFunction =
        /^(Function|Method)Declaration$/.test(node.name) ||
        (/^(Variable|Property)Declaration$/.test(node.name) && node.getChild("ArrowFunction") !== null);
      const name = (isClass || isFunction) && readName(node);
      const className = node.parent?.name === "ClassBody" ? readName(node.parent.parent) : undefined;
      if (name) regions.push({ kind: isClass ? "class" : "function", name, file, className, from, to });
      // A closure's name may well be an ordinary word of the text.
      return !isFunction;
    },
  });
  return regions;
}
