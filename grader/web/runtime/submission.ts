/* What `#work/NN-slug` is in a browser: whatever was bound before the suite was loaded. */
type Exports = { readonly [name: string]: unknown };

let bound: Exports | undefined;

export function setWork(work: Exports): void {
  bound = work;
}

export function workOf(): Exports {
  if (!bound) throw new Error("A suite was loaded before the work was bound");
  return bound;
}
