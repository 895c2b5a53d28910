import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import type { Plugin } from "vite";
import type { PrecomputedFigures } from "./precompute.ts";

/** Creates the plugin that precomputes figure data for the static book, which can't include the solutions. */
export function figuresPlugin(root: string): Plugin {
  let recorder: ChildProcess | undefined;
  let recorded: Promise<PrecomputedFigures | undefined>;
  return {
    name: "workbook:figures",
    apply: "build",
    // Precomputing is the slowest part of the build, so start it right away in a separate process.
    buildStart() {
      recorded = new Promise((resolve) => {
        recorder = fork(join(import.meta.dirname, "precompute-main.mjs"), [root], {
          execArgv: ["--min-semi-space-size=16"],
          serialization: "advanced",
        });
        recorder.once("message", resolve).once("close", () => resolve(undefined));
      });
    },
    buildEnd(error) {
      if (error) recorder?.kill();
    },
    generateBundle: {
      order: "post",
      async handler() {
        const all = (await recorded) ?? this.error("The figures could not be recorded: see the error above.");
        for (const [name, source] of all.files)
          this.emitFile({ type: "asset", fileName: `figures/${name}.json`, source });
      },
    },
  };
}
