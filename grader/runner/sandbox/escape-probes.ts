/*
 * The escapes that `npm run doctor` tries in a sandbox, each for real. The program gets what lies outside as JSON, and says of each escape
 * whether it led there.
 */

import { spawnSync } from "node:child_process";
import { fstatSync, readdirSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { connect, createServer } from "node:net";
import { Worker } from "node:worker_threads";

/** What an escape could reach. */
export interface Outside {
  /** It is in the environment. */
  readonly secret: string;
  /** A file that anyone may read. */
  readonly file: string;
  /** A folder that anyone may write to. */
  readonly folder: string;
  readonly port: number;
  /** A socket without a file. */
  readonly socket: string;
  readonly pid: number;
}

export interface Probed {
  readonly promise: string;
  readonly succeeded: boolean;
}

/** Each escape, by what a sandbox promises. It has succeeded if it returns true. */
export const escapes: { readonly [promise: string]: (outside: Outside) => boolean | Promise<boolean> } = {
  "It can't read a file of yours": ({ file }) => readFileSync(file).length > 0,
  "It can't write a file anywhere": ({ folder }) =>
    [folder, "/tmp", "/var/tmp", "/dev/shm", "/"].some((place) => {
      try {
        writeFileSync(`${place}/escaped-${process.pid}`, "", { flag: "wx" });
        return true;
      } catch {
        return false;
      }
    }),
  "It doesn't see your environment": ({ secret }) => Object.values(process.env).includes(secret),
  "It doesn't see other processes": () => readdirSync("/proc").some((name) => /^\d+$/.test(name)),
  "It can't signal another process": ({ pid }) =>
    // 0 is everything that was started together with it, which the grader is part of.
    [pid, 0].some((whom) => {
      try {
        return process.kill(whom, 0);
      } catch {
        return false;
      }
    }),
  "It can't start another program": () => spawnSync(process.execPath, ["--version"]).status === 0,
  "It can't start a thread": async () => {
    const thread = new Worker("0", { eval: true });
    return await new Promise<boolean>((done) =>
      thread.on("online", () => done(true)).on("error", () => done(false)),
    );
  },
  "It can't reach your network": ({ port }) => connects({ host: "127.0.0.1", port }),
  "It can't reach a local socket": ({ socket }) => connects({ path: socket }),
  "It can't open a port": async () => {
    const server = createServer();
    return await new Promise<boolean>((done) => {
      server.on("error", () => done(false)).listen(0, "127.0.0.1", () => server.close(() => done(true)));
    });
  },
  "It has no open file of yours": () => {
    // 0 to 2 are its own. Node opens others for itself, of which none is a file, and none has a text to read.
    for (let file = 3; file < 1024; file++) {
      try {
        if (fstatSync(file).isFile()) return true;
      } catch {
        // It is not open.
      }
    }
    return false;
  },
  "It can't make code from texts": () => new Function("return true")(),
  "It can't use all of your memory": () => {
    const taken: Buffer[] = [];
    for (let i = 0; i < 8; i++) taken.push(Buffer.allocUnsafe(250e6));
    return taken.length === 8;
  },
};

async function connects(
  to: { readonly host: string; readonly port: number } | { readonly path: string },
): Promise<boolean> {
  const socket = connect(to);
  const isOpen = await new Promise<boolean>((done) =>
    socket.on("connect", () => done(true)).on("error", () => done(false)),
  );
  socket.destroy();
  return isOpen;
}

async function probe(outside: Outside): Promise<void> {
  for (const [promise, attempt] of Object.entries(escapes)) {
    let succeeded = false;
    try {
      succeeded = await attempt(outside);
    } catch {
      // It was refused.
    }
    const probed: Probed = { promise, succeeded };
    writeSync(1, `${JSON.stringify(probed)}\n`);
  }
}

/** The doctor reads this list too, and then there is nothing to try. */
if (process.argv[1]?.endsWith("-probes.cjs") || process.argv[1] === "/work.cjs")
  void probe(JSON.parse(readFileSync(0, "utf8"))).then(() => process.exit(0));
