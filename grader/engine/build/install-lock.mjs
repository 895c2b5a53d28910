/*
 * Lets only one process install at a time. Each contender creates a file named after its pid, and goes ahead only if it
 * then sees no other live one. The files of dead processes are simply ignored, so there is no lock to break.
 */

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout } from "node:timers/promises";

const renewalMs = 2_000;
/** A pid can be reused, as after a reboot, so a file that hasn't been renewed for this long needs a start time to count. */
const leaseMs = 30_000;

/** Returns what tells a process from a later one with its pid, or "" where there is no /proc. */
function readStartTime(pid) {
  try {
    return readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ")[19];
  } catch {
    return "";
  }
}

function isLive(folder, name) {
  const renewedAt = statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  try {
    process.kill(Number(name), 0);
  } catch (error) {
    if (error.code !== "EPERM") return false;
  }
  if (Math.abs(Date.now() - renewedAt) < leaseMs) return true;
  // A process that was suspended has missed its renewals, but will go on installing.
  try {
    const startTime = readFileSync(join(folder, name), "utf8");
    return startTime !== "" && startTime === readStartTime(name);
  } catch {
    return false;
  }
}

/**
 * Calls `install` once no other process is installing in `root`. It receives a function that adds a child process to the
 * holders of the lock, since npm keeps running if only its parent is killed.
 */
export async function withInstallLock(root, install) {
  const folder = join(root, ".workbook", "installing");
  const ownFile = join(folder, String(process.pid));
  mkdirSync(folder, { recursive: true });
  for (let attempt = 0; ; attempt++) {
    writeFileSync(ownFile, readStartTime(process.pid));
    if (!readdirSync(folder).some((name) => name !== String(process.pid) && isLive(folder, name))) break;
    rmSync(ownFile);
    if (attempt === 2) console.error("Waiting for another command to finish installing the packages.");
    await setTimeout(100 + 400 * Math.random());
  }
  const files = [ownFile];
  const renew = () => {
    for (const file of files) writeFileSync(file, readStartTime(basename(file)));
  };
  const timer = setInterval(renew, renewalMs);
  try {
    return await install((pid) => {
      files.push(join(folder, String(pid)));
      renew();
    });
  } finally {
    clearInterval(timer);
    for (const file of files) rmSync(file, { force: true });
  }
}
