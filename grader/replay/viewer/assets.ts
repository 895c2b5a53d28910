import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundleViewer } from "../../build/bundle-cache.mjs";

export interface PageParts {
  readonly script: string;
  readonly style: string;
}

/** The colors and fonts, as variables of CSS. */
export function look(): string {
  return readFileSync(join(import.meta.dirname, "client/theme.css"), "utf8");
}

let parts: Promise<PageParts> | undefined;

/** The script and the style of every picture. */
export function pageParts(): Promise<PageParts> {
  parts ??= makeParts();
  return parts;
}

async function makeParts(): Promise<PageParts> {
  const style = look() + readFileSync(join(import.meta.dirname, "client/page.css"), "utf8");
  if (/<\/style/i.test(style)) throw new Error("the page's style would end its own element");
  const script = readFileSync(await bundleViewer(), "utf8");
  if (/<\/script|<!--/i.test(script)) throw new Error("the page's script would end its own element");
  return { script, style };
}
