import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Connect, ViteDevServer } from "vite";
import { chapterPath } from "../../course/paths.ts";
import type { QuizQuestion } from "../../course/question.ts";
import type { Pages } from "../pages/pages.ts";

/** Pages, the search's index, and images. */
export function served(server: ViteDevServer, pages: Pages, root: string): Connect.NextHandleFunction {
  const answers = new Map<string, () => string | Promise<string>>([["search.json", () => pages.search()]]);
  for (const name of pages.names())
    answers.set(`questions/${name}.json`, async () => JSON.stringify(await questionsOf(root, name)));
  return async (request, response, next) => {
    try {
      const path = decodeURIComponent((request.url ?? "/").split(/[?#]/)[0] ?? "/").slice(1) || "index.html";
      const name = path.endsWith(".html") ? path.slice(0, -".html".length) : undefined;
      const answer = answers.get(path);
      if (name !== undefined) {
        const isHere = pages.names().includes(name);
        response.statusCode = isHere ? 200 : 404;
        response.setHeader("content-type", "text/html; charset=utf-8");
        // A page that is not there is mostly a chapter to come: the cover shows what there is.
        response.end(
          await server.transformIndexHtml(`/${name}.html`, await pages.html(isHere ? name : "index")),
        );
      } else if (answer) {
        response.setHeader("content-type", "application/json");
        response.end(await answer());
      } else if (/^images\/\w[\w-]*\.\w+$/.test(path) && existsSync(chapterPath(root, path))) {
        if (path.endsWith(".svg")) response.setHeader("content-type", "image/svg+xml");
        response.end(readFileSync(chapterPath(root, path)));
      } else next();
    } catch (error) {
      next(error);
    }
  };
}

/** Questions come from the chapter's own TypeScript. What reads it loads here, because no page needs it before its reader has come to the end. */
async function questionsOf(root: string, slug: string): Promise<QuizQuestion[]> {
  const { register } = await import("tsx/esm/api");
  register();
  const path = pathToFileURL(join(root, "grader/practice/quiz/for-web.ts")).href;
  const { questionsForWeb } = (await import(path)) as typeof import("../../practice/quiz/for-web.ts");
  return await questionsForWeb(root, slug);
}
