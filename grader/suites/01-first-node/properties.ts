import { agreement, example, jsonEquals, type PropertyList } from "#lib/check";
import { NodeHarness } from "#lib/sim";
import { type Add, type Exercise, histories, type ServerMessage } from "#protocol/01-first-node";

const server = { self: "s1", peers: ["c1", "c11"] };
/** c1's request number `request` adds to the counter `seats`. */
const add = (request: number, amount: number): Add => {
  return { type: "Add", request, oldest: 1, counter: "seats", amount };
};

export const properties = ({ explains, Server, OnceServer }: Exercise): PropertyList => [
  example("an operation without an answer may have happened late, or never", () => {
    return (
      explains(histories.silence, ["b", "a", "c"]) &&
      explains(histories.never, ["b", "c"]) &&
      !explains(histories.quiet, ["b", "a"])
    );
  }),

  example("what a client was told is still true after a crash, wherever the crash falls", () =>
    [1, 2, 3, 4, 5].every((effectCount) => {
      const s1 = new NodeHarness(new Server(), server);
      const told = s1.receiveAndCrash("c1", add(1, 10), effectCount);
      s1.restart(new Server());
      const [answer] = s1.receive("c1", add(2, 1));
      return told.length === 0 || (answer?.message.type === "Counted" && answer.message.value === 11);
    }),
  ),

  example("all answers to an addition are the same, whatever happened in between", () => {
    const s1 = new NodeHarness(new OnceServer(), server);
    s1.receive("c1", add(1, -10));
    for (const client of ["c1", "c11"]) s1.receive(client, add(2, 10));
    s1.crash();
    s1.restart(new OnceServer());
    for (const again of [add(1, -10), add(2, 10)]) s1.receive("c1", again);
    const answers = s1.sent.map(({ message }) => (message.type === "Counted" ? message.value : message.type));
    return jsonEquals(answers, ["Refused", 10, 20, "Refused", 10]);
  }),

  agreement<ServerMessage>("a request number names only one request, ever", (action) => {
    if (action.kind !== "send" || (action.message.type !== "Add" && action.message.type !== "Read"))
      return undefined;
    const { oldest: _, request, ...operation } = action.message;
    const key = `request ${request} of ${action.node}`;
    return { key, value: { ...operation }, text: () => `${key} is ${JSON.stringify(operation)}` };
  }),
];
