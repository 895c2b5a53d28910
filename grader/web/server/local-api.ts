import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { Connect, HtmlTagDescriptor, Plugin } from "vite";
import { compile } from "../../compiler/compile-folder.ts";
import { isFolder, type Overlay } from "../../compiler/overlay.ts";
import { listChapters } from "../../course/chapters.ts";
import { exercisePath, statePath } from "../../course/paths.ts";
import type { QuizQuestion } from "../../course/question.ts";
import { onOwnCode } from "../../practice/quiz/on-submission.ts";
import { QuizProgress } from "../../practice/quiz/progress-store.ts";
import { formatDay } from "../../practice/quiz/spaced-repetition.ts";
import { readReport, writeFileAtomic } from "../../report/json.ts";
import { buildVariantOverlay } from "../../variants/variants.ts";
import { type Reading, type ReadSection, withSection } from "./reading-progress.ts";

/** What the page is told: a file that was saved, or a new report of `npm run grade`. */
const events = ["work", "report"].map((name) => `workbook:${name}`);

/** Tells the page that it is at home, and hands on what Vite's socket says, as events of the window. */
const bridge: HtmlTagDescriptor = {
  tag: "script",
  attrs: { type: "module" },
  children: `import { createHotContext } from "/@vite/client";
const hot = createHotContext("/home");
for (const name of ${JSON.stringify(events)}) hot.on(name, (detail) => dispatchEvent(new CustomEvent(name, { detail })));`,
  injectTo: "head-prepend",
};

/**
 * Makes a server of Vite's the home of a reader's files: the page reads and writes exercises/, runs what stands there, and hears
 * what other programs save.
 */
export function localApiPlugin(root: string): Plugin {
  return {
    name: "workbook:home",
    apply: "serve",
    transformIndexHtml: {
      order: "post",
      handler: (html) => ({ html: html.replace("<html ", "<html data-home "), tags: [bridge] }),
    },
    configureServer(server) {
      const report = statePath(root, "report.json");
      server.watcher.add([exercisePath(root), report]);
      const onReport = (file: string) => file === report && server.ws.send("workbook:report", {});
      server.watcher.on("add", onReport).on("change", onReport);
      server.middlewares.use(rejectCrossOrigin);
      server.middlewares.use(files(root));
      server.middlewares.use(ownQuestions(root));
    },
    hotUpdate: {
      // The page asks for the new code at once, so everything else must know of it by then.
      order: "post",
      handler({ file, server }) {
        const folders = ["exercises", "lib", "solutions", "grader"].map((name) => join(root, name));
        if (this.environment.name === "client" && folders.some((folder) => file.startsWith(folder)))
          server.ws.send("workbook:work", { file: file.slice(root.length + 1) });
      },
    },
  };
}

/** Where GitHub shows what listens on a port of a codespace, in which a class can open the handout; undefined elsewhere. */
export function getForwardedHost(port: number | undefined): string | undefined {
  const { CODESPACE_NAME: name, GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN: domain } = process.env;
  return name && domain ? `${name}-${port}.${domain}` : undefined;
}

/** Answers only the book's own pages: any other site that the reader visits could ask this machine as well. */
export const rejectCrossOrigin: Connect.NextHandleFunction = (request, response, next) => {
  const { host = "", origin } = request.headers;
  const forwarded = getForwardedHost(request.socket?.localPort);
  const site = request.headers["sec-fetch-site"];
  const isLink = request.headers["sec-fetch-mode"] === "navigate" && request.method === "GET";
  const isOurs =
    (/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host) || host === forwarded) &&
    (origin === undefined || origin === `http://${host}` || origin === `https://${forwarded}`) &&
    (site !== "cross-site" || isLink);
  if (isOurs) return next();
  response.statusCode = 403;
  response.end("The book answers only its own pages, at the address that npm start shows.\n");
};

