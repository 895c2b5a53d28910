// The heartbeat thread; see heartbeat.ts. It is CommonJS because a thread starts faster without the ES module loader.
const { closeSync, openSync, readFileSync, writeSync } = require("node:fs");
const { dirname } = require("node:path");
const { parentPort, workerData } = require("node:worker_threads");

const { shared, parentPid, intervalMs, fullDiskErrnos, fullDiskPrefix } = workerData;
let { file } = workerData;
const locationSlot = 0;
const idleSlot = 1;
const sandboxSlot = 2;
const allowanceSlot = 3;
const slots = new Int32Array(shared);
let descriptor;

// Each attempt has its own folder, so the main thread sends a new path for every suite.
parentPort.on("message", (next) => {
  if (next === file) return;
  if (descriptor !== undefined) closeSync(descriptor);
  file = next;
  descriptor = undefined;
});

// The resources that sandboxes used while the worker was waiting for them. They are charged to the worker.
const sandboxUsage = { pid: 0, cpuMs: 0, lastCpuMs: 0, idleMs: 0, bytes: 0 };

function readProcessStats(pid) {
  const [, state, ...numbers] = /\) (\S) (.*)$/s
    .exec(readFileSync(`/proc/${pid}/stat`, "latin1"))[0]
    .split(" ");
  // /proc reports CPU time in ticks of 10 ms, and memory in pages of 4 KiB.
  return {
    isIdle: state !== "R",
    cpuMs: 10 * (Number(numbers[10]) + Number(numbers[11])),
    bytes: 4096 * Number(numbers[20]),
  };
}

/** Follows the chain of wrapper processes, such as bubblewrap, down to the one that runs the submission. */
function findLeafProcess(pid) {
  const [child] = readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").split(" ");
  return child ? findLeafProcess(child) : pid;
}

function sampleSandbox(pid) {
  const isNew = sandboxUsage.pid !== pid;
  sandboxUsage.pid = pid;
  sandboxUsage.bytes = 0;
  if (pid === 0) return;
  try {
    const { isIdle, cpuMs, bytes } = readProcessStats(findLeafProcess(pid));
    // On the first sample of a sandbox, its earlier CPU time has already been charged or belongs to another suite.
    const deltaMs = isNew ? 0 : cpuMs - sandboxUsage.lastCpuMs;
    sandboxUsage.cpuMs += deltaMs;
    if (!isNew && isIdle && deltaMs === 0) sandboxUsage.idleMs += intervalMs;
    sandboxUsage.lastCpuMs = cpuMs;
    sandboxUsage.bytes = bytes;
  } catch {
    // The sandbox has exited. The main thread will find out when it reads from the pipe.
  }
}

// The most recent samples of the submission's location, newest first.
let samples = [];
const stuckWindow = 5;
const sampleWindow = 20;

/** Takes a sample and returns the most frequent location, or -1 if the latest samples are identical. */
function sampleHotLocation() {
  samples = [slots[locationSlot], ...samples].slice(0, sampleWindow);
  if (new Set(samples.slice(0, stuckWindow)).size < 2) return -1;
  const countSamples = (location) => samples.filter((other) => other === location).length;
  return samples.reduce((hottest, location) =>
    countSamples(location) > countSamples(hottest) ? location : hottest,
  );
}

function writeHeartbeat() {
  // Windows never reparents a process, but there Node itself kills the children of a process that dies.
  if (process.ppid !== parentPid) process.kill(process.pid, "SIGKILL");
  sampleSandbox(slots[sandboxSlot]);
  const { user, system } = process.cpuUsage();
  const fields = [
    slots[locationSlot],
    Math.round((user + system) / 1000 + sandboxUsage.cpuMs),
    slots[idleSlot] * intervalMs + sandboxUsage.idleMs,
    process.memoryUsage.rss() + sandboxUsage.bytes,
    sampleHotLocation(),
    slots[allowanceSlot],
  ];
  try {
    descriptor ??= openSync(file, "w");
    writeSync(descriptor, fields.join(" ").padEnd(60), 0);
  } catch (error) {
    // Any other error means that the run has finished and its folder has been deleted.
    if (error.code !== "ENOSPC" && !fullDiskErrnos.includes(error.errno)) return;
    // Without a heartbeat, the watchdog can't enforce the limits. See disk-failure.ts.
    writeSync(2, `\n${fullDiskPrefix}${dirname(file)}\n`);
    process.kill(process.pid, "SIGKILL");
  }
}

writeHeartbeat();
setInterval(writeHeartbeat, intervalMs);
