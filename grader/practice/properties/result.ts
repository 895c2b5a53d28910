/** The result of checking one property on one variant. */
export interface PropertyResult {
  /** The name of the variant, or "solution". */
  readonly variant: string;
  /** The name of the property. */
  readonly property: string;
  readonly outcome: "holds" | "fails" | "throws";
  /** A description of the failure. It is empty if the trace speaks for itself. */
  readonly message: string;
  /** The variant's calls or events, one per line. */
  readonly trace: readonly string[];
}
