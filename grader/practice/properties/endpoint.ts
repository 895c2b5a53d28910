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

/** The body of a request to check properties. */
export interface PropertyRequest {
  /** The current content of the learner's properties.ts. */
  readonly text: string;
  /** The IDs of the parts to check, such as "12.1". */
  readonly parts: readonly string[];
}

/** One JSON line of the streamed response: the summary for a part, or an error message about the file. */
export type PropertyResponse = CheckSummary | string;

/**
 * Creates the middleware through which the book's editor checks properties. `GET /properties/12-raft.json` returns the
 * starter text, and `POST` to the same URL saves the learner's file and streams the results.
 */
export function createPropertiesEndpoint(root: string): Connect.NextHandleFunction {
  return async (request, response, next) => {
    const [, slug = ""] = /^\/properties\/([\w-]+)\.json$/.exec(request.url ?? "") ?? [];
    if (!existsSync(suitePath(root, slug, "properties.ts"))) return next();
    response.setHeader("content-type", "application/json");
    if (request.method !== "POST") return response.end(JSON.stringify(buildStarterText(root, slug)));
    // Browsers always send Origin with a POST, and earlier middleware has already rejected foreign origins.
    if (request.headers.origin === undefined) return next();
    const send = (result: PropertyResponse) => response.write(`${JSON.stringify(result)}\n`);
    try {
      const body = JSON.parse(await text(request)) as PropertyRequest;
      const path = learnerPropertiesPath(root, slug);
      writeFileAtomic(path, body.text);
      const grader = await Grader.open({ root });
      // Stop the workers if the learner leaves the page or the server shuts down.
      response.once("close", () => grader.killWorkers());
      try {
        for await (const result of checkLearnerFile(grader, slug, body.parts, path)) send(result);
      } finally {
        await grader.close();
      }
    } catch (error) {
      if (!(error instanceof UsageError)) return next(error);
      send(error.message);
    }
    response.end();
  };
}
