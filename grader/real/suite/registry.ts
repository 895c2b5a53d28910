import type { Exercise } from "#protocol/03-leader-follower";
import type * as queries from "#protocol/06-cross-shard-queries";
import type * as htap from "#protocol/15-htap";
import type * as documents from "#protocol/16-nosql-models";
import type { CompiledSubmission } from "../../compiler/compile-folder.ts";
import { instantiateSubmission } from "../../runner/worker/module-loader.ts";
import type { Doing } from "../node-runtime.ts";
import { columnScenes, playColumns } from "../postgres/htap/scenarios.ts";
import { playReplicas, replicaScenes } from "../postgres/replication/scenarios.ts";
import {
  chooseReplicas,
  chooseRowStore,
  chooseServers,
  chooseShards,
  replicaNames,
  rowStoreNames,
  type Servers,
  serverNames,
  shardNames,
} from "../postgres/servers.ts";
import { playShards, shardScenes } from "../postgres/sharding/scenarios.ts";
import { bindWork, coordinatorOf } from "../postgres/two-phase-commit/load-coordinator.ts";
import { scenes } from "../postgres/two-phase-commit/scenarios.ts";
import { choosePouch } from "../pouchdb/optional-packages.ts";
import { playPouch, pouchScenes } from "../pouchdb/scenarios.ts";
import type { SceneResult } from "./result.ts";
import { playAll } from "./run.ts";

/** What `npm run lab` plays of a chapter. */
export interface Play {
  readonly slug: string;
  readonly title: string;
  /** The learner's files that the scenes use, and what they are to them. */
  readonly files: readonly string[];
  readonly role: string;
  readonly servers: readonly string[];
  readonly scenes: readonly { readonly title: string }[];
  /** `named` is what WORKBOOK_POSTGRES says. */
  chooseServers(named: string | undefined): Servers;
  /** `work` is the learner's, and `doing` hears what it is called for. */
  play(servers: Servers, work: CompiledSubmission, doing: Doing): AsyncGenerator<SceneResult>;
}

export const plays: readonly Play[] = [
  {
    slug: "03-leader-follower",
    title: "03 Leader and followers on real servers",
    files: ["waiting.ts", "fork.ts"],
    role: "What is safe, and who leads next, is decided by",
    servers: replicaNames,
    scenes: replicaScenes,
    chooseServers: chooseReplicas,
    async *play(servers, work, doing) {
      await bindWork(work, doing);
      yield* playReplicas(servers, (await instantiateSubmission(work.slug)) as unknown as Exercise, doing);
    },
  },
  {
    slug: "06-cross-shard-queries",
    title: "06 Cross-shard queries on four real databases",
    files: ["route.ts", "rows.ts", "router.ts", "groups.ts", "join.ts"],
    role: "What each database is asked, and what becomes of its rows, is decided by",
    servers: shardNames,
    scenes: shardScenes,
    chooseServers: chooseShards,
    async *play(servers, work, doing) {
      await bindWork(work, doing);
      const given = (await import(`#protocol/${work.slug}`)) as typeof queries;
      yield* playShards(
        servers,
        (await instantiateSubmission(work.slug)) as unknown as queries.Exercise,
        given,
        doing,
      );
    },
  },
  {
    slug: "10-two-phase-commit",
    title: "10 Two-phase commit on a real database",
    files: ["coordinator.ts"],
    role: "The coordinator is",
    servers: serverNames,
    scenes,
    chooseServers,
    async *play(servers, work, doing) {
      yield* playAll(servers, await coordinatorOf(work, doing), doing);
    },
  },
  {
    slug: "15-htap",
    title: "15 Columns that follow a real database",
    files: ["columns.ts", "scan.ts", "store.ts", "chunks.ts", "reader.ts"],
    role: "What becomes of the changes of PostgreSQL, and when an answer is fresh, is decided by",
    servers: rowStoreNames,
    scenes: columnScenes,
    chooseServers: chooseRowStore,
    async *play(servers, work, doing) {
      await bindWork(work, doing);
      yield* playColumns(
        servers,
        (await instantiateSubmission(work.slug)) as unknown as htap.Exercise,
        doing,
      );
    },
  },
  {
    slug: "16-nosql-models",
    title: "16 NoSQL models with a real document database",
    files: ["revisions.ts"],
    role: "Which revisions stay, and which one wins, is decided by",
    servers: [],
    scenes: pouchScenes,
    chooseServers: choosePouch,
    async *play(_servers, work, doing) {
      await bindWork(work, doing);
      yield* playPouch((await instantiateSubmission(work.slug)) as unknown as documents.Exercise, doing);
    },
  },
];

export function playOf(slug: string): Play {
  const play = plays.find((it) => it.slug === slug);
  if (!play) throw new Error(`Nothing is played on real servers for ${slug}.`);
  return play;
}
