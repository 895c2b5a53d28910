// A process that makes the recordings of ./precompute.ts, and sends them to its parent. It is JavaScript, because it is what loads the rest.
import { join } from "node:path";
import { createServer } from "vite";

const [root] = process.argv.slice(2);
// A server and not `runnerImport`, because the recordings load more modules while they are made.
const server = await createServer({
  root,
  configFile: false,
  appType: "custom",
  optimizeDeps: { noDiscovery: true },
  server: { middlewareMode: true, hmr: false, ws: false, watch: null },
});
const { recordings } = await server.ssrLoadModule(join(import.meta.dirname, "precompute.ts"));
const recorded = Object.entries(await recordings(root));
process.send(recorded.map(([figure, answers]) => [figure, JSON.stringify(answers)]));
await server.close();
