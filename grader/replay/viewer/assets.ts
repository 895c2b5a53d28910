import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundleViewer } from "../../build/bundle-cache.mjs";

/** The script and stylesheet that are inlined into every trace viewer page. */
export interface ViewerAssets {
  readonly script: string;
  readonly style: string;
}

/** Returns the shared colors and fonts as CSS custom properties. */
export function readThemeCss(): string {
  return readFileSync(join(import.meta.dirname, "client/theme.css"), "utf8");
}

let cachedAssets: Promise<ViewerAssets> | undefined;

/** Returns the viewer's script and stylesheet, bundling the script on first use. */
export function loadViewerAssets(): Promise<ViewerAssets> {
  cachedAssets ??= readAssets();
  return cachedAssets;
}

async function readAssets(): Promise<ViewerAssets> {
  const style = readThemeCss() + readFileSync(join(import.meta.dirname, "client/page.css"), "utf8");
  if (/<\/style/i.test(style))
    throw new Error("The viewer's stylesheet can't be inlined: it contains </style");
  const script = readFileSync(await bundleViewer(), "utf8");
  if (/<\/script|<!--/i.test(script))
    throw new Error("The viewer's script can't be inlined: it contains </script or <!--");
  return { script, style };
}
