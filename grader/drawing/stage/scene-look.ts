/* Lets the stage borrow the faces and labels that the player would use for the same run. */

import type { Recording } from "#lib/trace";
import { replayEvents } from "../player/actor-states.ts";
import { GenericScene } from "../player/generic-scene.ts";
import { RunObserver } from "../player/observer.ts";
import { attempt, cleanFace, cleanPill, markInferred } from "../player/safe-scene.ts";
import type { Scene, SceneEvent } from "../scene.ts";
import type { StageLook } from "./describe-stage.ts";

/** Returns the look of a cluster at the end of a recording. */
export function createSceneLook(recording: Recording, scene: Scene = {}): StageLook {
  const events = replayEvents(recording);
  const observer = new RunObserver(recording, scene);
  const generic = new GenericScene(recording, events);
  return {
    show({ id }) {
      const state = events.at(-1)?.getState(id);
      if (!state) return undefined;
      const face = attempt(() => cleanFace(scene.show?.(observer.observe(state))));
      const quoted = generic.show(state);
      const status = face?.status ?? quoted.status;
      if (state.kind === "client") return { memory: status ? [[status]] : [] };
      return {
        ...(face && markInferred(face)),
        memory: (face?.memory ?? quoted.memory)?.slice(0, 2),
        disk: (face?.disk ?? quoted.disk)?.slice(0, 2),
      };
    },
    label(value) {
      const send = events.findLast(({ kind, payload }) => kind === "send" && payload === value);
      const pill = send && attempt(() => cleanPill(scene.pill?.(observer.events[send.index] as SceneEvent)));
      return pill?.text ? { ...pill, text: pill.text } : undefined;
    },
  };
}
