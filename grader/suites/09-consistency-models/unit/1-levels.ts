import type { Exercise, Story } from "#protocol/09-consistency-models";
import { assertThat } from "../../../testkit/index.ts";
import { brokenBy } from "../cluster/example-histories.ts";

/** Says whether the promise is broken at all, and whether a weaker one is, but not which one. */
export function isNamed({ broken }: Exercise, story: Story): void {
  const said = broken(story);
  const all = brokenBy(story);
  const weakest = all[0] ?? "nothing";
  if (said === weakest) return;
  const text = `You say that "${story}" breaks "${said}".`;
  if (said === "eventual") {
    assertThat(
      false,
      `${text} But "eventually" has no date. Whatever a client has read so far, the store may still come right`,
    );
  }
  if (said === "nothing")
    assertThat(
      false,
      `You say that "${story}" breaks nothing. But a store that keeps all promises could not have given these answers`,
    );
  if (weakest === "nothing")
    assertThat(
      false,
      `${text} But a single machine could have given all these answers, so no promise is broken. Look at the times`,
    );
  assertThat(
    all.includes(said),
    `${text} But a store that keeps exactly this promise could have given these answers`,
  );
  assertThat(false, `${text} That's true, but it also breaks a weaker promise`);
}
