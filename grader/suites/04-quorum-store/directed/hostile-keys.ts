import { checkHostileKeys, type KeyedStore } from "#engine/testkit/index.ts";
import type { Exercise, ReadReply } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { baseConfig } from "../scenarios/rows.ts";
import { operationMs, ReplicaHarness } from "./replica-harness.ts";

/** n1 is the only replica and also the coordinator, so its disk has the records of both roles. */
export function checkReplicaKeys({ Replica }: Exercise): void {
  const createStore = (): KeyedStore => {
    const n1 = new ReplicaHarness(Replica, { ...baseConfig, replicas: ["n1"], w: 1, r: 1 });
    const run = (type: "Put" | "Get", key: string, value?: string) => {
      n1.allSent.length = 0;
      const id = n1.submit(type, key, value);
      for (let ms = 0; ms < operationMs && !n1.findReply(id); ms++) n1.advance(1);
      return n1.findReply(id);
    };
    // Deletes come in 04.4, so a value stands in for them.
    const deleted = "(deleted)";
    return {
      write: (key, value) => run("Put", key, value ?? deleted),
      read(key) {
        const value = (run("Get", key) as ReadReply | undefined)?.value;
        return value === deleted ? null : value;
      },
      reload: () => n1.crashAndRestart("all"),
      observe: () => [...n1.node.bufferedDisk.records.keys()],
    };
  };
  checkHostileKeys(anomalies.keyCollision, createStore, anomalies.lostWrite);
}
