import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Connect, ViteDevServer } from "vite";
import { chapterPath, folders } from "../../course/paths.ts";
import type { QuizQuestion } from "../../course/question.ts";
import type { BookPages } from "../pages/pages.ts";

/** Creates the development server's middleware for pages, the search index, quiz questions and images. */
export function servePages(
  server: ViteDevServer,
  pages: BookPages,
  root: string,
): Connect.NextHandleFunction {
  const jsonRoutes = new Map<string, () => string | Promise<string>>([
    ["search.json", () => pages.buildSearchIndex()],
  ]);
  for (const name of pages.listNames())
    jsonRoutes.set(`questions/${name}.json`, async () => JSON.stringify(await loadQuestions(root, name)));
  return async (request, response, next) => {
    try {
      const path = decodeURIComponent((request.url ?? "/").split(/[?#]/)[0] ?? "/").slice(1) || "index.html";
      const name = path.endsWith(".html") ? path.slice(0, -".html".length) : undefined;
      const route = jsonRoutes.get(path);
      if (name !== undefined) {
        const exists = pages.listNames().includes(name);
        response.statusCode = exists ? 200 : 404;
        response.setHeader("content-type", "text/html; charset=utf-8");
        // A missing page is usually an unreleased chapter, so show the cover, which lists the available ones.
        response.end(
          await server.transformIndexHtml(`/${name}.html`, await pages.renderHtml(exists ? name : "index")),
        );
      } else if (route) {
        response.setHeader("content-type", "application/json");
        response.end(await route());
      } else if (/^images\/\w[\w-]*\.\w+$/.test(path) && existsSync(chapterPath(root, path))) {
        if (path.endsWith(".svg")) response.setHeader("content-type", "image/svg+xml");
        response.end(readFileSync(chapterPath(root, path)));
      } else next();
    } catch (error) {
      next(error);
    }
  };
}

/**
 * Loads a chapter's quiz questions. They are defined in TypeScript, so this needs tsx, which is imported lazily to keep
 * startup fast.
 */
async function loadQuestions(root: string, slug: string): Promise<QuizQuestion[]> {
  const { register } = await import("tsx/esm/api");
  register();
  const path = pathToFileURL(join(root, folders.grader, "practice/quiz/for-web.ts")).href;
  const { generateWebQuestions } = (await import(path)) as typeof import("../../practice/quiz/for-web.ts");
  return await generateWebQuestions(root, slug);
}
