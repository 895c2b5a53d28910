import { checkUnderLoad } from "#engine/testkit/index.ts";
import { type ClaimReader, checkClaims } from "#lib/harness";
import { earlySendMark } from "#lib/sim";
import type { DirectoryMessage, Exercise, ShardMap } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";

const firstMap: ShardMap = { version: 1, owners: { s0: "n1", s1: "n2", s2: "n1", s3: "n2" } };

function readVersion(message: DirectoryMessage): number {
  if (message.type === "MapReply") return message.map?.version;
  return message.type === "AssignReply" ? message.version : 0;
}

const versionClaims: ClaimReader<DirectoryMessage> = {
  onSend(to, message) {
    const version = readVersion(message);
    return {
      subject: "the map",
      clues: [String(version)],
      anomaly: anomalies.lostMapUpdate.citing({ ...message, mark: earlySendMark }).of("d"),
      action: `d told ${to} that the map is at version ${version}`,
      describeLoss(d) {
        const actual = d.ask("admin", { type: "GetMap" }, { type: "MapReply" })?.map.version ?? version;
        return actual < version
          ? `it returned version ${actual}. Expected a write and a sync before the ${message.type}`
          : undefined;
      },
    };
  },
};

/** The administrator sends each update without waiting for the last, as if that had succeeded. */
export function checkDirectoryLoad({ Directory }: Exercise): void {
  checkUnderLoad<DirectoryMessage>(() => {
    let nextVersion = firstMap.version;
    return {
      server: "d",
      nodes: { d: () => new Directory({ map: firstMap }) },
      peers: ["admin"],
      client: "admin",
      respond(message) {
        if (message.type === "AssignReply" && !message.done) nextVersion = message.version;
        return undefined;
      },
      operations: {
        update: (id) => [
          {
            request: {
              type: "Assign",
              shard: `s${id % 4}`,
              to: `n${id % 3}`,
              expectedVersion: nextVersion++,
            },
            reply: { type: "AssignReply" },
          },
        ],
        GetMap: () => [{ request: { type: "GetMap" }, reply: { type: "MapReply" } }],
      },
      invariants: [checkClaims(anomalies.lostMapUpdate, { d: versionClaims }, ["admin"])],
      timeoutMs: 1000,
    };
  });
}
