/* Divides inline HTML into portions that are short enough for a slide. */

const sentenceEnd = /(?<=[.?!][”)]?(?:<\/\w+>)*)(?<!\b(?:et al|e\.g|i\.e|vs)\.)(?!(?<=\?”)\s+[a-z]{3})\s+/;

/** Splits inline HTML into sentences, but never inside an element or parentheses. */
export function splitSentences(html: string): string[] {
  const count = (text: string, pattern: RegExp) => text.match(pattern)?.length ?? 0;
  const isOpen = (text: string) => count(text, /<\w|\(/g) > count(text, /<\/|\)/g);
  const sentences: string[] = [];
  for (const piece of html.trim().replaceAll("\n", " ").split(sentenceEnd)) {
    const last = sentences.at(-1);
    if (last !== undefined && isOpen(last)) sentences[sentences.length - 1] = `${last} ${piece}`;
    else sentences.push(piece);
  }
  return sentences;
}

/** Counts the words in some HTML. Numbers and symbols don't count. */
export function countWords(html: string): number {
  const words = html.replace(/<[^>]+>|&\w+;/g, " ").split(/\s+/);
  return words.filter((word) => /\p{L}/u.test(word)).length;
}

/** Returns as many items from the start as fit in `maxWords`, which may be none. */
export function takeWords(items: readonly string[], maxWords: number): string[] {
  return items.filter((_, i) => countWords(items.slice(0, i + 1).join(" ")) <= maxWords);
}

/** Divides items into the fewest groups of at most `maxWords`, as evenly as possible. A longer item has a group to itself. */
export function paginate(items: readonly string[], maxWords: number): string[][] {
  const fill = (limit: number) => {
    const groups: string[][] = [];
    for (const item of items) {
      const last = groups.at(-1);
      if (last && countWords([...last, item].join(" ")) <= limit) last.push(item);
      else groups.push([item]);
    }
    return groups;
  };
  const { length } = fill(maxWords);
  let limit = maxWords;
  while (limit > 0 && fill(limit - 1).length === length) limit--;
  return fill(limit);
}
