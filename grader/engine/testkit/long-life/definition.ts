/* What a part says about its service, for a long life and for a load. */
import type { AnyNode, Invariant, NodeId } from "#lib/sim";

/** Selects among the messages that reach clients and peers, by some of their fields or by a predicate. */
export type MessageMatcher<Message> = Partial<Message> | ((message: Message, receiver: NodeId) => boolean);

/** One request of an operation, and the wait for its reply. */
export interface ClientStep<Message> {
  /** Without one, the step only waits. */
  readonly request?: Message;
  /** The senders. A node's ID stands for its application, which sends to that node. Others send to the server. */
  readonly from?: readonly NodeId[];
  readonly reply: MessageMatcher<Message>;
  /** The replies that count as service. By default, all do. */
  readonly ok?: MessageMatcher<Message>;
  /** Makes the client resend the request until it has a reply, even after the operation has timed out. The delay doubles. */
  readonly retryMs?: number;
}

/** Returns the steps of the operation with this unique, increasing ID. A generator receives each step's reply. */
export type ClientOperation<Message> = (id: number) => Iterable<ClientStep<Message>, unknown, Message>;

/** A fault that lasts while many operations are tried. It must be one that the part's stub allows. */
export interface LongOutage<Message> {
  /** A clause in the past tense, such as "n2 and n3 were unreachable". */
  readonly description: string;
  drops?(message: Message, from: NodeId, to: NodeId): boolean;
  /** The peers whose messages wait until the end, for a part in which none is lost. */
  readonly paused?: readonly NodeId[];
  /** The nodes that are down. Leave out the server, since a restart would cure it. */
  readonly crashed?: readonly NodeId[];
  /** Whether a quorum survives it, so that the system must keep serving meanwhile. */
  readonly isSurvivable?: boolean;
  /** How many times longer it is than usual, with as many times the operations. @default 1 */
  readonly scale?: number;
  begin?(): void;
  end?(): void;
}

/** A message that a retry must make up for. One operation loses the first such message on each link. */
export interface MessageLoss<Message> {
  /** The noun of that operation. */
  readonly operation: string;
  readonly message: Partial<Message> & { readonly type: string };
}

/** A system, and its clients' operations. */
export interface ServingSystem<Message> {
  /** The node that gets the requests. */
  readonly server: NodeId;
  readonly nodes: { readonly [id: NodeId]: () => AnyNode };
  /** The clients and peers that the test plays, besides each node's application. */
  readonly peers?: readonly NodeId[];
  /** The sender of a step that names none. @default the server's application */
  readonly client?: NodeId;
  /** Sees each message that reaches a peer or an application, before the operations do, and returns its reply, if any. */
  respond?(message: Message, receiver: NodeId): Message | undefined;
  /** Runs once the nodes have started. */
  start?(): void;
  /** Returns whether a load may begin, if the system needs a moment to start. */
  isReady?(): boolean;
  /** Runs every `timeoutMs`, for a peer that polls. */
  poll?(): void;
  /** The kinds of operation, each under a noun, such as "read". Give each path through the code its own. */
  readonly operations: { readonly [noun: string]: ClientOperation<Message> };
  /** What must hold after every event. */
  readonly invariants?: readonly Invariant[];
  /** The longest wait between two batches of operations. It must exceed any timeout of the server's. */
  readonly timeoutMs: number;
}

/** A system with its outages. */
export interface LongLife<Message> extends ServingSystem<Message> {
  readonly outages: readonly LongOutage<Message>[];
  /** What the system must still make up for after each phase of its life. */
  readonly losses?: readonly MessageLoss<Message>[];
  /** The number of operations of each kind in a batch. @default 12 */
  readonly batchSize?: number;
  /** The number of operations of each kind in an outage. Twice as many precede the first. @default 132 */
  readonly outageSize?: number;
}

/** Sends a message from a peer to the server, or from a node's application to that node. */
export type SendAsPeer<Message> = (from: NodeId, message: Message) => void;
