import type { Guarantee } from "#protocol/09-consistency-models";
import { assertThat } from "../../../testkit/index.ts";
import { guarantees } from "../cluster/users.ts";
import {
  config,
  type Deed,
  deedText,
  type GatewayClass,
  nameText,
  nextAfter,
  othersCount,
  tokenAfter,
} from "./gateway-harness.ts";

/** For each promise: which request waits, and for which of the session's deeds. */
const waits: { readonly [guarantee in Guarantee]: readonly ["Read" | "Write", Deed[0]] } = {
  "read your writes": ["Read", "wrote"],
  "monotonic reads": ["Read", "read"],
  "monotonic writes": ["Write", "wrote"],
  "writes follow reads": ["Write", "read"],
};

/** Counts with one and two digits, because 9 is more than 10 as text. The user wrote at two replicas, so one name is not enough. */
const deeds: readonly Deed[] = [
  ["wrote", "n1", 9],
  ["wrote", "n2", 4],
  ["read", "n2", 5],
  ["wrote", "n1", 10],
  ["read", "n3", 12],
  ["read", "n3", 7],
  ["read", "n2", 6],
];

function textOf(promised: readonly Guarantee[], type: string): string {
  const all = promised.length === 4 ? "all four guarantees" : promised.join(" and ") || "nothing";
  return `The gateways promise ${all}. A session ${deedText(deeds)}. Its next request is a ${type}`;
}

export function keepsEach(Gateway: GatewayClass, guarantee: Guarantee): void {
  const [type, did] = waits[guarantee];
  for (const promised of [[guarantee], guarantees]) {
    const after = nextAfter(Gateway, promised, deeds, type);
    for (const [does, node, count] of deeds) {
      if (does !== did) continue;
      assertThat(
        (after[node] ?? 0) >= count,
        `${textOf(promised, type)}, and it has to wait for ${nameText({ node, count })}. Its after is ${JSON.stringify(after)} (invariant ${guarantees.indexOf(guarantee) + 1})`,
      );
    }
  }
}

export function waitsForNothingElse(Gateway: GatewayClass): void {
  for (const promised of [[], ...guarantees.map((it) => [it]), guarantees]) {
    for (const type of ["Read", "Write"] as const) {
      const after = nextAfter(Gateway, promised, deeds, type);
      const needed = deeds.filter(([did]) =>
        promised.some((it) => waits[it][0] === type && waits[it][1] === did),
      );
      for (const [node, count] of Object.entries(after)) {
        const most = Math.max(0, ...needed.filter(([, of]) => of === node).map((deed) => deed[2]));
        const waits = `${textOf(promised, type)}, and it waits for ${nameText({ node, count })}`;
        assertThat(
          count !== othersCount,
          `${waits}. Only another session has read that write, by way of the same gateway. So this user waits for longer than promised (invariant 5)`,
        );
        assertThat(
          count <= most,
          `${waits}. ${most > 0 ? `Nothing after ${nameText({ node, count: most })} is promised` : "That isn't promised"}, so the user waits for longer than necessary (invariant 5)`,
        );
      }
    }
  }
}

const mostCharacters = 80;

export function tokenStaysSmall(Gateway: GatewayClass): void {
  const many = Array.from(
    { length: 100 },
    (_, i): Deed => [i % 2 === 0 ? "wrote" : "read", config.replicas[i % 3] as string, i + 1],
  );
  const size = JSON.stringify(tokenAfter(Gateway, guarantees, many)).length;
  const most = mostCharacters * config.replicas.length;
  assertThat(
    size <= most,
    `After 100 requests to a store with ${config.replicas.length} replicas, a session's token has ${size} characters as JSON. At most ${most} are allowed`,
  );
}
