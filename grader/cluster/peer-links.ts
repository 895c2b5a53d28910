import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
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
/** The size of a challenge, and of the HMAC that answers it. */
const handshakeBytes = 32;

/**
 * The transport between nodes: newline-delimited JSON over one TCP connection per direction. Delivery is best effort,
 * and a message is dropped if its connection is down. Call `open` once the node is ready to receive.
 *
 * Any local program can reach a node's port, or take it over while the node is down. So before a connection carries a message,
 * each end proves that it knows the cluster's secret, without revealing it.
 */
export class PeerLinks {
  readonly #self: NodeId;
  readonly #ports: PortMap;
  readonly #secret: string;
  readonly #sockets = new Map<NodeId, Socket>();
  /** The messages that a slow link is holding, oldest first. */
  readonly #delayed = new Set<{ readonly to: NodeId; readonly line: string }>();
  #linkFaults: { readonly [to: NodeId]: LinkFault } = {};

  constructor(self: NodeId, ports: PortMap, secret: string) {
    this.#self = self;
    this.#ports = ports;
    this.#secret = secret;
  }

  async open(onMessage: (from: NodeId, message: unknown) => void): Promise<void> {
    const server = createServer({ noDelay: true }, (socket) => {
      socket.on("error", () => {});
      this.#authenticate(socket, () => {
        const lines = createInterface({ input: socket });
        // The interface repeats the socket's errors, such as a reset by a peer that was killed.
        lines.on("error", () => {});
        lines.on("line", (line) => {
          const [from, message] = parseEnvelope(line);
          if (from !== undefined) onMessage(from, message);
        });
      });
    });
    await once(server.listen(this.#ports[this.#self], loopback), "listening");
    for (const to in this.#ports) if (to !== this.#self) this.#connect(to);
  }

  /** Lists the peers that this node has a connection to, whatever faults have been injected. */
  listConnected(): NodeId[] {
    return [...this.#sockets].flatMap(([id, socket]) => (socket.readyState === "open" ? id : []));
  }

  /** A link that is no longer slow delivers what it was holding, so that the user's next request doesn't overtake it. */
  setFaults(linkFaults: { readonly [to: NodeId]: LinkFault }): void {
    this.#linkFaults = linkFaults;
    for (const held of this.#delayed)
      if (!linkFaults[held.to]?.delayMs && this.#delayed.delete(held)) this.#write(held.to, held.line);
  }

  send(to: NodeId, message: unknown): void {
    const { isCut, delayMs = 0, lossRate = 0 } = this.#linkFaults[to] ?? {};
    if (isCut || Math.random() < lossRate) return;
    const line = `${JSON.stringify([this.#self, message])}\n`;
    if (delayMs === 0) return this.#write(to, line);
    const held = { to, line };
    this.#delayed.add(held);
    setTimeout(() => this.#delayed.delete(held) && this.#write(to, line), delayMs);
  }

  #authenticate(socket: Socket, onSuccess: () => void): void {
    // An answer names both ends, so it can't be sent back or passed on to another connection.
    const here = `${socket.localAddress}:${socket.localPort}`;
    const there = `${socket.remoteAddress}:${socket.remotePort}`;
    const sign = (from: string, to: string, bytes: Buffer) =>
      createHmac("sha256", this.#secret).update(`${from} ${to} `).update(bytes).digest();
    const challenge = randomBytes(handshakeBytes);
    const expected = sign(there, here, challenge);
    socket.write(challenge);
    let hasAnswered = false;
    const onReadable = (): void => {
      const received: Buffer | null = socket.read(handshakeBytes);
      if (received === null) return;
      if (!hasAnswered) {
        hasAnswered = true;
        socket.write(sign(here, there, received));
        return onReadable();
      }
      socket.off("readable", onReadable);
      if (received.length === handshakeBytes && timingSafeEqual(received, expected)) onSuccess();
      else socket.destroy();
    };
    socket.on("readable", onReadable);
  }

  #write(to: NodeId, line: string): void {
    const socket = this.#sockets.get(to);
    if (socket?.readyState !== "open" || socket.writableLength >= maxBufferedBytes) return;
    // The messages that one batch of events has for a peer share a system call, and then a sync at that peer.
    if (!socket.writableCorked) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    socket.write(line);
  }

  #connect(to: NodeId): void {
    const socket = connect({ port: this.#ports[to]!, host: loopback, noDelay: true });
    socket.on("connect", () => this.#authenticate(socket, () => this.#sockets.set(to, socket.resume())));
    socket.on("error", () => {});
    socket.on("close", () => setTimeout(() => this.#connect(to), reconnectMs));
  }
}

/** Parses a `[sender, message]` line. Returns an empty tuple for the partial line of a peer that was killed while writing. */
function parseEnvelope(line: string): readonly [from?: NodeId, message?: unknown] {
  try {
    return JSON.parse(line);
  } catch {
    return [];
  }
}
