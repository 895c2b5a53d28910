/*
 * The road to the database: the systems that a learner runs for real. Its only source is a table in the preface, which
 * also reads well as plain Markdown. The cover repeats it, and client/progress.ts adds the reader's progress.
 */
import type { MarkdownIt, Token } from "markdown-it";
import { RawHtml } from "./html.ts";
import { createBlock, createText } from "./tokens.ts";

const headers = ["Chapter", "You run", "What it survives", "Where it stops"];

/** Replaces the table that has the road's headers with a list of stops. */
export function renderRoad(md: MarkdownIt): void {
  md.core.ruler.push("road", ({ tokens, env }) => {
    for (const [start, { type }] of tokens.entries()) {
      if (type !== "table_open") continue;
      const end = tokens.findIndex((token, i) => i > start && token.type === "table_close");
      const cells = tokens.slice(start, end).filter((token) => token.type === "inline");
      if (headers.some((header, i) => cells[i]?.content !== header)) continue;
      const render = (cell: Token) => md.renderer.render([cell], md.options, env);
      const rows: Token[][] = [];
      for (let i = headers.length; i < cells.length; i += headers.length)
        rows.push(cells.slice(i, i + headers.length));
      const road = createBlock(
        <figure class="road" aria-label="The road to your database">
          <ol>{rows.map((row) => renderStop(row, render))}</ol>
        </figure>,
        { figure: "road", searchable: rows.flatMap((row) => [createText("Chapter"), ...row]) },
      );
      tokens.splice(start, end - start + 1, road);
    }
  });
}

function renderStop(row: readonly Token[], render: (cell: Token) => string) {
  const [chapter = "", name = "", strength = "", limit = ""] = row.map(render);
  // A handout has lost its links to the chapters that it leaves out.
  const isIncluded = row[1]?.children?.some(({ type }) => type === "link_open");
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
