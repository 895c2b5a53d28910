const list = (terms: string) => terms.trim().split(/,\s+/);

/**
 * The standard terms that each chapter must name where it teaches the idea, so that its readers can go on to the
 * literature. Matching ignores case and punctuation, and accepts any ending: "replica" also matches "replicas".
 */
export const requiredTerms: { readonly [slug: string]: readonly string[] } = {
  "01-first-node": list(`
    RPC, idempotent, idempotency key, at-least-once, at-most-once, exactly-once, exponential backoff,
    jitter, timeout, durable, fsync, safety, liveness, crash-stop, crash-recovery, asynchronous,
    partially synchronous, Byzantine, fault-toleran, linearizability, partial failure, Two Generals`),
  "02-why-distribute": list(`
    vertical scaling, horizontal scaling, latency, throughput, percentile, availability zone,
    utilization, Little's law, coordinated omission, Amdahl's law, SLO, goodput`),
  "03-leader-follower": list(`
    replica, single-leader, multi-leader, leaderless, read replica, synchronous, asynchronous,
    write-ahead log, WAL, replication lag, stale read, failover, split brain, fencing, epoch, RPO, RTO,
    chain replication`),
  "04-quorum-store": list(`
    leaderless, quorum, replication factor, read repair, tombstone, hinted handoff, sloppy quorum,
    anti-entropy, Merkle tree, last write wins, ABD`),
  "05-partitioning": list(`
    shard, hash partitioning, range partitioning, consistent hashing, virtual node, hot spot,
    preference list`),
  "06-cross-shard-queries": list(`
    shard key, scatter-gather, pushdown, secondary index, tail latency, optimistic concurrency control,
    broadcast join, hash join, hedged request`),
  "07-cap": list(`
    multi-leader, CAP theorem, network partition, CP, AP, PACELC, CRDT, strong eventual consistency,
    conflict resolution, PN-Counter, OR-Set, escrow`),
  "08-clocks": list(`
    happens-before, causality, logical clock, Lamport clock, vector clock, version vector,
    hybrid logical clock, clock skew, drift, NTP, monotonic clock, wall clock, TrueTime, commit wait,
    external consistency`),
  "09-consistency-models": list(`
    eventual consistency, strong consistency, read-your-writes, monotonic reads, session guarantee,
    causal consistency, sequential consistency, linearization point`),
  "10-two-phase-commit": list(`
    ACID, atomicity, isolation, serializability, conflict serializab, two-phase commit, 2PC, in doubt,
    single point of failure, two-phase locking, presumed abort, saga`),
  "11-paxos": list(`
    consensus, proposer, acceptor, learner, ballot, Multi-Paxos, FLP, total order broadcast, livelock`),
  "12-raft": list(`
    leader election, term, heartbeat, split vote, election restriction, log compaction,
    membership change, PreVote, CheckQuorum`),
  "13-replicated-kv": list(`
    state machine replication, compare-and-swap, lease, fencing token, coordination service, ReadIndex,
    linearizab`),
  "14-distributed-sql": list(`
    NewSQL, MVCC, snapshot isolation, isolation level, read committed, repeatable read, dirty read,
    lost update, write skew, phantom, strict serializability, SSI, Percolator, timestamp oracle,
    deadlock, wound-wait`),
  "15-htap": list(`
    OLTP, OLAP, HTAP, column store, change data capture, disaggregated storage, run-length encoding,
    zone map`),
  "16-nosql-models": list(`
    document store, wide-column, LSM tree, SSTable, memtable, compaction, write amplification,
    Bloom filter, B-tree`),
  "17-failures-and-rebalancing": list(`
    failure detector, SWIM, gossip, GC pause, rebalancing, consistency level, erasure coding,
    phi accrual, incarnation number`),
  "18-from-one-node-to-many": list(`
    dual write, backfill, migration, cutover, managed service, serverless, vendor lock-in,
    total cost of ownership`),
  "19-your-database": list(`
    state machine replication, Multi-Raft, replica placement, leader cache, head-of-line blocking,
    deposed leader, Jepsen, list-append, ambiguous commit, end-to-end argument, exactly-once,
    reconciliation loop, disruptive server`),
};
