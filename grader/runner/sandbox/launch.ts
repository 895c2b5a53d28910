import { execFileSync, type SpawnSyncReturns, spawnSync } from "node:child_process";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { bundleSandboxProgram } from "../../build/bundle-cache.mjs";
import { projectRoot, statePath } from "../../course/paths.ts";
import type { SandboxCommand } from "../worker/sandbox-pool.ts";
import { filterFor } from "./seccomp.ts";

/** Descriptors that others have left open, and Node doesn't close, would lead out of the sandbox. bubblewrap hands them on. */
const closeOthers =
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the shell's.
  'for file in /proc/self/fd/*; do n=${file##*/}; [ "$n" -gt 3 ] && eval "exec $n>&-"; done';

/** No memory dump, no file of more than 64 KiB, 64 files; data of 1.5 GB, which also stops buffers that the heap's limit does not see. */
const limits = "ulimit -c 0; ulimit -f 64; ulimit -n 64; ulimit -d 1500000; ulimit -t 3600";

function tryBubblewrap(...options: string[]): SpawnSyncReturns<string> {
  const args = ["--unshare-all", "--unshare-user", ...options, "--ro-bind", "/", "/", "true"];
  return spawnSync("bwrap", args, { encoding: "utf8" });
}

/**
 * The filter of system calls refuses new namespaces, and this option is a second lock on the same door. bubblewrap has it since 0.8, and
 * can't use it in a container, because /proc/sys is read-only there.
 */
function secondLock(): string[] {
  return tryBubblewrap("--disable-userns").status === 0 ? ["--disable-userns"] : [];
}

/** Why there can be no sandbox here, as sentences that say what to do; undefined if there can. */
export function checkSandboxSupport(): string | undefined {
  if (process.platform !== "linux")
    return "Sandboxes need Linux: grade in a container or a virtual machine that has it, with Node and bubblewrap.";
  if (!filterFor())
    return `Sandboxes need a filter of system calls, and there is none for ${process.arch}: use x64 or arm64.`;
  const tried = tryBubblewrap();
  if (tried.error)
    return "Sandboxes need bubblewrap: install it, on Debian and Ubuntu with `sudo apt-get install bubblewrap`.";
  if (tried.status === 0) return undefined;
  return `bubblewrap can't make a sandbox here (${tried.stderr.trim()}). On Ubuntu, allow it with \`sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0\`. For a container, see "macOS and Windows" in docs/instructors.md.`;
}

/**
 * How a program of ours is started in a sandbox: with bubblewrap, without a network, other processes, a home or any file but Node's own.
 * The program is what `bundleSandboxProgram` calls it.
 */
export async function createSandboxCommand(name: "sandbox" | "probes" = "sandbox"): Promise<SandboxCommand> {
  const program = await bundleSandboxProgram(name);
  const folder = statePath(projectRoot, "sandbox");
  mkdirSync(folder, { recursive: true });
  const filter = join(folder, "filter");
  // All of it at once, because another grader may be starting a sandbox with it.
  writeFileSync(`${filter}.${process.pid}`, filterFor() as Uint8Array);
  renameSync(`${filter}.${process.pid}`, filter);
  // Without a session of its own: Linux shares out processors by session, and a call would take three times as long on a busy machine. The
  // terminal, from which a new session would part it, is out of reach as it is.
  const inside = [
    ...["--unshare-all", "--unshare-user", ...secondLock(), "--die-with-parent", "--as-pid-1"],
    ...["--uid", "65534", "--gid", "65534", "--hostname", "sandbox", "--cap-drop", "ALL", "--clearenv"],
    ...librariesOf(process.execPath).flatMap(([inside, outside]) => ["--ro-bind", outside, inside]),
    ...builtinsOf(process.config).flatMap((path) => ["--ro-bind", path, path]),
    ...["--ro-bind", process.execPath, "/node", "--ro-bind", program, "/work.cjs"],
    ...["--remount-ro", "/", "--chdir", "/", "--seccomp", "3", "--"],
    ...["/node", permission, "--allow-fs-read=/work.cjs", "--disallow-code-generation-from-strings"],
    ...["--max-old-space-size=512", "--no-warnings", "/work.cjs"],
  ];
  const script = `${closeOthers}; ${limits}; exec bwrap "$@"`;
  return { command: "/bin/bash", args: ["--norc", "-c", script, "bwrap", ...inside], seccompFilter: filter };
}

const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
const permission =
  major > 23 || (major === 23 && minor >= 5) || (major === 22 && minor >= 13)
    ? "--permission"
    : "--experimental-permission";

/**
 * The shared libraries that a program needs, and what loads them, each with its place in a sandbox. Some Nodes, such as conda's, look for
 * theirs beside themselves, but without /proc they don't know where that is. So such a library lies beside the C library instead.
 */
function librariesOf(program: string): [inside: string, outside: string][] {
  const listed = execFileSync("ldd", [program], { encoding: "utf8" });
  const paths = [...listed.matchAll(/(\/\S+) \(0x/g)].map(([, path]) => path as string);
  const usual = dirname(paths.find((path) => basename(path).startsWith("libc.")) ?? "/lib/libc.so");
  const isBeside = (path: string) => path.startsWith(`${dirname(program)}/`);
  return paths.map((path) => [isBeside(path) ? join(usual, basename(path)) : path, path]);
}

/** Modules that a Node doesn't start without. Most Nodes have them inside, but Debian's keeps some in files, which its settings name. */
function builtinsOf(config: object): string[] {
  const named = JSON.stringify(config).matchAll(/"NODE_SHARED_BUILTIN_\w+_PATH=([^"]+)"/g);
  return [...named].map(([, path]) => path as string);
}
