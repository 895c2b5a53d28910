/**
 * Whether `npm start` is serving this page, in which case the reader's files live in exercises/ and the API in
 * server/local-api.ts is available. False on a static web server, and in Node when figures are precomputed.
 */
export const isLocalServer =
  typeof document === "object" && document.documentElement.dataset.local !== undefined;

/** Whether that server is in a full clone, which unlike a handout has the solutions and the variants. */
export const isFullClone = isLocalServer && document.documentElement.dataset.clone !== undefined;

/** Whether hints, puzzles and the SQL console can load our code: in a full clone, or after `class book -- --with-solution`. */
export const hasOurCode =
  isFullClone || (typeof document === "object" && document.documentElement.dataset.solution !== undefined);

/**
 * Calls the listener with the path of each saved file, relative to the project. Returns a function that unsubscribes.
 */
export function onFileSaved(listener: (file: string) => void): () => void {
  const handleEvent = (event: Event) => listener((event as CustomEvent<{ file: string }>).detail.file);
  addEventListener("workbook:saved", handleEvent);
  return () => removeEventListener("workbook:saved", handleEvent);
}
