import { regionScene } from "../../../../stage/scenes/regions.ts";
import { createRunFigure } from "../../stage-figure.tsx";

const [cutMs, healMs] = [590, 1_490];
const replay = `13/far-read:1:cut.r3.${cutMs}=${healMs - cutMs}`;

/** Compares local reads with linearizable ones while r3 is isolated. Messages are blank, which keeps the design a secret. */
export const farRead = createRunFigure({
  title: "What may a region answer while it is isolated?",
  runs: [
    { title: "Always read locally", replay, wrong: "local-reads", poster: -1 },
    {
      title: "Linearizable reads",
      replay,
      poster: ({ kind, actor, ms }) => kind === "message" && actor === "r3" && ms >= cutMs && ms < healMs,
    },
  ],
  untilMs: 2_000,
  scene: {
    ...regionScene,
    intro: "r1 will write x twice, and r3 will read it after each write. In between, r3 is isolated.",
    pill: () => ({ text: "" }),
    say(event) {
      const caption = regionScene.say(event);
      if (!caption || event.actor !== "r3" || event.ms < cutMs || event.ms >= healMs) return caption;
      if (event.kind === "send") return `${caption} It is isolated, and can’t see newer writes.`;
      const isAnswered = event.now.sent.some(({ type, id }) => type === "ReadOk" && id === event.message.id);
      return !isAnswered && `${caption} It is isolated, so it can’t tell whether its value is current.`;
    },
  },
  faults: { kinds: ["crash"] },
  maxFollowUps: 6,
});
