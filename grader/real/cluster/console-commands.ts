import { UsageError } from "../../course/chapters.ts";

/** What a person may do to a cluster, or a script. Nodes are named by their ids. */
export type ConsoleCommand =
  | { readonly type: "kill" | "start" | "pause" | "resume"; readonly nodes: readonly string[] }
  /** From each of the first to each of the others, and back. */
  | { readonly type: "cut"; readonly groups: readonly (readonly string[])[] }
  | { readonly type: "slow" | "drop"; readonly nodes: readonly string[]; readonly amount: number }
  | { readonly type: "load" | "wait"; readonly amount: number }
  /** For the operator of chapter 18: "enter bridge". */
  | { readonly type: "step"; readonly step: string }
  | { readonly type: "heal" | "status" | "help" | "quit" };

const commandHelp = [
  ["kill n3", "kills the process of n3. Also: kill leader, kill all"],
  ["start n3", "starts n3 again, with what is on its disk"],
  ["pause n3", "stops n3, which doesn't notice. go n3 lets it go on"],
  ["cut n1 n2", "loses all messages between n1 and n2"],
  ["split n1 n2 | n3 n4 n5", "loses all messages between the two groups"],
  ["slow n1 200", "delays each message from and to n1 by 200 ms"],
  ["lose n1 10%", "loses one in ten messages from and to n1"],
  ["heal", "ends cut, split, slow and lose"],
  ["load 5", "lets 5 clients read and write. load 0 ends them"],
  ["wait 3", "does nothing for 3 seconds, for scripts"],
  ["status", "shows all nodes"],
  ["quit", "ends all, and judges what the clients saw"],
] as const;

const stepHelp = [
  ["enter bridge", "lets all gateways enter a phase: old, bridge or new"],
  ["fill", "lets the first gateway copy all rows to the new store"],
  ["close pause", "lets all writes wait"],
  ["close alone", "lets the writes go on, without the old store"],
] as const;

const formatHelpLine = ([usage, description]: readonly [string, string]) =>
  `  ${usage.padEnd(24)}${description}`;
export const helpLines: readonly string[] = commandHelp.map(formatHelpLine);
export const stepHelpLines: readonly string[] = stepHelp.map(formatHelpLine);

/** Reads a line. Gives nothing for an empty line or a comment, and throws a Usage for what it can't read. */
export function parseConsoleCommand(
  line: string,
  ids: readonly string[],
  leader: string | undefined,
): ConsoleCommand | undefined {
  const [type = "", ...rest] = line.replace(/#.*/, "").trim().split(/\s+/);
  const nodes = (names: readonly string[]) => resolveNodes(type, names, ids, leader);
  switch (type) {
    case "":
      return undefined;
    case "kill":
    case "start":
    case "pause":
    case "resume":
      return { type, nodes: nodes(rest) };
    case "cut": {
      const [one, other, ...more] = nodes(rest);
      if (one === undefined || other === undefined || more.length > 0 || one === other)
        throw syntaxError(type);
      return { type, groups: [[one], [other]] };
    }
    case "partition":
      return { type: "cut", groups: parseGroups(rest, nodes) };
    case "slow":
    case "drop": {
      const amount = parseNumber(type, rest.at(-1), type === "drop" ? /^(\d+)%$/ : /^(\d+)(?:ms)?$/);
      if (type === "drop" && amount > 100) throw syntaxError(type);
      return { type, nodes: nodes(rest.slice(0, -1)), amount };
    }
    case "load":
    case "wait": {
      if (rest.length > 1) throw syntaxError(type);
      return { type, amount: parseNumber(type, rest[0], /^(\d{1,3})$/) };
    }
    case "enter":
    case "fill":
    case "close":
      return { type: "step", step: [type, ...rest].join(" ") };
    case "heal":
    case "status":
    case "help":
    case "quit":
      if (rest.length > 0) throw new UsageError(`"${type}" stands alone: leave out "${rest.join(" ")}".`);
      return { type };
    default:
      throw new UsageError(`There is no "${type}": write help to see what there is.`);
  }
}

function resolveNodes(
  type: string,
  names: readonly string[],
  ids: readonly string[],
  leader: string | undefined,
): readonly string[] {
  if (names.length === 0) throw syntaxError(type);
  return names.flatMap((name) => {
    if (name === "all") return ids;
    if (name === "leader" && leader === undefined) throw new UsageError("No node leads now: name a node.");
    const id = name === "leader" ? leader! : name;
    if (!ids.includes(id)) throw new UsageError(`There is no node "${name}": there are ${ids.join(", ")}.`);
    return [id];
  });
}

function parseGroups(
  rest: readonly string[],
  nodes: (names: readonly string[]) => readonly string[],
): readonly (readonly string[])[] {
  const groups = rest.join(" ").split("|");
  if (groups.length !== 2) throw syntaxError("partition");
  const [one = [], other = []] = groups.map((group) => nodes(group.trim().split(/\s+/).filter(Boolean)));
  const both = one.find((id) => other.includes(id));
  if (both !== undefined) throw new UsageError(`${both} can't be on both sides.`);
  return [one, other];
}

function parseNumber(type: string, word: string | undefined, pattern: RegExp): number {
  const [, digits] = pattern.exec(word ?? "") ?? [];
  if (digits === undefined) throw syntaxError(type);
  return Number(digits);
}

function syntaxError(type: string): UsageError {
  const [usage] = commandHelp.find(([usage]) => usage.startsWith(type)) ?? [`${type} n3`];
  return new UsageError(`"${type}" is written like this: ${usage}`);
}
