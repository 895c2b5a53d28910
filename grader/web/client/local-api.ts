/**
 * Whether `npm start` serves this page. Then the reader's files are those in exercises/, and other programs may write them too. Any other
 * web server has only the book. The server's side is grader/web/server/local-api.ts. (When Node records the figures, there is no page.)
 */
export const isLocalServer =
  typeof document === "object" && document.documentElement.dataset.home !== undefined;

/** Calls back with the path of each file that was saved, such as "exercises/05-partitioning/hash.ts". */
export function onSaved(heard: (file: string) => void): () => void {
  const hear = (event: Event) => heard((event as CustomEvent<{ file: string }>).detail.file);
  addEventListener("workbook:work", hear);
  return () => removeEventListener("workbook:work", hear);
}

/** Calls back when `npm run grade` has written a new report. */
export function onReport(heard: () => void): void {
  addEventListener("workbook:report", heard);
}
