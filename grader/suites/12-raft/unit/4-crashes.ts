import type { Entry, RaftMessage } from "#protocol/12-raft";
import { assertThat, type CrashPoint, crashPoints } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { command, logOf, messagesIn, type RaftClass, reportsIn, type Sent } from "./server-harness.ts";
import {
  application,
  bringUpToDate,
  compactOf,
  lastOf,
  SnapshotHarness,
  snapshotOf,
  stateAfter,
  stateOf,
} from "./snapshot-harness.ts";

interface Fall {
  readonly make: () => SnapshotHarness;
  readonly from: string;
  readonly message: RaftMessage;
}

/** n1 after a crash in the handler of a message, and perhaps a second crash during its restart. It is down. */
interface Fallen {
  readonly n1: SnapshotHarness;
  /** The messages that it sent before the first crash. */
  readonly before: Sent;
  readonly text: string;
}

/** Every way in which n1 can crash in the handler, alone and together with every way in which it can crash again during its restart. */
function* falls({ make, from, message }: Fall): Generator<() => Fallen> {
  const once = (crash: CrashPoint): Fallen => {
    const n1 = make();
    const before = n1.node.receiveAndCrash(from, message, crash.count, crash.kept);
    return { n1, before, text: crash.text };
  };
  for (const crash of make().listCrashPoints(from, message)) {
    yield () => once(crash);
    const { n1 } = once(crash);
    n1.restart();
    for (const second of crashPoints("n1", n1.node.effects)) {
      yield () => {
        const fallen = once(crash);
        fallen.n1.crashDuringStart(second.count, second.kept);
        return {
          ...fallen,
          text: `${crash.text}. It restarted, and then ${second.text}`,
        };
      };
    }
  }
}

/** What n1 still has after its restart: the state for its application, and the entries after it. n1 is down after that. */
function held(n1: SnapshotHarness, text: string): string {
  const sent = n1.startAgain();
  const told = reportsIn(sent, "Restore").at(-1)?.lastIncludedIndex ?? 0;
  const { first, entries } = n1.written();
  const restored =
    told === 0 ? "it gave its application no snapshot" : `it gave its application a snapshot up to ${told}`;
  assertThat(
    first <= told + 1,
    `${text}. After its restart, ${restored}, but its log begins with entry ${first}. So the entries before that are lost (invariant 8)`,
  );
  const end = first + entries.length - 1;
  assertThat(
    end >= told,
    `${text}. After its restart, ${restored}, but its log ends at ${end}. So the next entry would get the index ${end + 1} (invariant 8)`,
  );
  return [stateAfter(sent), stateOf(entries.slice(told + 1 - first) as unknown as Entry[])]
    .filter(Boolean)
    .join(" ");
}

export function crashesInCompact(Raft: RaftClass): void {
  const log = logOf(1, 1, 2, 2, 2);
  const cases = [
    { make: () => new SnapshotHarness(Raft).follows(log, 4), what: "", index: 3 },
    { make: () => new SnapshotHarness(Raft).follows(log, 5), what: "", index: 5 },
    {
      make: () => {
        const n1 = new SnapshotHarness(Raft).follows(log, 4);
        n1.compact(log, 2);
        return n1;
      },
      what: " and a snapshot up to entry 2",
      index: 4,
    },
  ];
  for (const { make, what, index } of cases) {
    const had = `n1 had entries 1 to 5${what}, and got a Compact up to entry ${index}`;
    for (const fall of falls({ make, from: application, message: compactOf(log, index) })) {
      const { n1, text } = fall();
      same(
        held(n1, `${had}. ${text}`),
        "e1 e2 e3 e4 e5",
        `${had}. ${text}. The commands that n1 still has after its restart (invariant 8)`,
      );
      const again = fall();
      const told = [...again.n1.startAgain(), ...bringUpToDate(again.n1, log, 2, 0)];
      same(
        stateAfter(told),
        "e1 e2 e3 e4 e5",
        `${had}. ${text}. It restarted, and n10 told it that all entries are committed. The state of its application (invariant 5)`,
      );
    }
  }
}

const f = [...logOf(1, 1), ...["f3", "f4", "f5", "f6"].map((text) => command(3, text))];

export function crashesInInstall(Raft: RaftClass): void {
  const cases = [
    { log: logOf(1, 1), had: "e1 e2", want: "e1 e2 f3 f4 f5", term: 1 },
    { log: logOf(1, 1, 2, 2, 2, 2, 2), had: "e1 e2 e3 e4 e5 e6 e7", want: "e1 e2 f3 f4 f5", term: 2 },
    { log: logOf(1, 1, 2, 2), had: "e1 e2 e3 e4", want: "e1 e2 f3 f4 f5", term: 2 },
    { log: f, had: "e1 e2 f3 f4 f5 f6", want: "e1 e2 f3 f4 f5 f6", term: 3 },
  ];
  for (const { log, had, want, term } of cases) {
    const make = () => new SnapshotHarness(Raft).follows(log, 2, term);
    const message = { type: "InstallSnapshot", term: 4, snapshot: snapshotOf(f, 5) } as const;
    for (const fall of falls({ make, from: "n10", message })) {
      const { n1, before, text } = fall();
      const story = `n1 had ${had} in its log, and n10, the leader of term 4, sent a snapshot up to f5. ${text}`;
      const hasAnswered = messagesIn(before, "InstallSnapshotReply").length > 0;
      const now = held(n1, story);
      if (hasAnswered) {
        same(
          now,
          want,
          `${story}. Before the crash, n1 had answered. The commands that n1 still has after its restart (invariant 8)`,
        );
      } else {
        assertThat(
          now === want || now === had,
          `${story}. After its restart, n1 should have ${had === want ? had : `${had} as before, or ${want}`}, but it has ${now || "nothing"} (invariant 8)`,
        );
      }
      comesBack(fall(), hasAnswered, story);
    }
  }
}

/** Fails unless n1 goes on normally, in the term that it has named. */
function comesBack({ n1 }: Fallen, hasAnswered: boolean, story: string): void {
  const told = [...n1.startAgain()];
  if (hasAnswered) {
    const asked = { type: "RequestVote", term: 1, lastLogIndex: 0, lastLogTerm: 0 } as const;
    const [reply] = messagesIn(n1.hear("n2", asked), "RequestVoteReply");
    same(
      reply?.message.term,
      4,
      `${story}. Before the crash, n1 had answered in term 4. The term of its next answer (invariant 7)`,
    );
  }
  told.push(...bringUpToDate(n1, f, 4, 5));
  same(
    stateAfter(told),
    "e1 e2 f3 f4 f5 f6",
    `${story}. It restarted, and n10 sent it the remaining entries, which are committed. The state of its application (invariant 5)`,
  );
  const [next] = messagesIn(
    n1.append({ ...lastOf(f), term: 4, entries: [command(4, "g7")], leaderCommit: 7 }),
    "AppendEntriesReply",
  );
  same(
    next?.message.matchIndex,
    7,
    `${story}. It restarted, and n10 sent it the remaining entries, and then entry 7. The matchIndex of n1's answer`,
  );
}
