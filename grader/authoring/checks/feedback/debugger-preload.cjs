/*
 * A debugger for debugging.full.test.ts, which is preloaded into the process that it debugs. It sets one breakpoint
 * through the inspector protocol, steps from its first hit, and writes what it saw to a file.
 */
const { writeFileSync } = require("node:fs");
const { open, Session } = require("node:inspector");

const { url, line, expression, steps, skipPatterns, output } = JSON.parse(process.env.TEST_DEBUGGER);
const session = new Session();
const scripts = new Map();
const report = { values: [], steps: [], sourceMapUrl: undefined };

// A real debugger attaches through a port, which is how a replay knows to turn line tracking off.
open(0, "127.0.0.1");
session.connect();
session.on("Debugger.scriptParsed", ({ params }) => {
  scripts.set(params.scriptId, params.url);
  if (params.url === url) report.sourceMapUrl = params.sourceMapURL;
});
session.on("Debugger.paused", ({ params: { callFrames, hitBreakpoints } }) => {
  const [{ callFrameId, location }] = callFrames;
  if (hitBreakpoints.length > 0 || steps === 0) {
    session.post("Debugger.evaluateOnCallFrame", { callFrameId, expression }, (_, { result }) =>
      report.values.push(result.value ?? result.description),
    );
  } else report.steps.push(`${scripts.get(location.scriptId).split("/").at(-1)}:${location.lineNumber + 1}`);
  session.post(report.steps.length < steps ? "Debugger.stepInto" : "Debugger.resume");
});
session.post("Debugger.enable");
session.post("Debugger.setBlackboxPatterns", { patterns: skipPatterns });
session.post("Debugger.setBreakpointByUrl", { url, lineNumber: line - 1 });
process.on("exit", () => writeFileSync(output, JSON.stringify(report)));
