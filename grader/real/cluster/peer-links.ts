import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { NodeId } from "#lib/sim";

/** The address that every listener binds to, so that a cluster is unreachable from other machines. */
export const loopback = "127.0.0.1";

/** Maps each node's ID to a TCP port. */
export interface PortMap {
  readonly [id: NodeId]: number;
}

/** The injected faults on the one-way link to a peer. */
export interface LinkFault {
  readonly isCut?: boolean;
  readonly delayMs?: number;
  /** The probability that a message is dropped, from 0 to 1. */
  readonly lossRate?: number;
}

/** The send buffer limit per peer. Further messages are dropped, so a paused peer can't exhaust the sender's memory. */
const maxBufferedBytes = 4_000_000;
const reconnectMs = 50;

/**
 * The transport between nodes: newline-delimited JSON over one TCP connection per direction. Delivery is best effort,
 * and a message is dropped if its connection is down. Call `open` once the node is ready to receive.
 */
export class PeerLinks {
  readonly #self: NodeId;
  readonly #ports: PortMap;
  readonly #sockets = new Map<NodeId, Socket>();
  #linkFaults: { readonly [to: NodeId]: LinkFault } = {};

  constructor(self: NodeId, ports: PortMap) {
    this.#self = self;
    this.#ports = ports;
  }

  async open(onMessage: (from: NodeId, message: unknown) => void): Promise<void> {
    const server = createServer((socket) => {
      socket.on("error", () => {});
      const lines = createInterface({ input: socket });
      lines.on("line", (line) => {
        const [from, message] = parseEnvelope(line);
        if (from !== undefined && from in this.#ports) onMessage(from, message);
        else socket.destroy();
      });
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject).listen(this.#ports[this.#self], loopback, resolve);
    });
    for (const to in this.#ports) if (to !== this.#self) this.#connect(to);
  }

  setFaults(linkFaults: { readonly [to: NodeId]: LinkFault }): void {
    this.#linkFaults = linkFaults;
  }

  send(to: NodeId, message: unknown): void {
    const { isCut, delayMs = 0, lossRate = 0 } = this.#linkFaults[to] ?? {};
    if (isCut || Math.random() < lossRate) return;
    const line = `${JSON.stringify([this.#self, message])}\n`;
    if (delayMs > 0) setTimeout(() => this.#write(to, line), delayMs);
    else this.#write(to, line);
  }

  #write(to: NodeId, line: string): void {
    const socket = this.#sockets.get(to);
    if (socket?.readyState === "open" && socket.writableLength < maxBufferedBytes) socket.write(line);
  }

  #connect(to: NodeId): void {
    const socket = connect({ port: this.#ports[to]!, host: loopback, noDelay: true });
    this.#sockets.set(to, socket);
    socket.on("error", () => {});
    socket.on("close", () => setTimeout(() => this.#connect(to), reconnectMs));
  }
}

/** Parses a `[sender, message]` line. Returns an empty tuple for anything else, such as traffic from a stray client. */
function parseEnvelope(line: string): readonly [from?: NodeId, message?: unknown] {
  try {
    const envelope: unknown = JSON.parse(line);
    return Array.isArray(envelope) ? (envelope as [NodeId, unknown]) : [];
  } catch {
    return [];
  }
}
