// CommonJS, because a thread starts faster without the loader of modules.
const { closeSync, openSync, readFileSync, writeSync } = require("node:fs");
const { parentPort, workerData } = require("node:worker_threads");

const { shared, parent, beatMs } = workerData;
let { file } = workerData;
const [site, idle, sandbox] = [0, 1, 2];
const seen = new Int32Array(shared);
let open;

// Another suite may have another folder.
parentPort.on("message", (next) => {
  if (next === file) return;
  if (open !== undefined) closeSync(open);
  [file, open] = [next, undefined];
});

// What sandboxes have had, beat by beat, while the fork waited for them.
const theirs = { pid: 0, cpuMs: 0, seenMs: 0, idleMs: 0, bytes: 0 };

function stateOf(pid) {
  const [, state, ...numbers] = /\) (\S) (.*)$/s
    .exec(readFileSync(`/proc/${pid}/stat`, "latin1"))[0]
    .split(" ");
  // Ticks of 10 ms, and pages of 4 KiB.
  return {
    isIdle: state !== "R",
    cpuMs: 10 * (Number(numbers[10]) + Number(numbers[11])),
    bytes: 4096 * Number(numbers[20]),
  };
}

/** The process that a fork has started leads to others, of which the last one has the work. */
function lastOf(pid) {
  const [child] = readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").split(" ");
  return child ? lastOf(child) : pid;
}

function lookAfter(pid) {
  const isNew = theirs.pid !== pid;
  theirs.pid = pid;
  theirs.bytes = 0;
  if (pid === 0) return;
  try {
    const { isIdle, cpuMs, bytes } = stateOf(lastOf(pid));
    // What it had before this wait has been charged, or was another's.
    const sinceMs = isNew ? 0 : cpuMs - theirs.seenMs;
    theirs.cpuMs += sinceMs;
    if (!isNew && isIdle && sinceMs === 0) theirs.idleMs += beatMs;
    theirs.seenMs = cpuMs;
    theirs.bytes = bytes;
  } catch {
    // It has ended, and the fork will notice.
  }
}

// Where the work was at the last beats, the latest one first. Work that hangs in one call is always at the same place.
let places = [];
const [fewBeats, manyBeats] = [5, 20];

/** The place where the work was seen most often; -1 if it did not move. */
function oftenAt() {
  places = [seen[site], ...places].slice(0, manyBeats);
  if (new Set(places.slice(0, fewBeats)).size < 2) return -1;
  const timesAt = (place) => places.filter((other) => other === place).length;
  return places.reduce((often, place) => (timesAt(place) > timesAt(often) ? place : often));
}

function beat() {
  if (process.ppid !== parent) process.kill(process.pid, "SIGKILL");
  lookAfter(seen[sandbox]);
  const { user, system } = process.cpuUsage();
  const pulse = [
    seen[site],
    Math.round((user + system) / 1000 + theirs.cpuMs),
    seen[idle] * beatMs + theirs.idleMs,
    process.memoryUsage.rss() + theirs.bytes,
    oftenAt(),
  ];
  try {
    open ??= openSync(file, "w");
    writeSync(open, pulse.join(" ").padEnd(60), 0);
  } catch {
    // The run is over and its folder is gone, so no answer is needed.
  }
}

beat();
setInterval(beat, beatMs);
