import type { AnyLearningPath } from "#engine/course/learning-path.ts";
import { type CourseChapter, groupIntoSections } from "./course.ts";
import { sortPuzzles } from "./course-puzzles.ts";
import { bookTitle, ChapterNumber, LinkList, renderDocument, ServerIcon } from "./document.tsx";
import { RawHtml } from "./html.ts";
import { buildsEverything, formatPartialSummary } from "./page-path.ts";
import { buildDefaultPath, ChapterNote, PathChoice, PathOffer } from "./path.tsx";

const method = "A simulator crashes your servers, and shows you the run that breaks your code.";
const pitch = `Write replication, sharding, Raft and distributed SQL in TypeScript. ${method}`;
/** This is for a reader who follows the short course, or any other selection of the parts. */
const partialPitch = `Write the algorithms of a distributed database in TypeScript. ${method}`;

const destination = "From one server to a sharded, replicated SQL database";
const partialDestination = "From one server to systems that survive failures";

const roadIntroduction =
  "At each stop on your path, you run your own code as real processes, and kill them to see what survives. " +
  "The road fills in as your parts pass.";

const describeMainPath = (count: number) =>
  `The main path goes through the core of every chapter to the SQL database, with ${count} parts to write. ` +
  "The short course ends with the store on Raft.";

/** Renders the cover. `figure` is the HTML of a puzzle or another live figure, and `road` that of the preface's road. */
export function renderCover(course: readonly CourseChapter[], figure: string, road: string): string {
  const chapters = course.filter(({ parts }) => parts.length > 0);
  const path = buildDefaultPath(course);
  // A handout may start at a later chapter.
  const first = chapters.find(({ name }) => name.slice(0, 2) === path.chapters[0]);
  const invitation = first?.manifest.invitation;
  const body = (
    <main id="text" tabindex={-1} class="cover">
      <div class="hero">
        <div>
          <h1>
            {renderWordings(path, "Build a database.", "Build a cluster.")} <span>Watch it break.</span>{" "}
            <span>See exactly why.</span>
          </h1>
          <p class="pitch">{renderWordings(path, pitch, partialPitch)}</p>
          <PathOffer course={course} />
          <a id="begin" class="button" href={`./${first?.name}.html`}>
            Start with chapter {path.chapters[0]}
          </a>{" "}
          <button type="button" id="skip-reading" hidden>
            Skip this reading
          </button>
          <a
            id="exercise"
            href={`./${first?.name}.html?editor#${first?.parts[0]?.anchor}`}
            hidden={!invitation}
          >
            {invitation}
          </a>
          <p class="course-total" />
          <div class="path-stops" />
          <p class="facts">{chapters.length} chapters · graded in your browser · open source</p>
        </div>
        <RawHtml html={figure} />
      </div>
      <section class="destination">
        <div>
          <p class="eyebrow">What you build</p>
          <h2>{renderWordings(path, destination, partialDestination)}</h2>
          <p>{roadIntroduction}</p>
        </div>
        <RawHtml html={road} />
        <div class="road-end">
          {path.kind === "main" && <p>{describeMainPath(path.parts.length)}</p>}
          <PathChoice path={path} name="cover-path" />{" "}
          {sortPuzzles(course).length > 0 && <a href="./puzzles.html">Play the puzzles</a>}
          <ConsoleLink course={course} />
        </div>
      </section>
      <BookMap course={course} />
      <CoverFooter course={course} />
    </main>
  );
  return renderDocument({
    title: bookTitle,
    description: buildsEverything(path) ? pitch : partialPitch,
    name: "index",
    course,
    body,
  });
}

/** Links to the SQL console, for a reader whose path leads there. */
function ConsoleLink({ course }: { course: readonly CourseChapter[] }) {
  const capstone = course.find(({ parts, manifest }) => parts.length > 0 && manifest.hasConsole);
  if (!capstone) return null;
  const isHidden = !buildsEverything(buildDefaultPath(course));
  return (
    <a href={`./${capstone.name}.html?console`} data-builds="all" hidden={isHidden}>
      Try the finished database
    </a>
  );
}

/** Renders one wording for a path that builds everything, and one for any other. client/path-pages.ts switches between them. */
function renderWordings(path: AnyLearningPath, whole: string, partial: string) {
  return (
    <>
      <span data-builds="all" hidden={!buildsEverything(path)}>
        {whole}
      </span>
      <span data-builds="some" hidden={buildsEverything(path)}>
        {partial}
      </span>
    </>
  );
}

/** Links to the pages that have no exercises. */
function CoverFooter({ course }: { course: readonly CourseChapter[] }) {
  const others = course.filter(({ parts }) => parts.length === 0);
  return (
    <footer>
      <LinkList>
        {others.map(({ name, title }) => (
          <a href={`./${name}.html`}>{title}</a>
        ))}
        <a href="./lectures.html">Lectures</a>
      </LinkList>
    </footer>
  );
}

/** Lists the chapters by section, with empty elements in which the browser shows the reader's progress. */
function BookMap({ course }: { course: readonly CourseChapter[] }) {
  const path = buildDefaultPath(course);
  const renderLink = (chapter: CourseChapter) => (
    <a href={`./${chapter.name}.html`}>
      <ChapterNumber name={chapter.name} />
      <span class="about">
        <b>{chapter.title}</b>
        <ChapterNote path={path} chapter={chapter} />
        <small data-chapter={chapter.name} data-summary={chapter.manifest.summary}>
          {formatPartialSummary(path, chapter.name) ?? chapter.manifest.summary}
        </small>
        <span class="scores" data-chapter={chapter.name} />
        <small class="read" data-chapter={chapter.name} />
        <small class="quiz-score" data-chapter={chapter.name} />
      </span>
      <span class="score" data-chapter={chapter.name} />
    </a>
  );
  const sections = groupIntoSections(course).map(({ title, chapters }, i) => (
    <div>
      <div class="servers">
        {Array.from({ length: i + 1 }, () => (
          <ServerIcon />
        ))}
      </div>
      <h2>{title}</h2>
      <LinkList>{chapters.map(renderLink)}</LinkList>
    </div>
  ));
  return <div class="book-map">{sections}</div>;
}
