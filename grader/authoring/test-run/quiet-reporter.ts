import type { UserConsoleLog } from "vitest";
import { DefaultReporter, type TestModule, type TestState } from "vitest/node";

/**
 * Prints only failures, totals, and logged lines that start with "Skipped", "Skipping" or "Note:".
 * Unlike Vitest's "minimal", it shows progress in a terminal.
 */
export class QuietReporter extends DefaultReporter {
  constructor() {
    super({ silent: "passed-only" });
  }

  protected override printTestModule(module: TestModule): void {
    if (module.state() === "failed") super.printTestModule(module);
  }

  override shouldLog(log: UserConsoleLog, state?: TestState): boolean {
    return /^(skipp|note:)/im.test(log.content) || super.shouldLog(log, state);
  }
}
