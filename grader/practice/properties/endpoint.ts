import { existsSync } from "node:fs";
import { text } from "node:stream/consumers";
import type { Connect } from "vite";
import { UsageError } from "../../course/chapters.ts";
import { suitePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { Grader } from "../../runner/grader.ts";
import { checkLearnerFile, learnerPropertiesPath } from "./learner-file.ts";
import { buildStarterText } from "./starter.ts";
import type { CheckSummary } from "./summary.ts";

/** What the page asks for. */
export interface PropertyRequest {
  /** properties.ts, as the learner has it now. */
  readonly text: string;
  /** "12.1" */
  readonly parts: readonly string[];
}

/** What the page hears, a line of JSON each: what came of a part, or a sentence about what is wrong with the file. */
export type PropertyResponse = CheckSummary | string;

/**
 * `npm run properties` for the book's pages: `GET /properties/12-raft.json` for the file that a learner begins with, and `POST` to keep the learner's
 * file and try it.
 */
export function createPropertiesEndpoint(root: string): Connect.NextHandleFunction {
  return async (request, response, next) => {
    const [, slug = ""] = /^\/properties\/([\w-]+)\.json$/.exec(request.url ?? "") ?? [];
    if (!existsSync(suitePath(root, slug, "properties.ts"))) return next();
    response.setHeader("content-type", "application/json");
    if (request.method !== "POST") return response.end(JSON.stringify(buildStarterText(root, slug)));
    // Every browser names the page that asks, and another page's requests have been refused before.
    if (request.headers.origin === undefined) return next();
    const say = (said: PropertyResponse) => response.write(`${JSON.stringify(said)}\n`);
    try {
      const asked = JSON.parse(await text(request)) as PropertyRequest;
      const path = learnerPropertiesPath(root, slug);
      writeFileAtomic(path, asked.text);
      const grader = await Grader.open({ root });
      // The reader has left the page, or the book is ended.
      response.once("close", () => grader.killWorkers());
      try {
        for await (const said of checkLearnerFile(grader, slug, asked.parts, path)) say(said);
      } finally {
        await grader.close();
      }
    } catch (error) {
      if (!(error instanceof UsageError)) return next(error);
      say(error.message);
    }
    response.end();
  };
}
