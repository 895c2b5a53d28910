import type { AnyNode, NodeId } from "#lib/sim";
import type { Exercise, ReplicaMessage, Revision } from "#protocol/16-nosql-models";
import type { QuestionDraw, QuestionTemplate } from "../../../course/question.ts";
import { combinations, formatList } from "../../../practice/quiz/choices.ts";
import { QuestionRun } from "../../../practice/quiz/question-run.ts";

const devices = ["n1", "n2", "n3"];
const syncMs = 100;
const setting =
  "n1, n2 and n3 keep Bob's card, and are mostly offline. Each Edit in the run changes the revision that its device has at that moment. Of the messages between the devices, you see only those that carry revisions.";
const phoneOf = ({ body }: Revision) => String((body as { phone: number }).phone);

/** Bob's card on three devices, which reach each other only when they are told to. */
class Card {
  readonly play: QuestionRun<ReplicaMessage>;
  /** For each edit, the new number, and the number that it has replaced. */
  readonly edits = new Map<string, string | undefined>();
  #seq = 0;

  constructor(work: Exercise, draw: QuestionDraw) {
    const replica = (id: NodeId) => () =>
      new work.Replica({ peers: devices.filter((it) => it !== id), syncMs }) as AnyNode;
    this.play = new QuestionRun(draw, {
      nodes: Object.fromEntries(devices.map((id) => [id, replica(id)])),
      show: ["phone"],
      hide: /timer|Changes|RevsDiff|Checkpoint|Open|Edited/,
    });
    this.play.shouldDrop = () => true;
    this.edit("n1", undefined);
    this.send("n1", devices, false);
  }

  leaves(device: NodeId): readonly Revision[] {
    const told = this.#ask(device, { type: "Open", seq: ++this.#seq, id: "bob" });
    return told?.type === "Opened" ? told.leaves : [];
  }

  /** Enters the next of the numbers 111, 222 and so on. Says whether the device has taken it. */
  edit(device: NodeId, read: Revision | undefined): boolean {
    const body = { phone: 111 * (this.edits.size + 1) };
    this.edits.set(String(body.phone), read && phoneOf(read));
    const parent = read?.line[0] ?? null;
    return (
      this.#ask(device, { type: "Edit", seq: ++this.#seq, id: "bob", parent, isDeleted: false, body })
        ?.type === "Edited"
    );
  }

  /** The device offers its changes once, to these peers. */
  send(device: NodeId, peers: readonly NodeId[], isLost: boolean): void {
    const { play } = this;
    play.shouldDrop = (from, to, { type }) =>
      type === "Changes" ? from !== device || !peers.includes(to) : isLost && type === "BulkDocs";
    play.advance(1.5 * syncMs - (play.sim.now % syncMs));
    play.shouldDrop = () => true;
  }

  /** Each writer edits the card, and offers it to a peer. False if a writer has met a conflict: a reader couldn't tell which leaf it edits. */
  editAt(writers: readonly NodeId[], { random }: QuestionDraw): boolean {
    return writers.every((device) => {
      const [leaf, second] = this.leaves(device);
      this.edit(device, leaf);
      this.send(device, [random.pick(devices.filter((it) => it !== device))], random.chance(0.35));
      return !second;
    });
  }

  /** Lets all devices sync, and gives the numbers in the leaves of this one. */
  inTheEnd(device: NodeId): string[] {
    this.play.shouldDrop = undefined;
    this.play.advance(5 * syncMs);
    return this.leaves(device).map(phoneOf).sort();
  }

  #ask(device: NodeId, message: ReplicaMessage): ReplicaMessage | undefined {
    this.play.send(device, message);
    this.play.advance(15);
    return this.play.received(device).at(-1)?.message;
  }
}

/** Which edits knew of each other? */
export const leaves: QuestionTemplate<Exercise> = {
  name: "16.3/leaves",
  make(work, draw) {
    const card = new Card(work, draw);
    const [last = "", ...writers] = devices.map(() => draw.random.pick(devices));
    if (writers.every((it) => it === last) || !card.editAt(writers, draw)) return undefined;
    // The last edit isn't sent, because what its receiver writes could give the answer away.
    const [leaf, second] = card.leaves(last);
    if (second) return undefined;
    card.edit(last, leaf);
    card.play.stop();
    const answer = formatList(card.inTheEnd("n1"));
    const edits = [...card.edits].slice(1).map(([phone, old]) => `${phone} is an edit of ${old}`);
    return {
      setting,
      run: card.play.run,
      question: "Now all devices are online, and sync. Which numbers are in the card's leaves in the end?",
      answer,
      distractors: [0, 1, 2]
        .flatMap((count) => combinations(["222", "333"], count))
        .map((some) => formatList([...some, "444"])),
      next: card.play.next(),
      explanation: `${edits[0]}, ${edits[1]}, and ${edits[2]}. Each revision that no device has edited further stays a leaf, even if it isn't the winner.`,
    };
  },
};

/** An edit races with the revisions of other devices. */
export const outdated: QuestionTemplate<Exercise> = {
  name: "16.3/outdated",
  make(work, draw) {
    const { random } = draw;
    const card = new Card(work, draw);
    const [own = "", ...peers] = random.shuffle(devices);
    card.editAt([random.pick(devices)], draw);
    const [read] = card.leaves(own);
    if (!read || !card.editAt(peers.slice(0, random.pick([0, 1, 1, 2])), draw)) return undefined;
    card.play.stop();
    const isTaken = card.edit(own, read);
    const [phone, left] = [phoneOf(read), card.inTheEnd(own)];
    const [refuses, conflict, alone] = [
      "The device answers Outdated.",
      "The device takes the edit, and in the end the card has a conflict.",
      "The device takes the edit, and in the end the card has one leaf.",
    ];
    return {
      setting,
      run: card.play.run,
      question: `Alice opened the card on ${own} while it showed ${phone}. Only now does she save a new number there, as an edit of this revision. After that, all devices sync. What happens?`,
      answer: !isTaken ? refuses : left.length > 1 ? conflict : alone,
      distractors: [refuses, conflict, alone],
      next: card.play.next(isTaken ? 6 : 2),
      explanation: isTaken
        ? `No edit of ${phone} has reached ${own}, so ${phone} is still a leaf there. ${left.length > 1 ? `But Alice's edit doesn't come from ${left.slice(0, -1).join(" or ")}, so the card ends with ${left.length} leaves.` : "All other revisions are in the line of Alice's edit, so there is no conflict."}`
        : `A revision that comes from ${phone} has reached ${own} in the meantime. So ${phone} is no longer a leaf there, and Alice has to read the card again.`,
    };
  },
};
