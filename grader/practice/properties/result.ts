/** What came of one claim on one design. */
export interface PropertyResult {
  readonly design: string;
  readonly claim: string;
  readonly came: "holds" | "falls" | "throws";
  /** What is wrong, if the story alone doesn't say it. */
  readonly sentence: string;
  /** What the design did, a line a deed. */
  readonly story: readonly string[];
}
