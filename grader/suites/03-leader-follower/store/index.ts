import { type CompositeProgram, createCompositeNode, NodeComponent } from "#cluster/composite-node.ts";
import type { CustomRequest, StoreDefinition, StoreNodeConfig } from "#cluster/stores/store.ts";
import { type AnyNode, app } from "#lib/sim";
import type { Exercise, Read, Write } from "#protocol/03-leader-follower";

/** The node that leads both databases. */
export const leader = "n1";
/** The names of the two databases. */
export const databases = ["async", "sync"];

/** A client's message to one of the databases. Its output is the server's reply. */
export interface DatabaseCall {
  readonly database: string;
  readonly message: Readonly<Read | Write>;
}

function createProgram({ modules, self, members }: StoreNodeConfig): CompositeProgram {
  const { Leader, Follower } = modules["03-leader-follower"] as Exercise;
  const isLeader = self === leader;
  const components = databases.map((name) => {
    const node = isLeader
      ? new Leader({ syncFollowers: name === "sync" ? 1 : 0, retainedEntries: 100, entriesPerMessage: 10 })
      : new Follower({ leader, retryMs: 300 });
    return new NodeComponent(node as AnyNode, {
      name,
      peers: members,
      onOutput: (ctx, output, client) => ctx.send(app, { type: "Done", client, output }),
    });
  });
  return {
    components,
    status: {
      type: "NodeStatus",
      text: isLeader ? "is the leader" : `follows ${leader}`,
      rank: Number(isLeader),
      isReady: true,
    },
    onRequest(ctx, request) {
      const { client, input } = request as CustomRequest<DatabaseCall>;
      const { database, message } = input.custom;
      components[databases.indexOf(database)]!.receive(ctx, client, message);
    },
  };
}

/** Chapter 03's log shipping, asynchronous and synchronous side by side. `Follower` has no epochs, so none is ever promoted. */
export const store: StoreDefinition = {
  slug: "03-leader-follower",
  language: "custom",
  nodeCount: 3,
  minNodes: { count: 2, reason: "replication needs at least 2 processes, a leader and a follower." },
  topology: "n1 leads two databases, async and sync. The other nodes follow both.",
  requires: { "03-leader-follower": ["03.3", "03.4"] },
  createNode: (config) => createCompositeNode(() => createProgram(config)),
};
