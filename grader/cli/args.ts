import { parseArgs } from "node:util";
import { UsageError } from "../course/chapters.ts";
import { formatCommandHelp, formatUsage, HelpRequested, type OptionSpecs } from "./help.ts";

/** The parsed command line of a command with the given flags. */
export interface ParsedArguments<Options extends OptionSpecs> {
  readonly positionals: readonly string[];
  readonly values: {
    readonly [Name in keyof Options]?: Options[Name] extends { placeholder: string } ? string : boolean;
  };
}

/**
 * Parses a command's arguments, including any flags that npm consumed because they didn't follow `--`.
 *
 * @throws UsageError for an unknown flag, a flag without its value, or too many positional arguments.
 * @throws HelpRequested for `--help` or `-h`.
 */
export function parseArguments<Options extends OptionSpecs>(
  command: string,
  args: readonly string[],
  options: Options,
  maxPositionals: number,
): ParsedArguments<Options> {
  if (hasHelpFlag(args)) throw new HelpRequested(formatCommandHelp(command, options, args));
  const recovered = recoverNpmFlags(command, args, options);
  const types = Object.entries(options).map(
    ([name, { placeholder }]) => [name, { type: placeholder ? "string" : "boolean" }] as const,
  );
  try {
    const { positionals, values } = parseArgs({
      args: [...args, ...recovered],
      options: Object.fromEntries(types),
      allowPositionals: true,
    });
    const extra = positionals[maxPositionals];
    if (extra !== undefined) throw new Error(`Unexpected argument "${extra}"`);
    return { positionals, values: values as ParsedArguments<Options>["values"] };
  } catch (error) {
    // Node appends advice on positional arguments that start with a dash, which no command takes.
    const reason = (error as Error).message.replace(/\. To specify.*|\.$/s, "");
    throw new UsageError(`${reason}. ${formatUsage(command, options, args)}`);
  }
}

function hasHelpFlag([first, ...rest]: readonly string[]): boolean {
  if (first === undefined || first === "--") return false;
  return first === "--help" || first === "-h" || hasHelpFlag(rest);
}

/**
 * Recovers the flags that npm moved into `npm_config_*` variables. This works for `--watch` and `--seed=3`. Given
 * `--seed 3`, npm stores "true" and passes 3 as a positional argument, so we can only suggest the correct command.
 */
function recoverNpmFlags(command: string, args: readonly string[], options: OptionSpecs): string[] {
  const flags: string[] = [];
  if (process.env.npm_lifecycle_event !== command) return flags;
  for (const [name, { placeholder }] of Object.entries(options)) {
    const value = readNpmConfig(name);
    if (!value || args.some((arg) => arg.split("=")[0] === `--${name}`)) continue;
    if (placeholder === undefined) {
      if (value === "true") flags.push(`--${name}`);
    } else if (value === "true") {
      const [positionals, flagValue = placeholder] = splitOffFlagValue(args);
      const line = [command, ...positionals, "--", `--${name}`, flagValue].join(" ");
      throw new UsageError(`npm consumed --${name}. Put flags after "--": \`npm run ${line}\`.`);
    } else {
      flags.push(`--${name}=${value}`);
    }
  }
  return flags;
}

function readNpmConfig(name: string): string | undefined {
  // npm expands --verbose to --loglevel verbose.
  if (name === "verbose") return String(process.env.npm_config_loglevel === "verbose");
  return process.env[`npm_config_${name}`];
}

/** Assumes that the last argument was a flag's value, unless it is the only one and looks like a chapter. */
function splitOffFlagValue(
  args: readonly string[],
): [positionals: readonly string[], value: string | undefined] {
  const isChapter = args.length === 1 && /^\d\d(\.\d+|-[a-z-]+)?$/.test(args[0] ?? "");
  return isChapter ? [args, undefined] : [args.slice(0, -1), args.at(-1)];
}

/**
 * Parses the value of the flag `--name` as an integer, or returns `fallback` if the flag is absent.
 *
 * @throws UsageError if the value isn't an integer between `min` and one billion.
 */
export function parseInteger(name: string, value: string | undefined, min: number, fallback: number): number {
  if (value === undefined) return fallback;
  const number = Number(value);
  if (/^\d+$/.test(value) && number >= min && number <= 1e9) return number;
  throw new UsageError(`--${name}: expected an integer from ${min} to 1,000,000,000, got "${value}".`);
}
