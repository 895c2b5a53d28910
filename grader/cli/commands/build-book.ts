import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { pluralize } from "#lib/trace";
import { folders, projectRoot } from "../../course/paths.ts";
import { parseArguments } from "../args.ts";

const folder = `${folders.state}/book`;

/** Builds the book as a static website. */
export async function command(args: string[]): Promise<number> {
  parseArguments("build:book", args, {}, 0);
  const { build } = await import("vite");
  await build({
    configFile: join(projectRoot, "grader/web/vite.config.ts"),
    configLoader: "native",
    logLevel: "warn",
  });
  const files = readdirSync(join(projectRoot, folder), { recursive: true, encoding: "utf8" });
  const stats = files
    .map((name) => statSync(join(projectRoot, folder, name)))
    .filter((stat) => stat.isFile());
  const size = (stats.reduce((sum, stat) => sum + stat.size, 0) / 1e6).toFixed(1);
  const pages = pluralize(files.filter((name) => name.endsWith(".html")).length, "page");
  console.log(`The book is in ${folder}: ${pages}, ${size} MB. Any web server can host it.`);
  return 0;
}
