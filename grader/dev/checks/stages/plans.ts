import type { StagePlan } from "./partial-solution.ts";

/** The order in which a learner writes the reference solution of each staged part, by file. */
export const stagePlans: { readonly [part: string]: { readonly [file: string]: StagePlan } } = {
  "01.2": { "client.ts": { given: ["constructor"], 1: ["*"], 3: [/this.lastRequestId = /, /ctx.disk/] } },
  "02.7": { "budgeted-client.ts": { 1: ["*"] }, "shedding-server.ts": { 2: ["*"] } },
  "03.7": {
    "failover.ts": {
      given: ["constructor", "#enter", "#sendRequests"],
      1: ["*"],
      2: [/if \(message.epoch > /],
      3: [
        /const record/,
        /if \(!record/,
        /this.#\w+ = record/,
        /this.#enter\(ctx, record/,
        /ctx.disk.set\("epoch/,
        /ctx.disk.sync/,
      ],
      4: [
        /if \(this.#logs.size === 0/,
        /if \(!hasQuorum \|\|/,
        /if \(possibleLoss/,
        /this.#chooseLeader\(ctx, true/,
      ],
    },
  },
  "04.2": {
    "storage.ts": { 1: ["storeIfNewer"] },
    "replica.ts": {
      given: ["constructor", "onMessage", "onTimer"],
      1: ["#send"],
      2: ["#onRequest", "#sendToReplicas", /this.#incarnation =/, /ctx.disk.set\("incarnation/],
      3: [
        "#onRetry",
        "#needsAllReplicas",
        "#members",
        "#onReadReply",
        "#finishRead",
        "#replyToRead",
        "#startWrite",
        "#onAck",
        "#replyToWrite",
        "#onTimeout",
      ],
      later: [
        /this.#sendToFallbacks/,
        /this.#repair/,
        /if \(request.type === "Delete/,
        /operation.row = this.#config.writeBack/,
      ],
    },
  },
  "05.4": { "directory.ts": { 1: ["Directory"], 2: ["Router"] } },
  "05.5": {
    "server.ts": {
      given: [
        "constructor",
        "onMessage",
        "stateKey",
        "rowKey",
        "sessionKey",
        "readState",
        "writeState",
        "listShards",
        "readRows",
        "readSessions",
      ],
      1: ["onStart", "#serve"],
      2: ["*", /for \(const shard of listShards/, /if \(state === "sending"/],
      3: ["#onRows", "#onHandover", "#admitTransfer", "#activate"],
    },
    "controller.ts": { given: ["constructor", "onMessage"], 4: ["*"] },
  },
  "06.4": {
    "indexer.ts": { 1: ["*"], 2: ["#continueFind"], 3: [/ctx.setTimer/, /ctx.cancelTimer/, "onTimer"] },
  },
  "10.2": {
    "participant.ts": {
      given: ["constructor", "onMessage", "onTimer"],
      1: ["*"],
      3: [/for \(const key of/, /ctx.disk.sync/],
      later: ["#queryCoordinator", "#queryPeers", "#onInquire"],
    },
  },
  "12.1": {
    "election.ts": {
      1: ["isQuorum", "isUpToDate"],
      2: ["lastEntry", "resetElectionTimer", "stepDown", "onRequestVote"],
      3: ["*"],
      4: [/sendToAll/, /ctx.cancelTimer/],
      later: [/save\(/, /if \(.*\) save\(/, /if \(raft.config.preVote/],
    },
    "replication.ts": { 4: ["onHeartbeatTimeout", "sendToAll"] },
  },
  "12.2": {
    "replication.ts": {
      1: ["majorityIndex"],
      2: ["onAppendEntries", "reply", "mergeEntries", "findHintIndex", "applyCommitted"],
      3: ["*"],
      later: [
        /if \(.*\) save\(/,
        /ctx.disk.sync/,
        /recordLeaderContact/,
        /recordReply/,
        /stepDownIfRemoved/,
        /if \(entry.type === "Configuration/,
        /if \(mayChangeMembers/,
        /let mayChangeMembers/,
        /mayChangeMembers =/,
        /if \(prevLogTerm === undefined/,
      ],
    },
  },
  "12.6": { "flow.ts": { 1: ["*"] } },
  "13.7": {
    "fenced-store.ts": { 1: ["*"] },
    "lock-service.ts": { 2: ["*"] },
    "lock-worker.ts": { 3: ["*"] },
  },
  "14.4": {
    "gateway.ts": {
      1: ["#onTimestamp", "#read", "#runStatements", "#onReply", "#advance", "commandFor"],
      2: ["#retry", /if \(type === "WriteConflict" \|\|/],
      later: [
        "#startStep",
        "#onLocked",
        "#resolveLocks",
        /if \(type === "Committed" \|\|/,
        /if \(txn.interactive\?.isolation/,
      ],
    },
  },
  "15.3": {
    "store.ts": { 1: ["*"], 2: [/const \{ mergeThreshold/, /const mergeAll/, /if \(disk.log.end - /] },
    "row-groups.ts": { 1: ["*"], 2: ["merge", "readRowGroup"] },
  },
  "18.7": {
    "log-writer.ts": {
      given: ["toSegmentKey", "constructor"],
      1: ["*"],
      2: [
        "#get",
        "#putBatch",
        /for \(const key of reply/,
        /const after/,
        /if \(reply.hasMore/,
        /this.#get/,
        /this.#fetched.set\(reply.key, reply/,
        /this.#recovered.push/,
        /this.#waiting.push/,
        /this.#putBatch/,
        /for \(const \[i,/,
        /if \(timer === "interval/,
        /this.#nextOffset/,
      ],
      3: [
        /this.#status = "fenced/,
        /this.#pending.clear/,
        /for \(const \{ seq \} of/,
        /const request = this.#pending.get\(timer/,
        /if \(request\) this/,
        /ctx.setTimer\(request/,
        /ctx.cancelTimer/,
      ],
    },
  },
};
