import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { NodeId } from "#lib/sim";

/** Nothing here is for other machines. */
export const loopback = "127.0.0.1";

/** The ports of all machines. */
export interface PortMap {
  readonly [id: NodeId]: number;
}

/** What is wrong on the way to another machine. */
export interface LinkFault {
  readonly isCut?: boolean;
  readonly delayMs?: number;
  /** The share of the messages that are lost, from 0 to 1. */
  readonly lossRate?: number;
}

/** A machine that stands still must not fill the memory of the others. */
const maxBufferedBytes = 4_000_000;
const reconnectMs = 50;

/**
 * The messages between machines: a line of JSON each, over a TCP connection for each direction. What can't be sent now is lost, as on any
 * network. Call `open` when the node is ready to hear.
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

/** Another program may have found the port. It gets no further. */
function parseEnvelope(line: string): readonly [from?: NodeId, message?: unknown] {
  try {
    const envelope: unknown = JSON.parse(line);
    return Array.isArray(envelope) ? (envelope as [NodeId, unknown]) : [];
  } catch {
    return [];
  }
}
