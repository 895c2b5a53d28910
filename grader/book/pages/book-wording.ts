/**
 * Rewrites a chapter's Markdown for a reader who has the book's editor instead of a terminal.
 *
 * `<span data-book="in the book">on GitHub</span>` gives a passage two wordings, since GitHub ignores the attribute. Whole
 * paragraphs for the book go in a comment that opens with `<!-- in the book:`, and those for GitHub in `<div data-book="">`.
 * The phrase "run `npm run grade 05.2`" is too frequent for that, and becomes
 * a link that grades the part. Likewise, "run `npm run path 12`" becomes a link that chooses the path.
 * A recap links to the book's own quiz. Quoted verdicts lose the lines that suggest commands.
 */
export function applyBookWording(markdown: string): string {
  return (
    markdown
      .replace(/^<!-- in the book:\n(.*?)^-->$/gms, "$1")
      // The renderer has HTML turned off, so it would print the comments that mark generated regions.
      .replace(/^<!--(?! page: ).*-->$/gm, "")
      .replace(/<(span|div)\s+data-book="([^"]*)">.*?<\/\1>/gs, "$2")
      .replace(/\brun\s`npm\srun\sgrade\s(\d\d\.\d+)`/g, "[grade $1 in the editor](editor:$1)")
      .replace(/\bRun\s`npm\srun\sgrade\s(\d\d\.\d+)`/g, "[Grade $1 in the editor](editor:$1)")
      .replace(
        /\b([Rr])un\s`npm\srun\spath\s([^`]+)`/g,
        (_, initial: string, choice: string) =>
          `[${initial === "R" ? "Choose" : "choose"} this path](path:${choice.split(/\s+/).join("+")})`,
      )
      .replace(/the chapter's quiz: `npm run quiz \d\d`/g, "[the chapter's quiz](#quiz)")
      .replace(/^```text verdict=.*?^```$/gms, (verdict) =>
        verdict
          .replace(/^Next: .*?(?=^```)/ms, "")
          .replace(/^ +(viewer|replay|hint) {3}.*\n/gm, "")
          .replace(/\n{3,}/g, "\n\n")
          .replace(/\n+```$/, "\n```"),
      )
      // This sentence ends most parts, whose pages end with a larger link to the editor. A step keeps it, as its button.
      .replace(
        /^Now \[grade [\d.]+ in the editor\]\(editor:[\d.]+\)\.\n\n(?=## )/gm,
        (sentence, offset, text) =>
          text.startsWith("\n### Step ", text.lastIndexOf("\n##", offset)) ? sentence : "",
      )
  );
}
