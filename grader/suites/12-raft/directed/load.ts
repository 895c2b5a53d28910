import { checkUnderLoad } from "#engine/testkit/index.ts";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { config, numberedIds } from "../scenarios/config.ts";
import { createLoadInvariants } from "../scenarios/load-invariants.ts";

const members = numberedIds(3);

export function checkRaftLoad({ Raft }: Exercise, { isDurable = true } = {}): void {
  checkUnderLoad<RaftMessage>(() => {
    let leader = { id: "n1", term: 0 };
    return {
      server: "n1",
      nodes: Object.fromEntries(members.map((id) => [id, () => new Raft({ ...config, members })])),
      respond(message, id) {
        if (message.type === "BecameLeader" && message.term > leader.term)
          leader = { id, term: message.term };
        return undefined;
      },
      isReady: () => leader.term > 0,
      operations: {
        command(id) {
          const command = `c${id}`;
          const reply = (message: RaftMessage) => {
            const answered = message.type === "Refused" ? message.request : message;
            return (answered.type === "Apply" || answered.type === "Propose") && answered.command === command;
          };
          return [{ from: [leader.id], request: { type: "Propose", command }, reply, ok: { type: "Apply" } }];
        },
      },
      invariants: createLoadInvariants(members, { isDurable }),
      timeoutMs: 1500,
    };
  });
}