/**
 * `GET /exercises/05-partitioning.json` and `PUT /exercises/05-partitioning/hash.ts` for the editor, `GET /compiled/05-partitioning/exercises.json`
 * for the figures, `GET /report.json` for the points of the last `npm run grade`, `/quiz-progress.json` for what the reader
 * has foreseen, and `/reading.json` for the sections that were read.
 */
function files(root: string): Connect.NextHandleFunction {
  return async (request, response, next) => {
    const { url = "", method } = request;
    const answer = (value: unknown) => {
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify(value));
    };
    try {
      if (url === "/report.json") return answer(scoresIn(root));
      if (url === "/quiz-progress.json") {
        const memory = new QuizProgress(root);
        if (method === "POST") {
          const { id, isRight } = JSON.parse(await text(request)) as { id: string; isRight: boolean };
          memory.recordAnswer(id, isRight, formatDay(new Date()));
        }
        return answer(memory.reviews);
      }
      if (url === "/reading.json") {
        if (method !== "POST") return answer(readingIn(root));
        const read = JSON.parse(await text(request)) as ReadSection;
        writeFileAtomic(readingPath(root), JSON.stringify(withSection(readingIn(root), read)));
        return response.end();
      }
      const [, worked = "", whose = ""] = /^\/compiled\/([\w-]+)\/([\w/-]+)\.json$/.exec(url) ?? [];
      if (worked !== "") {
        const layers = findOverlay(root, worked, whose);
        return answer(layers ? compile(worked, layers) : null);
      }
      const [, slug = "", file] = /^\/exercises\/(\d\d-[\w-]+)(?:\.json|\/([\w-]+\.ts))$/.exec(url) ?? [];
      const folder = exercisePath(root, slug);
      if (slug === "" || !existsSync(folder)) return next();
      if (file === undefined) {
        const names = readdirSync(folder).filter((name) => /^[\w-]+\.ts$/.test(name));
        const texts = names.map((name) => [name, readFileSync(join(folder, name), "utf8")]);
        return answer(Object.fromEntries(texts));
      }
      if (method !== "PUT" || request.headers.origin === undefined) return next();
      writeFileAtomic(join(folder, file), await text(request));
      response.end();
    } catch (error) {
      next(error);
    }
  };
}

/** `POST /own-question/12-raft.json` with a question: the same one about a run of the reader's code, or null if there is no such run. */
function ownQuestions(root: string): Connect.NextHandleFunction {
  return async (request, response, next) => {
    const [, slug] = /^\/own-question\/([\w-]+)\.json$/.exec(request.url ?? "") ?? [];
    const isFromPage = request.method === "POST" && request.headers.origin !== undefined;
    if (!slug || !isFromPage || !listChapters(root).includes(slug)) return next();
    try {
      const [own = null] = await onOwnCode(root, slug, [JSON.parse(await text(request)) as QuizQuestion]);
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify(own));
    } catch (error) {
      // Not to `next`, because Vite would lay the error over a page that can go on with the ordinary question.
      response.statusCode = 500;
      response.end(String(error));
    }
  };
}

/** `exercises`, `solutions` or `wrong/NAME`. A handout has no solutions. */
export function findOverlay(root: string, slug: string, whose: string): Overlay | undefined {
  const [kind = "", name] = whose.split("/");
  if (!isFolder(join(root, name ? "solutions" : kind, slug))) return undefined;
  return name ? buildVariantOverlay(root, slug, name) : [join(root, kind, slug)];
}

const readingPath = (root: string) => statePath(root, "reading-progress.json");

/** What was read. A file that can't be read tells nothing, and is written anew. */
function readingIn(root: string): Reading {
  try {
    return JSON.parse(readFileSync(readingPath(root), "utf8")) as Reading;
  } catch {
    return {};
  }
}

function scoresIn(root: string): object[] {
  const chapters = readReport(root)?.chapters ?? [];
  return chapters.flatMap(({ parts }) => parts.map(({ part, points }) => ({ part, points })));
}
