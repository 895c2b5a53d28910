import { Stream } from "#lib/random";
import type { Exercise } from "#protocol/16-nosql-models";
import type { Doing } from "../node-runtime.ts";
import { EventLog } from "../suite/event-log.ts";
import { Broken, type SceneResult } from "../suite/result.ts";
import { loadPouch, type Pouch, type PouchDocument } from "./optional-packages.ts";
import { ReplicaEndpoint } from "./replica-endpoint.ts";

/** Alice's two devices, and the server between them. */
interface Devices {
  readonly desktop: Pouch;
  readonly laptop: Pouch;
  readonly hub: ReplicaEndpoint;
  /** Both devices get everything. */
  sync(): Promise<void>;
}

interface Scene {
  /** What should be so. */
  readonly title: string;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  play(devices: Devices): Promise<string>;
}

const cardText = ({ email, phone }: { readonly [field: string]: unknown }) => `${email}, ${phone}`;

/** The winner must be PouchDB's on both devices, and so must the conflicts. Gives PouchDB's. */
async function expectSame({ desktop, laptop, hub }: Devices, id: string): Promise<PouchDocument | undefined> {
  const best = hub.decide("winner", ({ winner }) => winner(hub.leaves(id)));
  const others = hub.leaves(id).filter((it) => it !== best && !it.isDeleted);
  const mine = best?.isDeleted === false ? [best.line[0], ...others.map(({ line }) => line[0]).sort()] : [];
  let found: PouchDocument | undefined;
  for (const [name, device] of Object.entries({ desktop, laptop })) {
    // PouchDB throws if the document is deleted.
    found = await device.get(id, { conflicts: true }).catch(() => undefined);
    const theirs = found ? [found._rev, ...[...(found._conflicts ?? [])].sort()] : [];
    if (mine.join() === theirs.join()) continue;
    throw new Broken(
      `Your winner of ${id} is ${mine[0] ?? "a deletion"}, with the conflicts ${mine.slice(1).join(", ") || "none"}. PouchDB on the ${name} has ${theirs[0] ?? "a deletion"}, with ${theirs.slice(1).join(", ") || "none"} (invariants 3 to 5).`,
    );
  }
  return found;
}

/** Bob's card is changed on both devices, and neither knows of the other's change. */
async function changeOnBoth(devices: Devices): Promise<PouchDocument> {
  const { desktop, laptop, sync } = devices;
  await desktop.put({ _id: "bob", email: "bob@old", phone: "555" });
  await sync();
  await desktop.put({ ...(await desktop.get("bob")), email: "bob@new" });
  await laptop.put({ ...(await laptop.get("bob")), phone: "777" });
  await sync();
  const found = await expectSame(devices, "bob");
  if (found?._conflicts?.length === 1) return found;
  throw new Broken("Both devices have changed Bob's card, and there is no conflict (invariant 4).");
}

const bothStay: Scene = {
  title: "what two devices have changed is there on both",
  async play(devices) {
    const shown = await changeOnBoth(devices);
    const [rev = ""] = shown._conflicts ?? [];
    const other = await devices.laptop.get("bob", { rev });
    return `Your winner is PouchDB's: ${cardText(shown)}. Both devices still have ${cardText(other)}.`;
  },
};

const resolved: Scene = {
  title: "when Alice has put both changes together, one card is left",
  async play(devices) {
    const { laptop, sync } = devices;
    const shown = await changeOnBoth(devices);
    await laptop.put({ ...shown, email: "bob@new", phone: "777" });
    for (const rev of shown._conflicts ?? []) await laptop.remove("bob", rev);
    await sync();
    const found = await expectSame(devices, "bob");
    if (!found || found._conflicts)
      throw new Broken("Alice has resolved the conflict, and it's still there.");
    return `Both devices show ${cardText(found)}, without a conflict.`;
  },
};

const [documentCount, roundCount] = [8, 6];

/** Edits and deletions at random, with a sync now and then. */
const many: Scene = {
  title: "you and PouchDB choose the same winners",
  async play(devices) {
    const { desktop, laptop, sync } = devices;
    const random = new Stream(3, "edits");
    let conflictCount = 0;
    for (let round = 0; round < roundCount; round++) {
      for (let i = 0; i < documentCount; i++)
        for (const device of [desktop, laptop])
          for (let edits = random.int(4); edits > 0; edits--) {
            const _id = `document ${i}`;
            const old = await device.get(_id).catch(() => undefined);
            if (old && random.int(5) === 0) await device.remove(_id, old._rev);
            else await device.put({ ...old, _id, value: random.int(1_000) });
          }
      await sync();
      for (let i = 0; i < documentCount; i++)
        conflictCount += (await expectSame(devices, `document ${i}`))?._conflicts?.length ?? 0;
    }
    return `After each of ${roundCount} syncs, ${documentCount} documents had the same winner and the same conflicts, ${conflictCount} in all.`;
  },
};

export const pouchScenes: readonly Scene[] = [bothStay, resolved, many];

/** Plays the scenes one after another, each with new databases. What is not written yet is told once. */
export async function* playPouch(
  work: Exercise,
  doing: Doing = () => {},
  scenes = pouchScenes,
): AsyncGenerator<SceneResult> {
  const newPouch = await loadPouch();
  for (const { title, play } of scenes) {
    const story = new EventLog();
    const hub = new ReplicaEndpoint(work, story, doing);
    const url = await hub.open();
    const [desktop, laptop] = [newPouch("desktop"), newPouch("laptop")];
    const sync = async () => {
      const failed = (error: unknown) => {
        throw hub.fault ?? error;
      };
      // One after another, because the server keeps no revision that was replaced while a device asks for it.
      for (const device of [desktop, laptop]) await device.replicate.to(url).catch(failed);
      for (const device of [desktop, laptop]) await device.replicate.from(url).catch(failed);
    };
    const result = (status: SceneResult["status"], sentence: string): SceneResult => {
      return { title, status, sentence, isLate: false, story: story.lines };
    };
    try {
      yield result("passed", await play({ desktop, laptop, hub, sync }));
    } catch (error) {
      if (!(error instanceof Broken)) throw error;
      yield result(error.kind === "todo" ? "not-started" : "failed", error.message);
      if (error.kind === "todo") return;
    } finally {
      hub.close();
      await Promise.all([desktop.destroy(), laptop.destroy()]);
    }
  }
}
