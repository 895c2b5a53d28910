import type { Exercise, Rows } from "#protocol/05-partitioning";
import { assertThat } from "../../../testkit/index.ts";
import { moveConfig } from "../cluster/move.ts";
import { shown } from "./keys.ts";
import { keys, rowsIn, ServerHarness } from "./server-harness.ts";

/** If each answer made the source send all the rest once more, a shard of a thousand messages would take half a million. */
export function repeatsOnlyWhatIsMissing(Server: Exercise["Server"]): void {
  const n1 = new ServerHarness(Server, "n1", ["s0", "s1"]);
  for (const key of keys) n1.ask("put", key, "v");
  n1.begin();
  const first = n1.firstRows();
  const underWay = keysOf(rowsIn(n1.node.sent, "n2"));
  n1.clearSent();
  n1.confirm(first, new Map());
  const early = keysOf(rowsIn(n1.node.sent, "n2")).find((key) => underWay.includes(key));
  assertThat(
    early === undefined,
    `n1 was sending s1 to n2, and n2 confirmed the first Rows. At once n1 sent the row of ${shown(early ?? "")} a second time: it should wait for ${moveConfig.retryMs} ms, since the answer may be on its way`,
  );
  n1.clearSent();
  n1.node.advance(3 * moveConfig.retryMs);
  const confirmed = keysOf([first]);
  const again = keysOf(rowsIn(n1.node.sent, "n2")).find((key) => confirmed.includes(key));
  assertThat(
    again === undefined,
    `n2 confirmed the row of ${shown(again ?? "")}, and no client changed it after that. n1 sent it again: only rows without an answer should go out again`,
  );
}

function keysOf(messages: readonly Rows[]): string[] {
  return messages.flatMap(({ rows }) => rows.map(({ key }) => key));
}
