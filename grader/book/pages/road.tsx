/*
 * The road to the database: the systems that a learner runs for real. Its only source is a table in the preface, which
 * also reads well as plain Markdown. The cover repeats it, and client/progress.ts adds the reader's progress.
 */
import type { MarkdownIt } from "markdown-it";
import { RawHtml, renderBlock } from "./html.ts";

const headers = ["Chapter", "You run", "What it survives", "Where it stops"];

/** Replaces the table that has the road's headers with a list of stops. */
export function renderRoad(md: MarkdownIt): void {
  md.core.ruler.push("road", ({ tokens, Token, env }) => {
    for (const [start, { type }] of tokens.entries()) {
      if (type !== "table_open") continue;
      const end = tokens.findIndex((token, i) => i > start && token.type === "table_close");
      const cells = tokens.slice(start, end).filter((token) => token.type === "inline");
      if (headers.some((header, i) => cells[i]?.content !== header)) continue;
      const html = cells.map(({ children }) => md.renderer.renderInline(children ?? [], md.options, env));
      const stops = [];
      for (let i = headers.length; i < html.length; i += headers.length)
        stops.push(renderStop(html.slice(i, i + headers.length)));
      const road = new Token("html_block", "", 0);
      road.content = renderBlock(
        <figure class="road" aria-label="The road to your database">
          <ol>{stops}</ol>
        </figure>,
      );
      tokens.splice(start, end - start + 1, road);
    }
  });
}

function renderStop([chapter = "", name = "", strength = "", limit = ""]: readonly string[]) {
  // A handout has lost its links to the chapters that it leaves out.
  const isIncluded = name.includes("<a ");
  return (
    <li data-stop={isIncluded ? chapter : undefined}>
      <p class="road-number">
        <span class="visually-hidden">Chapter </span>
        {chapter}
      </p>
      <div class="road-parts" aria-hidden="true" />
      <p class="road-name">
        <RawHtml html={name} />
      </p>
      <p>
        <RawHtml html={strength} />{" "}
        <span class="road-limit">
          <RawHtml html={limit} />
        </span>
      </p>
      <p class="road-status">{isIncluded ? "" : "Not in this handout"}</p>
    </li>
  );
}

/** Returns the road in a page's HTML, or "" if it has none. */
export function findRoad(html: string): string {
  return /<figure class="road".*?<\/figure>/s.exec(html)?.[0] ?? "";
}
