/*
 * Under `npm start`, a figure tries the reader's stubs and then runs our solution, where the static book only reads a
 * recording. Runs are deterministic, so the browser keeps their results for the next visit.
 */
import type { FigureReply, FigureResult } from "./worker-protocol.ts";

const maxResults = 200;

/** Returns the result that is saved for `inputs`, or else computes it. Results of the reader's own code aren't saved. */
export async function reuseResult(
  inputs: unknown,
  compute: () => Promise<FigureReply>,
): Promise<FigureReply> {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(JSON.stringify(inputs)));
  const key = `/${new Uint32Array(digest).join("-")}`;
  // Storage may be blocked, full or damaged, and the figure must run anyway.
  const cache = await globalThis.caches?.open("workbook-figures").catch(() => undefined);
  const saved = await cache
    ?.match(key)
    .then((response) => response?.json())
    .catch(() => undefined);
  if (saved) return { result: saved };
  const reply = await compute();
  if (cache && reply.result?.source === "solution") save(cache, key, reply.result).catch(() => {});
  return reply;
}

async function save(cache: Cache, key: string, result: FigureResult): Promise<void> {
  const json = JSON.stringify(result, (_, value) => {
    if (typeof value === "number" && !Number.isFinite(value))
      throw new Error("JSON would turn this into null.");
    return value;
  });
  await cache.put(key, new Response(json));
  for (const oldest of (await cache.keys()).slice(0, -maxResults)) await cache.delete(oldest);
}
