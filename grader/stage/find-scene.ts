import type { Scene } from "./scene.ts";

/** Each scene is loaded on demand in the book, and is part of the bundle in the standalone viewer. */
const loaders: { readonly [slug: string]: () => Promise<{ readonly scene: Scene }> } = {
  "01-first-node": () => import("./scenes/01-first-node.ts"),
  "02-why-distribute": () => import("./scenes/02-why-distribute.ts"),
  "03-leader-follower": () => import("./scenes/03-leader-follower.ts"),
  "04-quorum-store": () => import("./scenes/04-quorum-store.ts"),
  "05-partitioning": () => import("./scenes/05-partitioning.ts"),
  "06-cross-shard-queries": () => import("./scenes/06-cross-shard-queries.ts"),
  "07-cap": () => import("./scenes/07-cap.ts"),
  "08-clocks": () => import("./scenes/08-clocks.ts"),
  "09-consistency-models": () => import("./scenes/09-consistency-models.ts"),
  "10-two-phase-commit": () => import("./scenes/10-two-phase-commit.ts"),
  "11-paxos": () => import("./scenes/11-paxos.ts"),
  "12-raft": () => import("./scenes/12-raft.ts"),
  "13-replicated-kv": () => import("./scenes/13-replicated-kv.ts"),
  "14-distributed-sql": () => import("./scenes/14-distributed-sql.ts"),
  "15-htap": () => import("./scenes/15-htap.ts"),
  "16-nosql-models": () => import("./scenes/16-nosql-models.ts"),
  "17-failures-and-rebalancing": () => import("./scenes/17-failures-and-rebalancing.ts"),
  "18-from-one-node-to-many": () => import("./scenes/18-from-one-node-to-many.ts"),
  "19-your-database": () => import("./scenes/19-your-database.ts"),
};

/**
 * Returns a chapter's default scene, or undefined if it has none. The chapter may be given by anything that starts with
 * its number, such as its slug, a part or a replay string.
 */
export async function findScene(chapter: string): Promise<Scene | undefined> {
  const slug = Object.keys(loaders).find((candidate) => candidate.slice(0, 2) === chapter.slice(0, 2));
  return slug === undefined ? undefined : (await loaders[slug]?.())?.scene;
}
