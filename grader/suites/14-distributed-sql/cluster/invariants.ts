import { agreement, type SafetyProperty } from "#lib/check";
import type { GatewayMessage } from "#protocol/14-distributed-sql";

/** Whatever row is asked, and however often: a transaction is committed at one moment everywhere, or aborted everywhere. */
export function oneOutcome(): SafetyProperty {
  return agreement<GatewayMessage>(
    "a transaction has the same outcome at every key (invariant 3)",
    (action) => {
      if (action.kind !== "send") return undefined;
      const { node, message } = action;
      if (message.type !== "Committed" && message.type !== "Aborted") return undefined;
      const { startTs, key } = message;
      const value = message.type === "Committed" ? message.commitTs : "aborted";
      const end = message.type === "Committed" ? `committed at ${message.commitTs}` : "aborted";
      return {
        key: `the outcome of ${startTs}`,
        value,
        text: `${node} reported for ${key} that transaction ${startTs} ${end}`,
      };
    },
  ) as SafetyProperty;
}
