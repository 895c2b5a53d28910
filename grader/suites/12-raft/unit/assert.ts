import { assertEqual as equal } from "../../../testkit/index.ts";

/** Like the suite's `same`, but an empty text is called "nothing". */
export function same(found: unknown, wanted: unknown, sentence: string): void {
  equal(orNothing(found), orNothing(wanted), sentence);
}

function orNothing(value: unknown): unknown {
  return value === "" || value === undefined ? "nothing" : value;
}
