/*
 * Checks that the commands in documents and messages can be pasted into cmd.exe, Windows PowerShell 5.1 and POSIX
 * shells alike. It sees only literal text, so code that puts a path into a command should use `formatCommand`.
 */

import { type AstNode, type ESTree, getLiteralValue } from "#engine/compiler/ast.ts";
import { npmOwnedFlags } from "#engine/course/format-command.ts";

type Rule = readonly [pattern: RegExp, advice: string];

const shellRules: readonly Rule[] = [
  [/&&|\|\|/, "Windows PowerShell 5.1 has no && or ||, so put each command on its own line"],
  [/[ =]'/, "cmd.exe has no single quotes, so use double quotes or none"],
  [/\$[\w{(]|%\w+%|^[A-Z_]+=/, "each shell has its own syntax for variables"],
  [/\\/, "backslashes mean something different in each shell, so use forward slashes and a single line"],
  [/ #/, "cmd.exe has no # comments"],
  [/ < /, "PowerShell can't redirect input with <"],
];

/** PowerShell can drop a bare `--` on the way to npm, so these rules keep flags recoverable. See cli/args.ts. */
const scriptRules: readonly Rule[] = [
  [/^npm run [\w:]+(?: (?!-)[^ "]+)* --\w/, "npm warns about flags that don't follow --"],
  [/(?:^| )-- (?:.* )?--[\w-]+ [^-]/, "PowerShell can separate a flag from its value, so write --name=value"],
  [/ --[\w-]+=[^" ]*,\w/, "PowerShell splits at commas, so put the value in double quotes"],
  [
    new RegExp(`(?:^| )-- (?:.* )?--(?:${npmOwnedFlags.join("|")})\\b`),
    'npm has a flag of the same name, so write "--" with its quotes',
  ],
];

const commandPrefix = /&& |\b[A-Z_]+=\S+ /;
const nodeCommand = /\b(?:npm (?:run|ci|test|start|install)|npx|node \S+\.m?[jt]s)\b/;
const commandAtLineStart = /^ *(?:git|docker|printf) |^-- --/;
const commandEnd = /[.,;:](?: |$)|`| {2,}[^ #]|$/;

/** Matches a command, or flags to add to one, up to a backtick, the end of a clause, or a gap between columns. */
const commandPattern = new RegExp(
  `(?:${commandPrefix.source})?(?:${nodeCommand.source}|${commandAtLineStart.source}).*?(?=${commandEnd.source})`,
  "gm",
);

/** Returns a message for each command in the text that fails in one of the shells. */
export function checkCommands(text: string): string[] {
  return [...text.matchAll(commandPattern)].flatMap(([match]) => {
    const command = match.trim();
    const rules = /^(npm (run|test|start)|--) /.test(command) ? [...shellRules, ...scriptRules] : shellRules;
    const [, advice] = rules.find(([pattern]) => pattern.test(command)) ?? [];
    return advice === undefined ? [] : [`shows the command \`${command}\`, but ${advice}`];
  });
}

/** Checks the code blocks and inline code of a Markdown document. Each message starts with a location. */
export function checkDocumentCommands(path: string, text: string): string[] {
  let isFenced = false;
  return text.split("\n").flatMap((line, i) => {
    if (/^ *```/.test(line)) isFenced = !isFenced;
    const isBlock = isFenced || /^ {4}[^`]*$/.test(line);
    const pieces = isBlock ? [line] : line.split("`").filter((_, index) => index % 2 === 1);
    return pieces.flatMap(checkCommands).map((message) => `${path}:${i + 1} ${message}`);
  });
}

/** Checks a syntax node if it is a string, a template, JSX text or a concatenation, which is read as a whole. */
export function checkStringCommands(node: AstNode, parent: AstNode | undefined): string | undefined {
  if (parent && isConcatenation(parent)) return undefined;
  const text = readLiteralText(node);
  return text.includes("np") ? checkCommands(text)[0] : undefined;
}

function isConcatenation(node: AstNode): node is ESTree.BinaryExpression & { operator: "+" } {
  return node.type === "BinaryExpression" && node.operator === "+";
}

/** Returns the text that a node spells out, with an X for each value that is known only at run time. */
function readLiteralText(node: AstNode): string {
  if (node.type === "TemplateLiteral") return node.quasis.map(({ value }) => value.cooked).join("X");
  if (isConcatenation(node)) return readLiteralText(node.left) + readLiteralText(node.right);
  const value = node.type === "JSXText" ? node.value : getLiteralValue(node);
  return typeof value === "string" ? value : "X";
}
