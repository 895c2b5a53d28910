import { historyInvariant, type KvInput, kv, linearizable } from "#lib/check";
import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Json, Node } from "#lib/sim";
import type { Exercise, StoreMessage } from "#protocol/16-nosql-models";

/** A store, and the application beside it, which puts, gets and deletes a few keys. */
export function storeCluster(
  setting: ScenarioContext,
  make: (work: Exercise) => Node<StoreMessage, unknown>,
  keyCount: number,
  count: number,
): Cluster<Exercise> {
  const history = new History<KvInput, Json>();
  const client = new SequentialClient<KvInput, Json, StoreMessage>({
    process: "n1",
    history,
    random: setting.random("n1"),
    next(index, random) {
      const [key, drawn] = [`k${random.int(keyCount)}`, random.next()];
      if (index >= count) return undefined;
      if (drawn < 0.4) return { type: "get", key };
      return drawn < 0.6 ? { type: "delete", key } : { type: "put", key, value: `v${index}` };
    },
    shouldIssue: (index) => setting.shouldIssue("n1", index),
    request({ id: seq, input }) {
      const { type, key } = input;
      if (type === "get") return { to: "n1", message: { type: "Get", seq, key } };
      const value = input.type === "put" ? (input.value as string) : null;
      return { to: "n1", message: { type: "Put", seq, key, value } };
    },
    response(message, { id }) {
      if (message.seq !== id) return undefined;
      if (message.type === "Value") return { outcome: "ok", output: message.value };
      return message.type === "Stored" ? { outcome: "ok" } : undefined;
    },
    thinkMs: 40,
    // While the machine is down, the store hears nothing.
    timeoutMs: 300,
  });
  return {
    nodes: { n1: (work) => make(work) as never },
    applications: { n1: client as never },
    history: history as never,
    invariants: [
      historyInvariant("a Get returns what was stored last (invariant 9)", () =>
        linearizable(history.operations, kv),
      ),
    ],
    eventually: {
      "every request is answered (invariant 9)": () => {
        const open = history.operations.find(({ outcome }) => outcome === "open");
        if (open)
          return `The ${open.input.type} of ${open.input.key} has had no answer since ${open.invokedMs} ms.`;
        return client.isDone || "The application still has requests.";
      },
    },
    completed: () => history.count("ok"),
  };
}
