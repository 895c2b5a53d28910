import { join } from "node:path";
import { app } from "#lib/sim";
import { setOutputListener } from "../../runner/worker/console.ts";
import { type AskStore, listen } from "./api/listener.ts";
import { speakMaelstrom } from "./maelstrom.ts";
import { NodeHost } from "./node-host.ts";
import type { ClusterOrder, FromMember, NodeConfig, ToMember } from "./node-protocol.ts";
import { Links } from "./peer-links.ts";
import { storeOf } from "./stores/registry.ts";

/*
 * What one process of a cluster runs: a node on real time, with a file for its disk, its links to the other processes, and a door for
 * clients. It knows nothing of what its keeper will do to it.
 */

const countsMs = 500;

// Ctrl-C goes to all processes of a terminal, and the keeper sees to the end of this one.
for (const signal of ["SIGINT", "SIGHUP"] as const) process.on(signal, () => {});
process.on("disconnect", () => process.exit());
process.once("message", (order: NodeConfig) => {
  const start = "maelstrom" in order ? speakMaelstrom(order, end) : run(order);
  start.catch((error) => end(error.stack ?? String(error)));
});

function say(words: FromMember): void {
  if (process.connected) process.send?.(words);
}

/** Says why, and ends when that is on its way. */
function end(why: string, isNotStarted = false): void {
  process.send?.({ says: "fault", why, isNotStarted } satisfies FromMember, () => process.exit(1));
}

async function run(order: ClusterOrder): Promise<void> {
  const { self, ports, doors, folder } = order;
  setOutputListener((line) => say({ says: "printed", line }));
  const links = new Links(self, ports);
  const host = await NodeHost.start({
    order,
    self,
    members: Object.keys(ports),
    disk: join(folder, `${self}.disk`),
    send: (to, message) => links.send(to, message),
    onStanding: (standing) => say({ says: "standing", standing }),
    onConfirmation: (confirmation) => say({ says: "confirmed", confirmation }),
    onFault: end,
  });
  const { machine, disk } = host;
  await links.open((from, message) => machine.receive(from, message));
  const { speaks } = storeOf(order.slug);
  const newClient = (): AskStore => {
    const ask = host.newClient();
    return async (wish) => {
      const answer = await ask(wish);
      if (!("leader" in answer)) return answer;
      return { port: answer.leader === null ? null : (doors[answer.leader] ?? null) };
    };
  };
  if (speaks !== "nothing") await listen(doors[self]!, speaks, newClient);
  process.on("message", (told: ToMember) => {
    if ("troubles" in told) links.trouble(told.troubles);
    else machine.receive(app, told);
  });
  say({ says: "ready" });
  setInterval(() => {
    const { user, system } = process.cpuUsage();
    const processorMs = Math.round((user + system) / 1_000);
    say({ says: "counts", counts: { syncs: disk.syncCount, messages: machine.sentCount, processorMs } });
  }, countsMs);
}
