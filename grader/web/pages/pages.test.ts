import { join } from "node:path";
import { expect, test } from "vitest";
import { renderer } from "./markdown.ts";
import { Pages } from "./pages.ts";

const pages = new Pages(join(import.meta.dirname, "../../.."));
const html = new Map<string, string>();
for (const name of pages.names()) html.set(name, await pages.html(name));
const idsOf = (text: string) => new Set([...text.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id));

test("no link in the book leads nowhere", () => {
  const dead = [...html].flatMap(([name, text]) =>
    [...text.matchAll(/ href="([^"]+)"/g)].flatMap(([, href = ""]) => {
      const [path = "", id] = href.split("#");
      if (/^[a-z]+:/.test(href) || path === "./client/style.css") return [];
      const target = path === "" ? text : html.get(path.replace(/^\.\/|\.html$/g, ""));
      const isThere = target !== undefined && (!id || idsOf(target).has(decodeURIComponent(id)));
      return isThere ? [] : [`${name}.html: ${href}`];
    }),
  );
  expect(dead).toEqual([]);
});

test("a page is smaller than 400 KB, and no id is there twice", () => {
  for (const [name, text] of html) {
    expect(Buffer.byteLength(text), name).toBeLessThan(400_000);
    const ids = [...text.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id);
    expect(
      ids.filter((id, i) => ids.indexOf(id) < i),
      name,
    ).toEqual([]);
  }
});

const sample = `# 01 Sample

![A reply is lost](images/sample.svg)

\`\`\`text trace=01/twice seed=1
  3     30 ms  c1 → s1  Add amount = -2    s1 writes seats = 8, syncs
  4     30 ms  s1 ⇢ c1  Counted value = 8  ✗ lost by the network
     …
  9    122 ms  ✗ a promise is broken
\`\`\`

Lines 4 and
9 tell it, and line 5 is not there. A **quorum** is two of three replicas. Each has a [log](glossary.md#log).
`;

test("a run is a drawing that the text points into, and a word leads to the glossary", async () => {
  const terms = [
    { name: "quorum", id: "quorum", meaning: "enough *replicas*" },
    { name: "log", id: "log", meaning: "a list" },
  ];
  const page = (await renderer(terms))(sample);
  expect(page.html.match(/<li id="run1-\d"/g)).toEqual([
    '<li id="run1-3"',
    '<li id="run1-4"',
    '<li id="run1-9"',
  ]);
  expect(page.html).toContain(
    'Lines <a class="line" href="#run1-4">4</a> and\n<a class="line" href="#run1-9">9</a>',
  );
  expect(page.html).toContain("line 5 is");
  expect(page.html).toContain('aria-label="A reply is lost"');
  expect(page.html).not.toContain("<img");
  expect(page.html).toContain('<strong><a class="term" href="glossary.html#quorum">quorum</a></strong>');
  expect(page.terms).toEqual({
    quorum: { name: "quorum", meaning: "enough <em>replicas</em>" },
    log: { name: "log", meaning: "a list" },
  });
});

test("the glossary's own words are explained where a chapter first has them", () => {
  const text = html.get("04-quorum-store") ?? "";
  const terms = JSON.parse(/id="terms">(.*?)<\/script>/s.exec(text)?.[1] ?? "{}");
  expect(Object.keys(terms).length).toBeGreaterThan(10);
  expect(terms.quorum.name).toBe("quorum");
  expect(text.match(/<a [^>]*class="term"[^>]*>/g)?.length).toBeGreaterThan(10);
});

test("an equation of two fractions is set as mathematics", async () => {
  const page = (await renderer([]))("# 01 Sample\n\n```text\n a     1\n─── = ───\n b    2345\n```\n");
  expect(page.html.replace(/<\/?m(row|i|n|o)>/g, "")).toContain("<mfrac>ab</mfrac>=<mfrac>12345</mfrac>");
});

test("the search knows each section by its words", async () => {
  const entries = JSON.parse(await pages.search()) as { id: string; title: string; text: string }[];
  const ring = entries.find(({ title }) => title.startsWith("05.2 "));
  expect(ring?.id).toMatch(/^05-partitioning\.html#052-/);
  expect(entries.some(({ text }) => /<\w|&(lt|gt|amp);/.test(text.replace(/<[\w-]+>/g, "")))).toBe(false);
});
