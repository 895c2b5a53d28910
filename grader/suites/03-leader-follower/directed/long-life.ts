import { checkLongLife, type LongLife, type SendAsPeer, varyNumber } from "#engine/testkit/index.ts";
import type {
  Entry,
  Exercise,
  FailoverMessage,
  Lsn,
  ReadRouterMessage,
  StreamMessage,
} from "#protocol/03-leader-follower";

const createEntry = (id: number): Entry => ({ key: `k${id % 10}`, value: id % 7 === 0 ? null : `v${id}` });

/** The follower catches up from the log in the first life, and from a snapshot in the second. */
export function checkLeaderLife(work: Exercise): void {
  checkLongLife<StreamMessage>(
    (send) => defineLeaderLife(work, 200, send),
    (send) => defineLeaderLife(work, 2, send),
  );
}

export function defineLeaderLife(
  { Leader }: Exercise,
  retainedEntries: number,
  send: SendAsPeer<StreamMessage>,
): LongLife<StreamMessage> {
  let flushed = 0;
  return {
    server: "n1",
    nodes: { n1: () => new Leader({ syncFollowers: 1, retainedEntries, entriesPerMessage: 8 }) },
    peers: ["n2", "c1"],
    client: "c1",
    poll: () => send("n2", { type: "StartReplication", after: flushed }),
    respond(message) {
      const before = flushed;
      if (message.type === "Snapshot") flushed = Math.max(flushed, message.lsn);
      if (message.type === "Entries" && message.after <= flushed)
        flushed = Math.max(flushed, message.after + message.entries.length);
      return flushed > before ? { type: "Status", flushed } : undefined;
    },
    operations: {
      write: (id) => [
        { request: { type: "Write", id, ...createEntry(id) }, reply: { type: "WriteAck", id } },
      ],
      read: (id) => [
        { request: { type: "Read", id, key: "k1", minLsn: 0 }, reply: { type: "ReadReply", id } },
      ],
    },
    outages: [
      { description: "nothing reached the follower n2", drops: (_message, _from, to) => to === "n2" },
      { description: "nothing from the follower n2 arrived", drops: (_message, from) => from === "n2" },
    ],
    timeoutMs: 200,
  };
}

/** The leader answers a StartReplication with entries in the first life, and with a snapshot in the second. */
export function checkFollowerLife(work: Exercise): void {
  checkLongLife<StreamMessage>(
    () => defineFollowerLife(work, false),
    () => defineFollowerLife(work, true),
  );
}

export function defineFollowerLife({ Follower }: Exercise, shipsSnapshots: boolean): LongLife<StreamMessage> {
  const log: Entry[] = [];
  const table = new Map<string, Entry>();
  const ship = (after: Lsn): StreamMessage =>
    shipsSnapshots && after < log.length
      ? {
          type: "Snapshot",
          lsn: log.length,
          rows: [...table.values()].filter(({ value }) => value !== null),
        }
      : { type: "Entries", after, entries: log.slice(after), logEnd: log.length };
  const read = (id: number, minLsn: Lsn, behind: boolean) =>
    ({
      request: { type: "Read", id, key: "k1", minLsn },
      reply: { type: "ReadReply", id },
      ok: { behind },
    }) as const;
  return {
    server: "n2",
    nodes: { n2: () => new Follower({ leader: "n1", retryMs: 50 }) },
    peers: ["n1", "c1"],
    client: "c1",
    respond: (message) => (message.type === "StartReplication" ? ship(message.after) : undefined),
    operations: {
      *"replicated write"(id) {
        const entry = createEntry(id);
        table.set(entry.key, entry);
        const lsn = log.push(entry);
        const isFlushed = (message: StreamMessage) =>
          (message.type === "Status" && message.flushed >= lsn) ||
          (message.type === "StartReplication" && message.after >= lsn);
        yield { from: ["n1"], request: ship(lsn - 1), reply: isFlushed };
        yield read(id, lsn, false);
      },
      "read that is too early": (id) => [read(id, log.length + 1_000, true)],
    },
    outages: [
      {
        description: "the leader n1 was unreachable",
        drops: (_message, from, to) => [from, to].includes("n1"),
      },
    ],
    losses: [{ operation: "replicated write", message: { type: "Entries" } }],
    timeoutMs: 600,
  };
}

export function checkReadRouterLife({ ReadRouter }: Exercise): void {
  checkLongLife<ReadRouterMessage>(() => {
    const lsnById = new Map<number, Lsn>();
    const lsnByServer = new Map<string, Lsn>();
    return {
      server: "r1",
      nodes: { r1: () => new ReadRouter({ leader: "n1", followers: ["n2"], retryMs: 100 }) },
      peers: ["n1", "n2"],
      respond(message, receiver) {
        const { id } = message;
        if (message.type === "Write") {
          lsnById.set(id, lsnById.get(id) ?? lsnById.size + 1);
          return { type: "WriteAck", id, lsn: lsnById.get(id) as Lsn };
        }
        if (message.type !== "Read") return undefined;
        const logEnd = lsnById.size;
        // The follower lags now and then.
        if (receiver === "n1" || id % 4 === 0) lsnByServer.set(receiver, logEnd);
        const lsn = lsnByServer.get(receiver) ?? 0;
        return { type: "ReadReply", id, behind: lsn < message.minLsn, value: null, lsn, logEnd };
      },
      operations: {
        write: (id) => [
          { request: { type: "Write", id, ...createEntry(id) }, reply: { type: "WriteAck", id } },
        ],
        read: (id) => [
          { request: { type: "Get", id, key: "x", maxLag: null }, reply: { type: "GetReply", id } },
        ],
      },
      outages: [{ description: "both servers were unreachable", drops: () => true }],
      losses: [{ operation: "write", message: { type: "Write" } }],
      timeoutMs: 400,
    };
  });
}

export function checkFailoverLife({ FailoverManager }: Exercise): void {
  const servers = ["n1", "n2", "n3"];
  const settings = { syncFollowers: 1, allowLoss: false, phaseTimeoutMs: 150, retryMs: 50 };
  const end = varyNumber(5, 2, 60);
  checkLongLife<FailoverMessage>(() => {
    let lastEpoch = 1;
    return {
      server: "m1",
      nodes: { m1: () => new FailoverManager({ coordinationService: "zk", servers, ...settings }) },
      peers: ["zk", ...servers],
      respond(message) {
        if (message.type === "RequestEpoch") return { type: "EpochGranted", epoch: ++lastEpoch };
        if (message.type === "Fence")
          return { type: "Fenced", epoch: message.epoch, log: [{ epoch: 1, end }] };
        if (message.type === "Promote") return { type: "Promoted", epoch: message.epoch };
        return message.type === "Follow" ? { type: "Following", epoch: message.epoch } : undefined;
      },
      operations: {
        failover: () => [
          { request: { type: "StartFailover" }, reply: { type: "FailoverDone" }, retryMs: 2_000 },
          { reply: { type: "Follow" } },
        ],
      },
      outages: [
        { description: "every EpochGranted was lost", drops: ({ type }) => type === "EpochGranted" },
        { description: "every Fenced was lost", drops: ({ type }) => type === "Fenced" },
        { description: "every Promoted was lost", drops: ({ type }) => type === "Promoted" },
        { description: "every Following was lost", drops: ({ type }) => type === "Following" },
      ],
      timeoutMs: 200,
      batchSize: 1,
    };
  });
}
