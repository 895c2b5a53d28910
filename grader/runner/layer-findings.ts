/* What a verdict says about the layers below a part. The terminal, the book and class feedback all use this wording. */
import type { LayerChoice } from "../compiler/add-layers.ts";
import { getLayerName } from "../course/layers.ts";

/** The result of repeating a part's leading test with a layer's substitute. It stops when the substitute fails too. */
export interface LayerSubstitution {
  /** The number of base seeds that were tried, starting with the one that was graded. */
  readonly seeds: number;
  /** The number of them under which the test was seen to fail with the learner's layer. */
  readonly ownFailures: number;
  readonly failsWithSubstitute: boolean;
}

/** One layer of a graded part. The optional fields come from diagnosing a failure, and never affect points. */
export interface LayerFinding extends LayerChoice {
  /** The first of the layer's parts that fails in its own chapter. */
  readonly failedPart?: string;
  readonly substitution?: LayerSubstitution;
  /** A layer is at fault only if it fails its own chapter. A substitute can clear it, but never convict it. */
  readonly isAtFault?: true;
}

interface LayeredPart {
  readonly layers?: readonly LayerFinding[] | undefined;
}

/** Returns whether the evidence points to a layer, so that no line of the part's own chapter may be accused. */
export function isLayerBlamed({ layers = [] }: LayeredPart): boolean {
  return layers.some(({ isAtFault }) => isAtFault);
}

/** Returns the part of an earlier chapter that the learner has to fix or finish before this one, if there is one. */
export function findBlockingPart({ layers = [] }: LayeredPart): string | undefined {
  return (
    layers.find(({ isAtFault }) => isAtFault)?.failedPart ??
    layers.find(({ isSubstitute, unfinishedParts }) => !isSubstitute && unfinishedParts.length > 0)
      ?.unfinishedParts[0]
  );
}

/** Returns a notice for each layer that the learner hasn't finished. They are the same for all parts of a chapter. */
export function formatLayerNotices({ layers = [] }: LayeredPart = {}): string[] {
  return layers.flatMap(({ chapter, isSubstitute, unfinishedParts: [part] }) => {
    if (part === undefined) return [];
    const [number, name] = [chapter.slice(0, 2), getLayerName(chapter)];
    return isSubstitute
      ? `The built-in ${name} stands in for chapter ${number}, because you haven't finished ${part}. That costs no points.`
      : `Finish chapter ${number} first, starting with ${part}. This chapter runs on your ${name}, which has no substitute.`;
  });
}

/** Describes each layer that fails its own chapter. A verdict says this before anything else. */
export function formatLayerFaults({
  layers = [],
}: LayeredPart): { chapter: string; text: string; command: string }[] {
  return layers.flatMap(({ chapter, failedPart, substitution }) => {
    const [number, name] = [chapter.slice(0, 2), getLayerName(chapter)];
    if (failedPart === undefined) return [];
    const evidence = !substitution
      ? "Fix that first, because this failure may be only a consequence."
      : substitution.failsWithSubstitute
        ? "This test also fails with the built-in one, though, so that isn't the only bug."
        : "This test passes with the built-in one, so fix yours first.";
    const text = `Your ${name} from chapter ${number} fails its own tests, in part ${failedPart}. ${evidence}`;
    return { chapter, text, command: `npm run grade ${failedPart}` };
  });
}

/** Returns a paragraph for each layer that passes its own tests, but whose substitute reliably removes the failure. */
export function formatSubstitutions(part: LayeredPart): string[] {
  if (formatLayerFaults(part).length > 0) return [];
  return (part.layers ?? []).flatMap(({ chapter, substitution }) =>
    substitution && !substitution.failsWithSubstitute && substitution.ownFailures === substitution.seeds
      ? `With the built-in ${getLayerName(chapter)}, the test passes under ${substitution.seeds} base seeds, and with yours it fails under all of them. Either this chapter's code mishandles something that only yours does, or yours has a bug that chapter ${chapter.slice(0, 2)} misses.`
      : [],
  );
}

/** Returns the paragraphs of {@link formatLayerFaults}, each followed by its command. */
export function formatLayerAdvice(part: LayeredPart): string[] {
  return formatLayerFaults(part).map(({ text, command }) => `${text}\nRun: ${command}`);
}
