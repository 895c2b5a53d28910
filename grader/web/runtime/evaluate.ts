/** Brings a text to life. Its errors name the path, and the line in it. */
export function evaluate(text: string, path: string): unknown {
  // Indirectly, so that it sees nothing of this module.
  // biome-ignore lint/security/noGlobalEval: a browser has no other way to bring a text to life, and the text is its reader's.
  const evaluateGlobally = eval;
  return evaluateGlobally(`${text}\n//# sourceURL=${path}`);
}
