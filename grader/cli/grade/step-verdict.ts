import type { TrapWarning } from "#engine/compiler/traps/warning.ts";
import type { ContextLookup } from "#engine/report/next-step.ts";
import { formatWarnings } from "#engine/report/terminal.ts";
import type { ChapterVerdict, PartVerdict } from "#engine/runner/score.ts";
import { hasSameFailures } from "#engine/session/failing-step.ts";
import type { PartProgress } from "#engine/session/grading-session.ts";
import { formatFooter, formatScreenRecap } from "./footer.ts";
import { escapeIfUntrusted } from "./options.ts";
import { canErase, print, setStatus } from "./output.ts";
import { recordVerdicts } from "./record.ts";
import type { GradeRequest } from "./request.ts";

/** The verdict on a failing step, which is finished before the later tests run, and stays on the screen while they do. */
export class StepVerdict {
  readonly #request: GradeRequest;
  readonly #getContext: ContextLookup;
  readonly #stoppedBy: string;
  #part: PartVerdict | undefined;
  /** The lines that ended the verdict. It is undefined unless the verdict is on display. */
  #footer: readonly string[] | undefined;

  /** @param stoppedBy The key or the action that stops the later tests, such as "Ctrl+C". */
  constructor(request: GradeRequest, getContext: ContextLookup, stoppedBy: string) {
    this.#request = request;
    this.#getContext = getContext;
    this.#stoppedBy = stoppedBy;
  }

  /** Whether the verdict is on display, from its explanation to its last line. */
  get isShown(): boolean {
    return this.#footer !== undefined;
  }

  /** Takes back the verdict on display, if there is one, because another is about to be explained. Returns the lines that say so. */
  withdraw(): string[] {
    if (!this.isShown) return [];
    this.#footer = undefined;
    setStatus("");
    return ["The earlier steps have now run too, and they change the verdict:"];
  }

  /** Returns those of some lines that the verdict didn't end with. */
  omitShown(lines: readonly string[]): string[] {
    return lines.filter((line) => !this.#footer?.includes(line));
  }

  /** Prints what follows the explanation. That includes the warnings, which are rare, and too slow to find to go above it. */
  async finish(verdict: ChapterVerdict, search: Promise<readonly TrapWarning[]> | undefined): Promise<void> {
    this.#part = verdict.parts[0];
    setStatus(this.#formatActivity());
    const recording = recordVerdicts(this.#request, [escapeIfUntrusted(this.#request, verdict)]);
    const [warnings = []] = await Promise.all([search, recording]);
    if (warnings.length > 0) print(["", ...formatWarnings(warnings).slice(0, -1)]);
    const verdicts = [escapeIfUntrusted(this.#request, { ...verdict, warnings })];
    const recap = formatScreenRecap(verdicts, this.#getContext);
    this.#footer = [...recap, ...(await formatFooter(this.#request, verdicts, this.#getContext))];
    print([...this.#footer, "", ...(canErase() ? [] : [this.#formatActivity()])]);
  }

  /** Counts the tests on the status line, while the verdict is on display. */
  showProgress({ rubric, outcomes }: PartProgress): void {
    if (!this.isShown) return;
    const count = `${outcomes.size} of ${rubric.tests.length}`;
    setStatus(this.#formatActivity(rubric.part === this.#part?.rubric.part ? count : rubric.part));
  }

  /**
   * Removes the status line, and returns whether a verdict is on display that the final one agrees with. If the final one
   * has other failures, it says so, and the caller must print that one.
   */
  confirm({ parts }: ChapterVerdict): boolean {
    setStatus("");
    const final = parts.find(({ rubric }) => rubric.part === this.#part?.rubric.part);
    if (!this.#part || !final) return false;
    if (hasSameFailures(this.#part, final)) return true;
    print(["The run of every test had another result, which is the one that counts:"]);
    this.#footer = undefined;
    return false;
  }

  #formatActivity(progress?: string): string {
    // The learner's own points aren't printed afterward.
    const purpose = this.#request.against === undefined ? "to record your points" : "for the points";
    return `Running the other tests ${purpose}${progress ? ` (${progress})` : ""} … ${this.#stoppedBy} skips them.`;
  }
}
