import type { Exercise } from "#protocol/04-quorum-store";
import { assertThat } from "../../../testkit/index.ts";
import { isAnsweredOnce } from "./answered-once.ts";
import { keys, plain, ReplicaHarness, replyText, rowText, textOf, values } from "./replica-harness.ts";

type Class = Exercise["Replica"];

const { retryMs, timeoutMs } = plain;
const nameOf = (key: string) => (key === "" ? '""' : key);

/** Puts of many keys are open at the same time, and then gets of them. */
export function apart(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  const wanted = keys.map((key, i) => ({ key, value: values[i] as string }));
  const puts = wanted.map(({ key, value }) => n1.ask("put", key, value));
  n1.run(["n2"], 3 * retryMs);
  for (const [i, { key, value }] of wanted.entries()) {
    const reply = n1.written(puts[i] as number);
    const what = `Puts of ${keys.map(nameOf).join(", ")} were open at n1 at the same time, and n1 and n2 answer`;
    assertThat(
      reply?.outcome === "ok",
      `${what}: put ${nameOf(key)} = ${textOf(value)} should be ok, but n1 gave ${replyText(reply)}`,
    );
    const theirs = n1.peers.get("n2")?.get(key);
    assertThat(
      theirs?.value === value,
      `${what}. After put ${nameOf(key)} = ${textOf(value)}, n2 was sent ${rowText(theirs)}: any text is a key, and any text is a value`,
    );
  }
  const gets = [...wanted, ...wanted].map((it) => ({ ...it, id: n1.ask("get", it.key) }));
  n1.run(["n2"], 3 * retryMs);
  for (const { key, value, id } of gets) {
    const reply = n1.read(id);
    assertThat(
      reply?.value === value,
      `Two gets of each of ${keys.map(nameOf).join(", ")} were open at n1 at the same time. get ${nameOf(key)} should give ${textOf(value)}, but n1 gave ${replyText(reply)}`,
    );
  }
}

/** n1 is cut off, and its application goes on asking. */
export function eachInTime(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  const ids = Array.from({ length: 100 }, (_, i) => n1.ask(i % 2 === 0 ? "get" : "put", `user:${i}`, "a"));
  n1.run([], timeoutMs + 1);
  for (const [i, id] of ids.entries()) {
    isAnsweredOnce(
      n1,
      id,
      `n1 is cut off, and ${ids.length} operations were asked for at once. timeoutMs, ${timeoutMs}, is over for the ${i + 1}th of them`,
    );
  }
}

/** Two puts of one key have their versions, and the network loses every Store for a while. */
export function eachItsOwnRow(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  const puts = ["a", "b"].map((value) => ({ value, id: n1.ask("put", "x", value) }));
  for (let ms = 0; ms < 2 * retryMs; ms += 10) {
    n1.answer([], 1, ["n2", "n3"]);
    n1.advance(10);
  }
  const both = "Put x = a and put x = b were open at n1 at the same time, and the network lost their Stores";
  for (const { value, id } of puts) {
    assertThat(
      n1.written(id) === undefined,
      `${both}. Only n1 can have x = ${value}, but n1 gave ${replyText(n1.written(id))} (invariant 3)`,
    );
  }
  n1.run(["n2", "n3"], 2 * retryMs);
  for (const { value, id } of puts) {
    const sent = n1.sent("Store", "n2").map(({ message }) => rowText(message));
    assertThat(
      n1.written(id)?.outcome === "ok",
      `${both} for ${2 * retryMs} ms. Then all replicas could be reached for as long, and n2 was sent ${[...new Set(sent)].join(" and ")}: put x = ${value} should be ok, but n1 gave ${replyText(n1.written(id))} (invariant 8)`,
    );
  }
}

/** An answer may come when its question is long forgotten, and the node has crashed many times. */
export function freshNames(Replica: Class): void {
  const n6 = new ReplicaHarness(Replica, plain, "n6");
  const lives = 60;
  for (let life = 1; life <= lives; life++) {
    // Each question is for a key of its own.
    for (let i = 1; i <= (life === 1 ? 300 : 12); i++) n6.ask("get", `${life}/${i}`);
    n6.crashAndRestart();
  }
  const named = new Map<string, string>();
  for (const { message } of n6.sent("Fetch")) {
    const other = named.get(message.op) ?? message.key;
    const [one, two] = [other, message.key].map((key) => key.split("/"));
    assertThat(
      other === message.key,
      `In its life number ${one?.[0]}, n6 asked question ${one?.[1]} with op = ${message.op}, and in life number ${two?.[0]} question ${two?.[1]} with the same: a late answer to the one would be taken for an answer to the other (invariant 4)`,
    );
    named.set(message.op, message.key);
  }
}
