import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { checkUnderLoad } from "#engine/testkit/index.ts";
import { checkClaims } from "#lib/harness";
import { earlySendMark, type Invariant, type NodeId } from "#lib/sim";
import type { Exercise, Lsn, StreamMessage } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { defineFollowerLife, defineLeaderLife } from "./long-life.ts";

/** Returns the invariant that a node can't lose an LSN that `readLsn` has found in one of its messages. */
function checkLsnClaims(
  self: NodeId,
  anomaly: DeclaredAnomaly,
  readLsn: (message: StreamMessage) => Lsn,
): Invariant {
  return checkClaims<StreamMessage>(
    anomaly,
    {
      [self]: {
        onSend(to, message) {
          const lsn = readLsn(message);
          if (!(lsn > 0)) return undefined;
          return {
            subject: "the log",
            clues: [String(lsn)],
            anomaly: anomaly.citing({ ...message, sender: self, mark: earlySendMark }).of(self),
            action: `${self} sent ${to} ${message.type}, which shows that it has LSN ${lsn}`,
            describeLoss(node) {
              const read = { type: "Read", id: 0, key: "k1", minLsn: 0 } as const;
              const actual = node.ask("c1", read, { type: "ReadReply", id: 0 })?.lsn ?? lsn;
              return actual < lsn
                ? `it was at LSN ${actual}. Expected a write and a sync before the ${message.type}`
                : undefined;
            },
          };
        },
      },
    },
    ["n1", "n2", "c1"],
  );
}

function readLeaderLsn(message: StreamMessage): Lsn {
  if (message.type === "Entries")
    return message.entries.length > 0 ? message.after + message.entries.length : 0;
  return "lsn" in message ? message.lsn : 0;
}

function readFollowerLsn(message: StreamMessage): Lsn {
  if (message.type === "Status") return message.flushed;
  return message.type === "StartReplication" ? message.after : 0;
}

export function checkLeaderLoad(work: Exercise): void {
  checkUnderLoad<StreamMessage>((send) => ({
    ...defineLeaderLife(work, 100, send),
    invariants: [checkLsnClaims("n1", anomalies.unstableLog, readLeaderLsn)],
  }));
}

export function checkFollowerLoad(work: Exercise): void {
  checkUnderLoad<StreamMessage>(() => ({
    ...defineFollowerLife(work, false),
    invariants: [checkLsnClaims("n2", anomalies.lostEntries, readFollowerLsn)],
  }));
}
