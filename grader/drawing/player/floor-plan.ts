import { attempt } from "#support/attempt.ts";
import type { Point } from "../geometry.ts";
import type { SceneLayout } from "../scene.ts";
import type { Outage, RunAnimation } from "./animation.ts";
import { getFootprint, layOutActors, listNetworked } from "./auto-layout.ts";
import { type Divide, type Footprint, findDivide, findRoute, type LinkRoute } from "./routes.ts";

/** Returns whether a layout has a position for every actor that must be drawn. */
export function placesEveryone(
  layout: SceneLayout | undefined,
  animation: RunAnimation,
): layout is SceneLayout {
  return layout !== undefined && animation.actors.every(({ id }) => Object.hasOwn(layout.at, id));
}

/** Returns the scene's layout if it suits this run, and an automatic one otherwise. */
export function chooseLayout(animation: RunAnimation, width: number): SceneLayout {
  const layout = attempt(() =>
    animation.scene.place?.(
      width,
      animation.actors.map(({ id }) => id),
    ),
  );
  return placesEveryone(layout, animation) ? layout : layOutActors(animation, width);
}

/** The geometry of an animation at one width: where its actors stand, and how its links and tears run. */
export class FloorPlan {
  readonly width: number;
  readonly layout: SceneLayout;
  readonly actors = new Map<string, Footprint>();
  readonly #animation: RunAnimation;
  readonly #routes = new Map<string, LinkRoute>();
  readonly #divides = new Map<Outage, Divide | undefined>();

  constructor(animation: RunAnimation, layout: SceneLayout, width: number) {
    this.#animation = animation;
    this.layout = layout;
    this.width = width;
    const known = new Set(animation.recording.actors.map(({ id }) => id));
    for (const [id, at] of Object.entries(layout.at))
      if (known.has(id)) this.actors.set(id, getFootprint(animation, id, at, layout.size));
  }

  /** Returns the route from one actor to another. Both directions share a path. */
  getRoute(from: string, to: string): LinkRoute {
    const key = `${from}>${to}`;
    if (!this.#routes.has(key)) {
      const a = this.actors.get(from) as Footprint;
      const b = this.actors.get(to) as Footprint;
      const bounds: Point = [this.width, this.layout.height];
      const [start, control, end] = findRoute(a, b, [...this.actors.values()], bounds);
      this.#routes.set(key, [start, control, end]).set(`${to}>${from}`, [end, control, start]);
    }
    return this.#routes.get(key) as LinkRoute;
  }

  /** Returns the line along which an outage tears the whole drawing, or undefined if it tears single links. */
  getDivide(outage: Outage): Divide | undefined {
    if (!this.#divides.has(outage))
      this.#divides.set(outage, findDivide(outage.links, this.actors, listNetworked(this.#animation)));
    return this.#divides.get(outage);
  }

  /** Returns the fraction of the route from one actor to another at which an outage tears it. */
  findTear(outage: Outage, from: string, to: string): number {
    const divide = this.getDivide(outage);
    const [start, , end] = this.getRoute(from, to);
    if (divide) return (divide.position - start[divide.axis]) / (end[divide.axis] - start[divide.axis]);
    // Tears gather around the actor that loses the most links, which makes an isolated node easy to spot.
    const [near, far] = [from, to].map((id) => outage.links.filter((link) => link.includes(id)).length);
    const offset = Math.min(0.5, 44 / Math.hypot(end[0] - start[0], end[1] - start[1]));
    return near === far ? 0.5 : (near ?? 0) > (far ?? 0) ? offset : 1 - offset;
  }
}
