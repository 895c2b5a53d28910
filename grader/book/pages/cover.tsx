import { type CourseChapter, groupIntoSections } from "./course.ts";
import { bookTitle, renderDocument, renderLinkList, renderNumber, serverIcon } from "./document.tsx";
import { buildDefaultPath, renderChapterNote, renderPathChoice } from "./path.tsx";

const pitch =
  "Write replication, sharding, Raft and distributed SQL in TypeScript. " +
  "A simulator crashes your servers, and shows you the run that breaks your code.";

const finalProject =
  "The final project imports your hash ring, your Raft and your transactions, and you write the glue. " +
  "Then you can crash a leader in the middle of a commit, and check that no money was lost.";

const describeMainPath = (count: number) =>
  `The main path gets there in ${count} parts, and the rest are side trips.`;

/** Renders the cover: a puzzle or another live `figure`, the `map` of the database, and the contents with the reader's progress. */
export function renderCover(course: readonly CourseChapter[], figure: string, map: string): string {
  const chapters = course.filter(({ parts }) => parts.length > 0);
  const path = buildDefaultPath(course);
  const sections = groupIntoSections(course).map(
    (section, i) =>
      `<div><div class="servers">${serverIcon.repeat(i + 1)}</div><h2>${section.title}</h2>` +
      `${renderLinkList(section.chapters.map((chapter) => renderChapterLink(chapter, renderChapterNote(path, chapter))))}</div>`,
  );
  const others = course
    .filter(({ parts }) => parts.length === 0)
    .map(({ name, title }) => `<a href="./${name}.html">${title}</a>`)
    .concat('<a href="./lectures.html">Lectures</a>');
  // A handout may start at a later chapter.
  const first = chapters.find(({ name }) => name.slice(0, 2) === path.chapters[0]);
  const [start, place] = first?.manifest.invitation
    ? [first.manifest.invitation, `?editor#${first.parts[0]?.anchor}`]
    : ["Start reading", ""];
  const capstone = chapters.find(({ manifest }) => manifest.hasConsole);
  const invite = (kind: string) =>
    capstone ? `<a class="${kind}" href="./${capstone.name}.html?console">Try the finished database</a>` : "";
  const body = `<main id="text" tabindex="-1" class="cover">
<div class="hero">
<div>
<p class="eyebrow">${bookTitle}</p>
<h1><span>Build a database.</span> <span>Watch it break.</span> <span>See exactly why.</span></h1>
<p class="pitch">${pitch}</p>
<a id="begin" class="button" href="./${first?.name}.html${place}">${start}</a>
${invite("invitation")}
<p class="course-total"></p>
<div class="path-stops"></div>
<p class="facts">${chapters.length} chapters · graded in your browser · open source</p>
</div>
${figure}
</div>
<section class="destination">
<div>
<p class="eyebrow">What you end up with</p>
<h2>A sharded, replicated SQL database, on your own Raft</h2>
<p>${finalProject}</p>
<p>The map fills in as your parts pass.${path.kind === "main" ? ` ${describeMainPath(path.parts.length)}` : ""}</p>
${renderPathChoice(path, "cover-path")}
${invite("button")}
</div>
${map}
</section>
<div class="book-map">${sections.join("\n")}</div>
<footer>${renderLinkList(others)}</footer>
</main>`;
  return renderDocument({ title: bookTitle, description: pitch, name: "index", course, body });
}

function renderChapterLink(chapter: CourseChapter, note: string): string {
  const { name, title, manifest } = chapter;
  const slot = (tag: string, kind: string) => `<${tag} class="${kind}" data-chapter="${name}"></${tag}>`;
  const progress = slot("span", "scores") + slot("small", "read") + slot("small", "quiz-score");
  return (
    `<a href="./${name}.html">${renderNumber(chapter)}` +
    `<span class="about"><b>${title}</b>${note}<small>${manifest.summary ?? ""}</small>${progress}</span>` +
    `${slot("span", "score")}</a>`
  );
}
