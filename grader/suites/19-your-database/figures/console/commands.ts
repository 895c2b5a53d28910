/* The inputs that aren't SQL. They are spelled as in psql, and in the console of `npm run cluster 19`. */

import { commitHelp, describeAim, formatKeyReports, parseCommitCommand } from "#cluster/commit/phases.ts";
import type { ConsoleCluster } from "./cluster.ts";
import { type ConsoleOutput, listLinks, toLinkId } from "./data.ts";

const help = [
  ["SELECT, INSERT, BEGIN, EXPLAIN, …", "PostgreSQL's SQL. Shift+Enter adds a line, and ↑ recalls an input"],
  ["\\dt, \\d accounts", "list the tables, or a table's columns"],
  ["kill n3, start n3, status", "kill a node, restart it from its disk, or list the nodes"],
  ["destroy n3", "kill a node for good, and let the controller of 19.9 replace it with a spare"],
  ["cut n1 n2, heal", "drop all messages between two nodes, or stop doing so"],
  ...commitHelp,
];

const say = (text: string, kind: ConsoleOutput["kind"] = "text"): ConsoleOutput[] => [{ kind, text }];

/** Runs a command, and returns what the cluster hasn't announced itself. Returns undefined if the text is SQL. */
export function runCommand(cluster: ConsoleCluster, text: string): ConsoleOutput[] | undefined {
  const command = parseCommitCommand(text);
  if (!command) return runNodeCommand(cluster, text.replace(/\s*;$/, "").toLowerCase());
  if (command.type === "invalid") return say(command.message, "error");
  if (command.type === "aim") {
    cluster.aim(command);
    return say(describeAim(command), "note");
  }
  if (command.type !== "killLeader")
    return say(formatKeyReports(command, cluster.inspect(command)).join("\n"));
  const leader = cluster.narrator.leaders[command.group];
  return leader ? runNodeCommand(cluster, `kill ${leader}`) : say(`${command.group} has no leader.`, "error");
}

function runNodeCommand(cluster: ConsoleCluster, line: string): ConsoleOutput[] | undefined {
  const { broken, narrator, nodes: nodeIds } = cluster;
  const [verb = "", ...names] = line.split(/\s+/);
  const nodes = [...new Set(names.flatMap((name) => (name === "all" ? nodeIds : name)))];
  const areNodes = nodes.length > 0 && nodes.every((id) => nodeIds.includes(id));
  const cuts = listLinks(nodeIds).filter((link) => broken.has(link));
  if (/^(help|\\?\?|\\h)$/.test(line))
    return help.flatMap(([usage, meaning]) => [
      ...(usage ? say(usage) : []),
      ...say(`    ${meaning}`, "note"),
    ]);
  if (line === "status") {
    const describe = (id: string) =>
      `${id} ${broken.has(id) ? "is down" : `leads ${narrator.listLedGroups(id).join(", ") || "no group"}`}`;
    return say([...nodeIds.map(describe), ...cuts.map((link) => `${link} is cut`)].join("\n"));
  }
  if (line === "heal") {
    for (const link of cuts) cluster.setCut(link, false);
    return cuts.length > 0 ? [] : say("No link is cut.");
  }
  if (verb === "cut" && areNodes && nodes.length === 2) {
    const link = toLinkId(nodes[0]!, nodes[1]!);
    if (broken.has(link)) return say(`${link} is already cut.`);
    cluster.setCut(link, true);
    return [];
  }
  if (verb === "destroy" && areNodes && nodes.length === 1) {
    cluster.destroy(nodes[0]!);
    return [];
  }
  if ((verb === "kill" || verb === "start") && areNodes) {
    const targets = nodes.filter((id) => broken.has(id) === (verb === "start"));
    for (const id of targets) cluster[verb](id);
    return targets.length > 0 ? [] : say(`Already ${verb === "kill" ? "down" : "up"}: ${nodes.join(", ")}.`);
  }
  if (/^(kill|destroy|cut|start(?!\s+transaction))\b/.test(line)) {
    const examples = "kill n3, kill leader s1, start n3, cut n1 n2";
    return say(
      `Invalid arguments for "${verb}". The nodes are ${nodeIds.join(", ")}. Examples: ${examples}`,
      "error",
    );
  }
  if (/^(\\.*|help|status|heal|pause|resume|partition|slow|wait|restart|clear|quit|exit)$/.test(verb))
    return say(`This console has no command "${line}". Type help for a list.`, "error");
  return undefined;
}
