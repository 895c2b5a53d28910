import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import type { Exercise } from "#protocol/12-raft";
import { findCase } from "#quiz/choices.ts";

/** A follower's successful reply to an AppendEntries. */
interface Acknowledgment {
  readonly from: string;
  readonly matchIndex: number;
}

const followers = ["n2", "n3", "n4", "n5"];
const replyCount = 7;

/** Draws replies in which each follower's matchIndex rises, up to `lastIndex`. */
function drawReplies(random: Random, lastIndex: number): Acknowledgment[] {
  const replies: Acknowledgment[] = [];
  const getMatch = (id: string) => replies.findLast(({ from }) => from === id)?.matchIndex ?? 0;
  while (replies.length < replyCount) {
    const from = random.pick(followers.filter((id) => getMatch(id) < lastIndex));
    replies.push({ from, matchIndex: Math.min(lastIndex, getMatch(from) + random.between(2, 3)) });
  }
  return replies;
}

/** Returns the number, from 1, of the reply after which `count` followers have an entry, or 0 if they never do. */
function findReply(replies: readonly Acknowledgment[], count: number, index: number): number {
  const holders = new Set<string>();
  for (const [i, { from, matchIndex }] of replies.entries()) {
    if (matchIndex >= index) holders.add(from);
    if (holders.size === count) return i + 1;
  }
  return 0;
}

/** Asks when a leader commits an entry from an earlier term. Counting that entry's replicas always gives a wrong answer. */
const committedWhen: QuestionTemplate<Exercise> = {
  name: "12.2/committed-when",
  needsCourse: true,
  picksHardCases: true,
  make(_, { random }) {
    const terms = [...Array<number>(random.between(3, 4)).fill(2), 3, 3];
    const firstOwn = terms.indexOf(3) + 1;
    const index = random.between(2, 3);
    const replies = findCase(() => {
      const drawn = drawReplies(random, terms.length);
      const right = findReply(drawn, 2, firstOwn);
      // It mustn't help to forget the leader's own copy, to wait for everyone, or to take the last reply.
      const guesses = [0, replyCount, ...[2, 3, 4].map((count) => findReply(drawn, count, index))];
      return guesses.includes(right) ? undefined : drawn;
    });
    if (!replies) return undefined;
    const right = findReply(replies, 2, firstOwn);
    const counted = findReply(replies, 2, index);
    return {
      setting:
        `n1 is the leader of term 3 in a cluster of five. The terms in its log are ${terms.join(" ")}. ` +
        "Nothing is committed yet. It gets these successful replies to its AppendEntries, in order.",
      run: replies.map(
        ({ from, matchIndex }, i) => `reply ${i + 1}   from ${from}   matchIndex = ${matchIndex}`,
      ),
      question: `Which reply makes n1 commit entry ${index}?`,
      answer: `reply ${right}`,
      distractors: [
        counted,
        ...random
          .shuffle([2, 3, 4, 5, 6, 7])
          .filter((n) => n !== counted && n !== right)
          .slice(0, 2),
      ].map((n) => `reply ${n}`),
      next: [],
      explanation:
        `A majority has entry ${index} after reply ${counted}, but a leader counts replicas only for entries from its own term. ` +
        `After reply ${right}, a majority has entry ${firstOwn}, which commits everything before it too.`,
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [committedWhen];
