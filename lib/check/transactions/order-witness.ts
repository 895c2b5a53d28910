import type { Anomaly } from "./isolation.ts";
import { explain, toldPath, type Vocabulary } from "./isolation-witness.ts";
import type { Reason, Refutation } from "./order-search.ts";
import type { RegisterVersion } from "./register-accesses.ts";
import { nameOf, type RegisterStep } from "./transaction.ts";

/** How many sentences may say which write came first. */
const mostReasons = 5;

/** Why no order of the writes explains what was read. */
export function tellRefutation(refutation: Refutation, vocabulary: Vocabulary<RegisterStep>): Anomaly {
  const { cases } = refutation;
  const { name, text } = explain(refutation.circle, vocabulary);
  const transactions = [...refutation.transactions].map((index) => vocabulary.transactions[index]!);
  if (!cases) return { name, text, because: toldReasons(refutation.reasons, vocabulary), transactions };
  const [one, other] = cases.pair;
  const told = cases.refutations.map((it) => toldCase(it, vocabulary));
  return {
    name,
    text: `${whose(one, vocabulary)} and ${whose(other, vocabulary)} have no order`,
    because: `If ${stored(one)} came first: ${told[0]} If ${stored(other)} came first: ${told[1]}`,
    transactions,
  };
}

function toldCase({ circle, cases, reasons }: Refutation, vocabulary: Vocabulary<RegisterStep>): string {
  if (cases) {
    const [one, other] = cases.pair.map((version) => whose(version, vocabulary));
    return `then ${one} and ${other} have none.`;
  }
  return [`${explain(circle, vocabulary).text}.`, toldReasons(reasons, vocabulary)].join(" ").trimEnd();
}

/** The circle speaks of what was written before what: this says how that is known. */
function toldReasons(reasons: readonly Reason[], vocabulary: Vocabulary<RegisterStep>): string {
  const sentences = new Set(reasons.map((it) => toldReason(it, vocabulary)).filter((text) => text !== ""));
  const shown = [...sentences].slice(-mostReasons);
  const left = sentences.size - shown.length;
  if (left > 0) shown.unshift(`That rests on ${left} more such ${left === 1 ? "order" : "orders"}.`);
  return shown.join(" ");
}

function toldReason({ order, path }: Reason, vocabulary: Vocabulary<RegisterStep>): string {
  const [older, newer] = [order.older!, order.newer!];
  // Who has read a value and writes the next needs no more words.
  if (older.readers.some((reader) => reader === newer.writer)) return "";
  const reader = order.reader === undefined ? undefined : vocabulary.transactions[order.reader]!;
  const read = reader ? `${nameOf(reader)} read ${stored(newer)}, and ` : "";
  return `${stored(older)} was written before ${stored(newer)}: ${read}${toldPath(path, vocabulary)}.`;
}

function stored({ key, value }: RegisterVersion): string {
  return `${key} = ${JSON.stringify(value)}`;
}

function whose(version: RegisterVersion, vocabulary: Vocabulary<RegisterStep>): string {
  return `${nameOf(version.writer!)}'s ${vocabulary.write(version)}`;
}
