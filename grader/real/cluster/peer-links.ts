import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { NodeId } from "#lib/sim";

/** Nothing here is for other machines. */
export const loopback = "127.0.0.1";

/** The ports of all machines. */
export interface Ports {
  readonly [id: NodeId]: number;
}

/** What is wrong on the way to another machine. */
export interface LinkFault {
  readonly isCut?: boolean;
  readonly lateMs?: number;
  /** The share of the messages that are lost, from 0 to 1. */
  readonly lost?: number;
}

/** A machine that stands still must not fill the memory of the others. */
const mostWaitingBytes = 4_000_000;
const reconnectMs = 50;

/**
 * The messages between machines: a line of JSON each, over a TCP connection for each direction. What can't be sent now is lost, as on any
 * network. Call `open` when the node is ready to hear.
 */
export class Links {
  readonly #self: NodeId;
  readonly #ports: Ports;
  readonly #sockets = new Map<NodeId, Socket>();
  #troubles: { readonly [to: NodeId]: LinkFault } = {};

  constructor(self: NodeId, ports: Ports) {
    this.#self = self;
    this.#ports = ports;
  }

  async open(hear: (from: NodeId, message: unknown) => void): Promise<void> {
    const server = createServer((socket) => {
      socket.on("error", () => {});
      const lines = createInterface({ input: socket });
      lines.on("line", (line) => {
        const [from, message] = lettersIn(line);
        if (from !== undefined && from in this.#ports) hear(from, message);
        else socket.destroy();
      });
    });
    await new Promise<void>((done, failed) => {
      server.once("error", failed).listen(this.#ports[this.#self], loopback, done);
    });
    for (const to in this.#ports) if (to !== this.#self) this.#connect(to);
  }

  trouble(troubles: { readonly [to: NodeId]: LinkFault }): void {
    this.#troubles = troubles;
  }

  send(to: NodeId, message: unknown): void {
    const { isCut, lateMs = 0, lost = 0 } = this.#troubles[to] ?? {};
    if (isCut || Math.random() < lost) return;
    const line = `${JSON.stringify([this.#self, message])}\n`;
    if (lateMs > 0) setTimeout(() => this.#write(to, line), lateMs);
    else this.#write(to, line);
  }

  #write(to: NodeId, line: string): void {
    const socket = this.#sockets.get(to);
    if (socket?.readyState === "open" && socket.writableLength < mostWaitingBytes) socket.write(line);
  }

  #connect(to: NodeId): void {
    const socket = connect({ port: this.#ports[to]!, host: loopback, noDelay: true });
    this.#sockets.set(to, socket);
    socket.on("error", () => {});
    socket.on("close", () => setTimeout(() => this.#connect(to), reconnectMs));
  }
}

/** Another program may have found the port. It gets no further. */
function lettersIn(line: string): readonly [from?: NodeId, message?: unknown] {
  try {
    const letter: unknown = JSON.parse(line);
    return Array.isArray(letter) ? (letter as [NodeId, unknown]) : [];
  } catch {
    return [];
  }
}
