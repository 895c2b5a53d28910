/** Says why a child process ended: the line of its standard error that names an error, or else its signal or exit code. */
export function describeExit(stderr: string, code: number | null, signal: string | null): string {
  const [errorLine] = /^(?:FATAL ERROR|\w*Error(?: \[\w+\])?): .*/m.exec(stderr) ?? [];
  if (errorLine !== undefined) return errorLine;
  const ending = signal ? `its process was killed by ${signal}` : `its process exited with code ${code}`;
  const lastLine = stderr.trim().split("\n").at(-1);
  return lastLine ? `${ending}: ${lastLine.slice(0, 200)}` : ending;
}

/**
 * Returns whether a node that ended without reporting an error was killed from outside. Windows has no signals, so there
 * the only evidence is that the process said nothing.
 */
export function wasKilled(stderr: string, signal: string | null): boolean {
  return process.platform === "win32" ? stderr.trim() === "" : signal === "SIGKILL" || signal === "SIGTERM";
}
