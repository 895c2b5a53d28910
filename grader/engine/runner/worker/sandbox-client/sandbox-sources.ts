import { callStack, type EffectSource } from "#lib/sim";

/** Deeper call stacks are truncated at the handler's end. */
const maxFrames = 100;

/**
 * Replays an effect from a sandbox as if the statement at `source` were running, so that a trace names the same lines as
 * it does without a sandbox. The source is untrusted, and is ignored unless it consists of plain "file:line" frames.
 */
export function withEffectSource(source: unknown, replay: () => void): void {
  const frames = source === undefined ? [] : listFrames(source);
  if (frames.length === 0) return replay();
  for (const [i, frame] of frames.entries()) callStack.frames[i] = frame;
  callStack.depth = frames.length;
  try {
    replay();
  } finally {
    callStack.depth = 0;
  }
}

function listFrames(source: unknown): string[] {
  const callers = (source as EffectSource | null)?.callers;
  if (!Array.isArray(callers)) return [];
  const frames = [source, ...callers.slice(0, maxFrames - 1)].map((frame) =>
    typeof frame?.file === "string" && typeof frame.line === "number" ? `${frame.file}:${frame.line}` : "",
  );
  return frames.every((frame) => /^[\w.-]{1,100}:\d{1,7}$/.test(frame)) ? frames.reverse() : [];
}
