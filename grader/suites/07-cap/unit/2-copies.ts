import { isNewer } from "#protocol/07-cap";
import { assertThat } from "../../../testkit/index.ts";
import {
  copyOf,
  copyText,
  isSame,
  type RefusingClass,
  RegisterHarness,
  three,
  versionText,
} from "./register-harness.ts";

const [older, newer] = [copyOf(9, "n3", "old"), copyOf(10, "n2", "new")];

export function keepsTheNewer(Register: RefusingClass): void {
  const none = new RegisterHarness(Register, three).fetch();
  assertThat(
    none === null,
    `Nothing was written, and n1 answers Fetch with ${copyText(none)} instead of null`,
  );
  const tie = copyOf(10, "n3", 0);
  for (const copies of [
    [older, newer],
    [newer, older],
    [newer, tie],
    [tie, newer],
    [newer, newer],
  ]) {
    const n1 = new RegisterHarness(Register, three);
    for (const copy of copies) n1.receive("n2", { type: "Store", ...copy });
    const best = copies.reduce((a, b) => (isNewer(b.version, a.version) ? b : a));
    const text = `n2 sent n1 a Store with ${copies.map(copyText).join(", and then one with ")}`;
    const got = n1.fetch();
    assertThat(
      isSame(got?.version, best.version) && got?.value === best.value,
      `${text}. n1 should keep ${copyText(best)}, and it has ${copyText(got)} (invariant 1)`,
    );
    const replies = n1.sent("StoreReply", "n2").map(({ message }) => message.version);
    const missing = copies.find(
      ({ version }, i) =>
        replies.filter((it) => isSame(it, version)).length <
        copies.slice(0, i + 1).filter((it) => isSame(it.version, version)).length,
    );
    assertThat(
      missing === undefined,
      `${text}. Each Store gets a StoreReply with its version, and the StoreReply with ${versionText(missing?.version ?? newer.version)} is missing`,
    );
  }
}

export function confirmsWhatIsSafe(Register: RefusingClass): void {
  const store = { type: "Store", ...newer } as const;
  const harness = () => {
    const n1 = new RegisterHarness(Register, three);
    n1.receive("n2", { type: "Store", ...older });
    return n1;
  };
  for (const crash of harness().listCrashPoints("n2", store)) {
    const n1 = harness();
    const sent = n1.receiveCrashAndRestart("n2", store, crash).before;
    const got = n1.fetch();
    const text = `n1 had confirmed ${copyText(older)}. Then Store came with ${copyText(newer)}; ${crash.text}. After its restart n1 has ${copyText(got)}`;
    const hasSaid = sent.some(({ message }) => message.type === "StoreReply");
    assertThat(
      !hasSaid || isSame(got?.version, newer.version),
      `${text}, although it had sent StoreReply for the new copy (invariant 1)`,
    );
    assertThat(got !== null && !isNewer(older.version, got.version), `${text} (invariant 1)`);
    assertThat(
      got.value === (isSame(got.version, newer.version) ? newer.value : older.value),
      `${text}: this value and this version don't belong together (invariant 1)`,
    );
  }
  const n1 = harness();
  n1.receive("n2", store);
  n1.crashAndRestart();
  const got = n1.fetch();
  assertThat(
    isSame(got?.version, newer.version) && got?.value === "new",
    `n1 had sent StoreReply for ${copyText(newer)}, and crashed. After its restart n1 has ${copyText(got)} (invariant 1)`,
  );
}
