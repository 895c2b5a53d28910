import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import type { Plugin } from "vite";

type Recordings = readonly (readonly [figure: string, json: string])[];

/** Records what the figures show, for a book that was built: it has no solution to run. */
export function figures(root: string): Plugin {
  let recorder: ChildProcess | undefined;
  let recorded: Promise<Recordings | undefined>;
  return {
    name: "workbook:figures",
    apply: "build",
    // The recordings take longer than all the rest of a build, so they begin at once, on another core.
    buildStart() {
      recorded = new Promise((done) => {
        recorder = fork(join(import.meta.dirname, "precompute-main.mjs"), [root], {
          execArgv: ["--min-semi-space-size=16"],
          serialization: "advanced",
        });
        recorder.once("message", done).once("close", () => done(undefined));
      });
    },
    buildEnd(error) {
      if (error) recorder?.kill();
    },
    generateBundle: {
      order: "post",
      async handler() {
        const all = (await recorded) ?? this.error("The figures could not be recorded: see the error above.");
        for (const [figure, source] of all)
          this.emitFile({ type: "asset", fileName: `figures/${figure}.json`, source });
      },
    },
  };
}
