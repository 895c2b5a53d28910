/* The interface through which a chapter's store/console.ts adds commands to the cluster's prompt. */

import { findChapterFiles } from "#engine/build/chapter-files.ts";
import type { Json, NodeId } from "#lib/sim";
import { joinWords } from "#lib/text";
import { UsageError } from "#support/usage-error.ts";
import type { ClusterData } from "../data/cluster-data.ts";
import type { NodeReport } from "../node-protocol.ts";
import type { SqlConsole } from "../sql-console.ts";
import type { ClusterPlan, Supervisor } from "../supervisor.ts";
import type { ClientWorkload, OperationRecord } from "../workload/generator.ts";
import { createSyntaxError, type HelpEntry, listCommandNames } from "./console-commands.ts";

/** What an extension may use of the console. */
export interface ConsoleHost {
  readonly supervisor: Supervisor;
  readonly plan: ClusterPlan;
  /** It is undefined if the cluster is temporary. */
  readonly data: ClusterData | undefined;
  /** It is undefined unless the store speaks SQL. */
  readonly sql: SqlConsole | undefined;
  /** Returns whether the clients of `load` are running. */
  hasClients(): boolean;
  print(line: string): void;
  /** Prints a line of the submission's own output, which a terminal may delay so that an answer stays on the screen. */
  printOutput(line: string): void;
  /** Waits until the running nodes are connected and the extension's `hasCaughtUp` is true, or says that it gave up. */
  waitForEffects(): Promise<void>;
}

/** A command that a store adds to the prompt. */
export interface PromptCommand {
  /** Lines that the user could type, with what each does. They start with the command's name, and Tab completes their words. */
  readonly help: readonly [HelpEntry, ...HelpEntry[]];
  /** Matches what follows the name. Its groups are the arguments of `run`, with "" for one that didn't match. */
  readonly pattern: RegExp;
  /** The message of a `UsageError` is printed, and the prompt goes on. */
  run(...args: string[]): void | Promise<void>;
  /** Runs it for `on n2 …`, if it makes sense to choose a node. That node is running. */
  runOn?(id: NodeId, ...args: string[]): void | Promise<void>;
}

/** Returns the arguments of a command, given the text after its name. Throws a `UsageError` if that doesn't fit its pattern. */
export function parseCommandArguments({ help, pattern }: PromptCommand, text: string): string[] {
  const match = pattern.exec(text);
  if (!match) throw createSyntaxError(listCommandNames(help)[0]!, help);
  return match.slice(1).map((group) => group ?? "");
}

/** What a store adds to the console. */
export interface ConsoleExtension {
  readonly commands?: readonly PromptCommand[];
  /** Called once the nodes have started, before the first command. */
  open?(): void;
  /** Called before the nodes are stopped. */
  close?(): void | Promise<void>;
  /** Returns lines for the dashboard. */
  formatStatus?(): readonly string[];
  /** Receives each message to a node's application that is neither its status nor a response to a client. */
  onReport?(id: NodeId, report: NodeReport): void;
  /** Returns whether the nodes have done all that they can about the last command. It is polled. */
  hasCaughtUp?(): boolean | Promise<boolean>;
  /** Returns a function that says whether the nodes have finished replicating the requests so far. `show` polls it briefly. */
  watchBackgroundWork?(): () => boolean | Promise<boolean>;
  /** Returns lines to print when that wait has ended. */
  takeNews?(): readonly string[];
  /** Says what to do about a node with a damaged disk, if there is a better way than to erase the cluster. */
  suggestRepair?(id: NodeId): string | undefined;
  /** Supplies the clients of `load`, for a store that has only its own commands. */
  createWorkload?(): ClientWorkload;
  /** Chooses the keys that the clients of `load` use. They must start with "load:". */
  chooseHotKeys?(): Promise<readonly string[]>;
  /** Replaces the check of those clients' history, for a store that doesn't guarantee linearizability. */
  checkHistory?(operations: readonly OperationRecord[]): { readonly isValid: boolean; readonly text: string };
}

/** What a chapter's store/console.ts exports as `extendConsole`. */
export type ExtensionFactory = (host: ConsoleHost) => ConsoleExtension;

/** Loads a chapter's extension, or an empty one if it has none. */
export async function loadExtension(slug: string): Promise<ExtensionFactory> {
  if (!findChapterFiles("store/console.ts").has(slug)) return () => ({});
  const { extendConsole } = await import(`../../suites/${slug}/store/console.ts`);
  if (!extendConsole)
    throw new Error(`grader/suites/${slug}/store/console.ts must export \`extendConsole\`.`);
  return extendConsole;
}

/** Says why a node doesn't answer, and what to do about it. */
export function explainSilence({ nodes }: Supervisor, id: NodeId): string {
  const { state } = nodes.get(id)!;
  if (state === "down") return `${id} is down. Restart it with: start ${id}`;
  if (state === "paused") return `${id} is paused. Let it continue with: resume ${id}`;
  return `${id} doesn't answer. Type status to see why.`;
}

/** Returns a line, with a line break before it, that names the nodes which one can't reach. It is empty if there are none. */
export function explainCuts(supervisor: Supervisor, id: NodeId): string {
  const others = supervisor.listCutOff(id);
  return others.length === 0 ? "" : `\n${id} is cut off from ${joinWords(others)}.`;
}

/**
 * Sends a node a `CustomRequest`, which only its own store understands, and returns the output.
 *
 * @throws UsageError if there is none.
 */
export async function askNode<Output>(supervisor: Supervisor, id: NodeId, input: object): Promise<Output> {
  const response = await supervisor.execute(id, { custom: input as Json });
  if (response && "output" in response) return response.output as Output;
  if (response && "unknown" in response)
    throw new UsageError(`${id}: ${response.unknown}.${explainCuts(supervisor, id)}`);
  throw new UsageError(explainSilence(supervisor, id));
}

/** @throws UsageError unless the learner has written an optional part. `action` is the subject of the message. */
export function requirePart({ plan }: ConsoleHost, part: string, action: string): void {
  if (!plan.implemented.includes(part))
    throw new UsageError(
      `${action} needs the optional part ${part}. To begin it, quit and run: npm run grade ${part}`,
    );
}
