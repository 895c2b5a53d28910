import { quoteWord } from "#support/terminal-text.ts";

/**
 * The flags that npm has too. If PowerShell drops the `--` before one of them, npm keeps no usable record of it, so
 * they need a quoted `"--"`, which every shell passes on.
 */
export const npmOwnedFlags: readonly string[] = ["help", "json", "save"];

/**
 * Formats an npm command that can be pasted into cmd.exe, PowerShell and POSIX shells alike. Write flags as `--name` or
 * `--name=value`, and paths with forward slashes.
 *
 * @example
 * formatCommand("grade", ["05", "--against=my code"]); // npm run grade 05 -- --against="my code"
 */
export function formatCommand(command: string, args: readonly string[]): string {
  const positionals = args.filter((arg) => !arg.startsWith("--")).map((arg) => quoteWord(arg));
  const flags = args.filter((arg) => arg.startsWith("--"));
  const needsQuotes = flags.some((flag) => npmOwnedFlags.includes(flag.slice(2).replace(/=.*/s, "")));
  const separator = flags.length === 0 ? [] : [needsQuotes ? '"--"' : "--"];
  const quotedFlags = flags.map((flag) => flag.replace(/(?<==).*/s, (value) => quoteWord(value)));
  return ["npm run", command, ...positionals, ...separator, ...quotedFlags].join(" ");
}
