import { readSync } from "node:fs";
import { join } from "node:path";
import { app } from "#lib/sim";
import { FileDiskError } from "#real-time/file-disk.ts";
import { streamOutput } from "#real-time/output-limiter.ts";
import { isFullDisk } from "#support/full-disk.ts";
import { listen } from "./api/listener.ts";
import type { RequestExecutor } from "./api/store-client.ts";
import { DatabaseInspector } from "./commit/inspector.ts";
import { serveController } from "./controller-main.ts";
import { NodeHost } from "./node-host.ts";
import type {
  ClusterNodeConfig,
  NodeProcessConfig,
  NodeProcessMessage,
  SupervisorMessage,
} from "./node-protocol.ts";
import { PeerLinks } from "./peer-links.ts";
import { createEngineClient } from "./sql/engine-relay.ts";
import { knownLayout } from "./sql/key-layout.ts";
import { loadStore } from "./stores/registry.ts";
import { hasClientPorts } from "./stores/store.ts";

/*
 * The entry point of a node process. It runs one node with a file-backed disk, connects it to its peers over TCP,
 * listens for clients, and reports to the supervisor over IPC.
 */

const metricsIntervalMs = 500;
const output = streamOutput((line) => sendToSupervisor({ type: "printed", line }));

// Ctrl-C signals the whole process group. Ignore it, and let the supervisor shut this process down.
for (const signal of ["SIGINT", "SIGHUP"] as const) process.on(signal, () => {});
process.on("disconnect", () => process.exit());
process.on("uncaughtException", exitWithException);
process.once("message", (config: NodeProcessConfig) => {
  const start = "controller" in config ? serveController(config, exitWithError) : run(config);
  start.catch(exitWithException);
});

function sendToSupervisor(message: NodeProcessMessage): void {
  if (process.connected) process.send?.(message);
}

function exitAfterSending(message: NodeProcessMessage): void {
  output.reportDropped();
  process.send?.(message, () => process.exit(1));
}

/** Reports a fatal error to the supervisor, and exits. */
function exitWithError(reason: string): void {
  exitAfterSending({ type: "crashed", reason });
}

/** Reports an error from outside the submission. A failure of the disk or of a system call needs no stack trace. */
function exitWithException(error: unknown): void {
  if (!(error instanceof Error)) return exitWithError(String(error));
  if (isFullDisk(error.cause ?? error)) exitAfterSending({ type: "disk full", reason: error.message });
  else if (error instanceof FileDiskError) exitAfterSending({ type: "disk failed", reason: error.message });
  else if ("port" in error && "code" in error && error.code === "EADDRINUSE")
    exitAfterSending({ type: "port busy", reason: `another program has taken its port, ${error.port}` });
  else exitWithError("syscall" in error ? error.message : String(error.stack));
}

/**
 * Blocks the event loop until the supervisor writes a byte or exits. As with SIGSTOP, which Windows lacks, no timer
 * fires in the meantime, connections stay open, and incoming messages queue up in the kernel.
 */
function blockUntilResumed(): void {
  const standardInput = 0;
  if (readSync(standardInput, Buffer.alloc(1)) === 0) process.exit();
}

async function inspect(
  host: NodeHost,
  inspector: DatabaseInspector,
  { inspect: query, ledGroup, queryId }: Extract<SupervisorMessage, { inspect: unknown }>,
): Promise<void> {
  const [start] = knownLayout.ranges.findLast(([, group]) => group === ledGroup) ?? [];
  if (start !== undefined) {
    // A new leader may not have applied what its predecessor committed, but it must before it serves a read. This one
    // is of an unused key below any later split, and brings its own timestamp, because the oracle may be down.
    const startTs = 1 / (queryId + 1);
    const interactive = { isolation: "snapshot", startTs, priorityTs: startTs } as const;
    const response = await host.createClient()({
      sql: [{ type: "Select", table: `${start}!`, id: "unused" }],
      interactive,
    });
    if (!("output" in response)) return;
  }
  sendToSupervisor({ type: "answer", queryId, answer: inspector.inspect(query) });
}

async function run(config: ClusterNodeConfig): Promise<void> {
  const { self, peerPorts, clientPorts, folder } = config;
  // Compaction replaces the disk with a new file, which must be private too.
  process.umask(0o077);
  const links = new PeerLinks(self, peerPorts, config.peerSecret);
  let holdId = 0;
  const inspector = new DatabaseInspector(({ isHeld, startTs }) => {
    if (!isHeld) return;
    const message = { type: "held", holdId, progress: inspector.listProgress(startTs) } as const;
    // The phase may depend on a write of the current batch, so wait until that has been synced.
    process.nextTick(sendToSupervisor, message);
  });
  const host = await NodeHost.start({
    inspector,
    config,
    self,
    members: config.members,
    disk: join(folder, `${self}.disk`),
    send: (to, message) => links.send(to, message),
    onStatus: (status) => sendToSupervisor({ type: "status", status }),
    onReport: (report) => sendToSupervisor({ type: "report", report }),
    onFault: exitWithError,
  });
  const { runtime, disk } = host;
  await links.open((from, message) => runtime.receive(from, message));
  const store = await loadStore(config.slug);
  const features = store.getFeatures?.((part) => config.implemented.includes(part)) ?? {};
  const createClient = (): RequestExecutor => {
    const execute = host.createClient();
    return async (request) => {
      const response = await execute(request);
      if ("output" in response && "sql" in request)
        return { ...response, progress: inspector.listProgress(request.interactive?.startTs) };
      if (!("leader" in response)) return response;
      return { port: response.leader === null ? null : (clientPorts[response.leader] ?? null) };
    };
  };
  const engine = createEngineClient(sendToSupervisor);
  const storeInterface = store.language === "SQL" ? { engine: engine.transport } : { features };
  if (hasClientPorts(store) && !config.refusesClients)
    await listen(clientPorts[self]!, config.password, storeInterface, createClient);
  process.on("message", (message: SupervisorMessage) => {
    if ("linkFaults" in message) links.setFaults(message.linkFaults);
    else if ("listLinks" in message)
      sendToSupervisor({ type: "answer", queryId: message.queryId, answer: links.listConnected() });
    else if ("pause" in message) blockUntilResumed();
    else if ("engineCallId" in message) engine.onReply(message);
    else if ("outages" in message) {
      host.outages = message.outages;
      knownLayout.ranges = message.ranges;
    } else if ("inspect" in message) void inspect(host, inspector, message);
    else if ("execute" in message) {
      const { execute, queryId } = message;
      void createClient()(execute).then((answer) => sendToSupervisor({ type: "answer", queryId, answer }));
    } else if ("hold" in message) {
      holdId = message.hold.id;
      inspector.holdAfter(message.hold.after);
    } else runtime.receive(app, message.instruction);
  });
  sendToSupervisor({ type: "ready" });
  setInterval(() => {
    const { user, system } = process.cpuUsage();
    const cpuMs = Math.round((user + system) / 1_000);
    sendToSupervisor({
      type: "metrics",
      metrics: { syncs: disk.syncCount, messages: runtime.sentCount, cpuMs },
    });
  }, metricsIntervalMs);
}
