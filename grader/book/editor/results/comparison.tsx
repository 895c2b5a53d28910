import { Fragment } from "preact";
import { useEffect, useState } from "preact/hooks";
import { waitForScores } from "#book/client/progress.ts";
import { highlightTypeScript } from "#book/pages/highlight-code.tsx";
import type { PartComparison } from "#engine/report/compare-part.ts";

/** Fetches the comparison, or the sentence that says why there is none. */
async function fetchComparison(chapter: string, part: string): Promise<PartComparison | string> {
  try {
    await waitForScores();
    const response = await fetch(`./comparison/${chapter}/${part}.json`);
    return response.ok ? await response.json() : await response.text();
  } catch {
    return "The book's server isn't responding. Run npm start again.";
  }
}

/** Renders the reader's code for a part and ours, function by function. Only a clone's server has ours. */
export function Comparison({ chapter, part }: { readonly chapter: string; readonly part: string }) {
  const [comparison, setComparison] = useState<PartComparison | string>("Loading…");
  useEffect(() => {
    fetchComparison(chapter, part).then(setComparison);
  }, []);
  if (typeof comparison === "string") return <p role="status">{comparison}</p>;
  const { rows, note } = comparison;
  return (
    <div>
      <p>Yours passes, so read ours as a second opinion. {note}</p>
      {rows.map(({ file, title, yours, ours }) => (
        <Fragment key={`${file} ${title}`}>
          <h3>
            {title} <small>in {file}</small>
          </h3>
          <CodeListing label="Yours" code={yours} />
          <CodeListing label="Ours" code={ours} />
        </Fragment>
      ))}
    </div>
  );
}

function CodeListing({ label, code }: { readonly label: string; readonly code: string }) {
  return (
    <div>
      <p class="eyebrow">{label}</p>
      {code === "" ? <p>None</p> : <pre>{highlightTypeScript(code)}</pre>}
    </div>
  );
}
