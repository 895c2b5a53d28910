/** Evaluates JavaScript source in the global scope. Stack traces attribute it to `path`. */
export function evaluate(source: string, path: string): unknown {
  // An indirect eval can't see this module's variables.
  // biome-ignore lint/security/noGlobalEval: this is how the browser runs the reader's own code.
  const evaluateGlobally = eval;
  return evaluateGlobally(`${source}\n//# sourceURL=${path}`);
}
