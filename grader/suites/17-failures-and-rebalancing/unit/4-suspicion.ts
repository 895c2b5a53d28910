import type { News } from "#protocol/17-failures-and-rebalancing";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { type MemberClass, MemberHarness, only, told } from "./member-harness.ts";

const members = ["n1", "n2", "n3", "n11"];
/** Periods that are so long that n1 asks no member by itself. */
const quiet = { newsLimit: 3, periodMs: 10_000_000, suspectMs: 1_000 };

const n3 = (status: News["status"], incarnation: number): News => ({ node: "n3", status, incarnation });

export function givesTime(Member: MemberClass): void {
  const n1 = new MemberHarness(Member, members, quiet);
  assertEqual(
    told(n1.hear(n3("suspect", 0))),
    [],
    "n1 hears that n3 is a suspect. What n1 tells its application",
  );
  assertEqual(
    told([...n1.node.advance(500), ...n1.hear(n3("suspect", 0)), ...n1.node.advance(499)]),
    [],
    "suspectMs is 1,000. n3 has been a suspect for 999 ms. What n1 has told its application (invariant 4)",
  );
  assertEqual(
    told(n1.node.advance(1)),
    ["n3 down"],
    "suspectMs is 1,000. n1 heard that n3 is a suspect, heard it again after 500 ms, and heard no contradiction. What n1 tells its application after 1,000 ms (invariant 4)",
  );
}

export function letsContradict(Member: MemberClass): void {
  const n1 = new MemberHarness(Member, members, quiet);
  n1.hear(n3("suspect", 0));
  n1.node.advance(900);
  n1.hear(n3("alive", 1));
  assertEqual(
    told(n1.node.advance(5_000)),
    [],
    "n3 was a suspect, and contradicted after 900 ms. What n1 told its application in the next 5 s (invariant 4)",
  );
  n1.hear(n3("suspect", 1));
  n1.node.advance(900);
  n1.hear(n3("alive", 2), n3("suspect", 2));
  assertEqual(
    told(n1.node.advance(999)),
    [],
    "n3 was a suspect, contradicted after 900 ms, and was a suspect again at once. What n1 told its application in the next 999 ms, since n3 has 1,000 ms for each suspicion (invariant 4)",
  );
  assertEqual(told(n1.node.advance(1)), ["n3 down"], "What n1 told its application after these 1,000 ms");
  n1.hear(n3("suspect", 3));
  n1.node.advance(500);
  n1.hear(n3("suspect", 4));
  assertEqual(
    told(n1.node.advance(1_000)),
    ["n3 down"],
    'n1 heard "n3 suspect 3", missed the contradiction, and then heard "n3 suspect 4". What n1 told its application in the next 1,000 ms (invariant 3)',
  );
}

export function reportsChanges(Member: MemberClass): void {
  const n1 = new MemberHarness(Member, members, quiet);
  const says = (news: News) => told(n1.hear(news));
  assertEqual(says(n3("dead", 0)), ["n3 down"], "n2 tells n1 that n3 is dead. What n1 tells its application");
  assertEqual(
    says(n3("alive", 2)),
    ["n3 up"],
    "n1 believed that n3 is dead, and n3 has contradicted. What n1 tells its application",
  );
  assertEqual(
    says(n3("alive", 3)),
    [],
    "n1 believes that n3 is alive, and hears newer news that says the same. What n1 tells its application",
  );
  n1.hear(n3("dead", 3));
  assertEqual(
    says(n3("suspect", 4)),
    ["n3 up"],
    "n1 believed that n3 is dead. Now n3 is only a suspect, with a newer incarnation. What n1 tells its application",
  );
  assertEqual(
    told(n1.node.advance(1_000)),
    ["n3 down"],
    "Then 1,000 ms pass without a contradiction. What n1 tells its application",
  );
  const about = { node: "n1", status: "dead", incarnation: 0 } as const;
  assertEqual(
    told([...n1.hear(about), ...n1.node.advance(5_000)]),
    [],
    "n1 hears that n1 itself is dead, and contradicts. What n1 tells its application",
  );
}

/** A member that n1 believes to be dead may be alive, and n1's belief may be the only one that is wrong. */
export function triesTheDead(Member: MemberClass): void {
  const n1 = new MemberHarness(Member, members, { newsLimit: 3 });
  n1.hear(n3("dead", 0));
  const helped = n1.node.receive("n2", { type: "PingReq", seq: 7, target: "n3", news: [] });
  assertEqual(
    only(helped, "Ping").map(({ to }) => to),
    ["n3"],
    "n1 believes that n3 is dead, but n1 may be wrong. n2 asks n1 for help with n3. The members to which n1 sent a Ping (invariant 3)",
  );
  for (let period = 1; period <= 3; period++) {
    const { to, ping } = n1.nextQuestion();
    if (to !== "n3") n1.answer(to, ping);
    else
      assertEqual(
        only(n1.node.advance(n1.config.ackMs + 1), "PingReq").length,
        2,
        `n1 believes that n3 is dead, but perhaps only the link between them is broken. n1 has asked n3, and got no answer for ${n1.config.ackMs} ms. helperCount is 2. The number of helpers that n1 asked (invariant 3)`,
      );
  }
}

/** The news is told so often here that it belongs into each message. */
export function gossipsInEachMessage(Member: MemberClass, checksItself = false): void {
  const n1 = new MemberHarness(Member, members, { newsLimit: 3, tellCount: 100, checksItself });
  const carries = (sent: Parameters<typeof only>[0], type: "Ping" | "Ack" | "PingReq", story: string) => {
    for (const { to, message } of only(sent, type)) {
      assertThat(
        message.news.some(({ node, incarnation }) => node === "n3" && incarnation === 5),
        `tellCount is 100, and n1 has just heard "n3 alive 5". ${story}, but this ${type} to ${to} doesn't carry the news. Each Ping, Ack and PingReq should carry what \`tell\` returns for its receiver (invariant 3)`,
      );
    }
  };
  n1.hear(n3("alive", 5));
  carries(n1.hear(), "Ack", "n1 answers a Ping");
  const helped = n1.node.receive("n2", { type: "PingReq", seq: 7, target: "n11", news: [] });
  carries(helped, "Ping", "n1 asks a member as a helper");
  for (const { to, message } of only(helped, "Ping"))
    carries(n1.answer(to, message), "Ack", "n1 passes an answer on as a helper");
  carries(n1.nextQuestion().sent, "Ping", "n1 asks the question of this period");
  const late = n1.node.advance(n1.config.ackMs + 1);
  carries(late, "PingReq", "n1 asks for help");
  carries(late, "Ping", "n1 tests whether others can hear it");
}
