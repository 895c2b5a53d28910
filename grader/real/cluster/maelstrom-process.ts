import { fork } from "node:child_process";
import { once } from "node:events";
import { bundleProgram } from "../../build/bundle-cache.mjs";
import { newFolder, removeFolder } from "../suite/temp-folders.ts";
import { killWithParent } from "./kill-with-parent.ts";
import type { FromMember, MaelstromOrder, StoreOrder } from "./node-protocol.ts";

/** Runs one node, which has this process's stdin and stdout, until Maelstrom closes them. Gives the exit status. */
export async function runForMaelstrom(plan: Omit<StoreOrder, "folder">): Promise<number> {
  const program = await bundleProgram("cluster-node");
  const folder = newFolder();
  const child = fork(program, [], { execArgv: [], stdio: ["inherit", "inherit", "inherit", "ipc"] });
  killWithParent(child);
  child.on("message", (words: FromMember) => {
    if (words.says === "fault") console.error(words.why);
  });
  child.send({ ...plan, folder, maelstrom: true } satisfies MaelstromOrder);
  const [status] = (await once(child, "exit")) as [number | null];
  await removeFolder(folder);
  return status ?? 1;
}
