/* Tells whether a failing run opens on the code that a wrong answer changed. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { diffIndices } from "node-diff3";
import { type AstNode, getLineNumber, isFunction, parse, walk } from "#engine/compiler/ast.ts";
import { findFile, listOverlayFiles, type Overlay } from "#engine/compiler/overlay.ts";
import { chooseOpeningEvent, type RunViewerData } from "#engine/replay/viewer-data.ts";
import type { SourceLine } from "#lib/sim";
import { findHandler, getNodeHistory, type RecordedEvent } from "#lib/trace";

/** How far the run's opening is from a handler that ran the changed code. "field" means that it changed one of the node's fields. */
export type OpeningDistance = "opens" | "field" | "elsewhere";

/**
 * Lists the lines that a recording has among those that ran if, and only if, a wrong answer's changed code did. They are the
 * first lines of the changed statements or, where code was only removed, the start of the function that it was removed from.
 */
export function listChangedLines([patched = "", ...base]: Overlay): SourceLine[] {
  return listOverlayFiles([patched]).flatMap((file) => {
    const text = readFileSync(join(patched, file), "utf8");
    const original = findFile(base, file);
    const split = (code: string) => code.split("\n").map((line) => line.trim());
    const lines = split(text);
    const nodes = listRunnableNodes(text);
    const findInnermost = (line: number, isFunctionOnly: boolean) =>
      nodes.findLast(
        ({ first, last, isFunction }) => first <= line && line <= last && (isFunction || !isFunctionOnly),
      );
    return diffIndices(original ? split(readFileSync(original, "utf8")) : [], lines).flatMap(
      ({ buffer2: [start, count] }) => {
        const added = Array.from({ length: count }, (_, i) => start + i + 1).filter((line) =>
          /^[^/*]*\w/.test(lines[line - 1] ?? ""),
        );
        const found =
          added.length > 0
            ? added.map((line) => findInnermost(line, false))
            : [findInnermost(start + 0.5, true)];
        return found.flatMap((node) => (node ? { file, line: node.recordedLine } : []));
      },
    );
  });
}

/** Lists a module's functions and the statements in them, each before those inside it. */
function listRunnableNodes(text: string) {
  const nodes: { first: number; last: number; recordedLine: number; isFunction: boolean }[] = [];
  const inFunction = new Set<AstNode | undefined>();
  walk(parse(text), (node, parent) => {
    const body = isFunction(node) ? node.body : undefined;
    if (!body && !inFunction.has(parent)) return;
    inFunction.add(node);
    if (!body && !/(?<!Block)Statement$|^VariableDeclaration$/.test(node.type)) return;
    const [first = 0, recordedLine = 0, last = 0] = [node.start, (body ?? node).start, node.end].map((at) =>
      getLineNumber(text, at),
    );
    nodes.push({ first, last, recordedLine, isFunction: body !== undefined });
  });
  return nodes;
}

/** Measures the distance from the event on which a run opens to a handler that ran any of these lines. */
export function measureOpening(run: RunViewerData, changed: readonly SourceLine[]): OpeningDistance {
  const { recording } = run;
  const number = chooseOpeningEvent(run);
  const index = findHandler(
    recording,
    recording.events.findLastIndex((event) => event.number === number),
  );
  const event = recording.events[index ?? -1];
  if (!event || index === undefined) return "elsewhere";
  const history = getNodeHistory(recording, event.actor);
  const hasRunChange = (handler: RecordedEvent | undefined) =>
    changed.some(({ file, line }) => handler?.executed?.lines[file]?.includes(line));
  // A crash is shown on the code of the handler that it interrupted.
  if (hasRunChange(event.interrupted ? history.findTransition(index - 1)?.event : event)) return "opens";
  const transition = history.findTransition(index);
  const fields = transition ? history.listFields(transition).filter(({ isSetting }) => !isSetting) : [];
  const linked = fields
    .flatMap((field) => history.listChanges(field))
    .map(({ transition }) => transition.event);
  return linked.some((other) => other.number !== undefined && hasRunChange(other)) ? "field" : "elsewhere";
}
