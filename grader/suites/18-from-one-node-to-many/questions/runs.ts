import type { QuestionDraw, QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type { Exercise, GatewayMessage, Phase } from "#protocol/18-from-one-node-to-many";
import { type EventMask, QuestionRun } from "#quiz/question-run.ts";
import { Store } from "../scenarios/stores.ts";

/** `retryMs` is long enough that no retransmission happens before the question is asked. */
const config = { old: "old", new: "new", operator: "operator", retryMs: 500 };
const gateways = ["g1", "g2", "g3"];

/** A run with three gateways and two stores. The only key is y, whose initial value is a. */
class MigrationRun extends QuestionRun<GatewayMessage> {
  constructor(work: Exercise, draw: QuestionDraw, hide: EventMask, isBackfilled = false) {
    const rows = [{ key: "y", value: "a", version: 1 }];
    const acknowledgments = ["SetPhaseOk", "BackfillDone", { type: "Done", value: null }];
    super(draw, {
      nodes: {
        ...Object.fromEntries(gateways.map((id) => [id, () => new work.Gateway(config) as AnyNode])),
        old: () => new Store(rows) as AnyNode,
        new: () => new Store(isBackfilled ? rows : []) as AnyNode,
      },
      clients: ["operator"],
      show: ["value", "version", "phase", "stage"],
      hide: ["timer", "Put", "PutIfNewer", "Get", ...acknowledgments, ...hide],
    });
  }

  /** Advances time while the network drops all messages of one type. */
  advanceDropping(ms: number, droppedType = ""): void {
    this.shouldDrop = (_from, _to, { type }) => type === droppedType;
    this.advance(ms);
    this.shouldDrop = undefined;
  }

  setPhase(gateway: NodeId, phase: Phase, droppedType = ""): void {
    this.send("operator", { type: "SetPhase", step: phase === "new" ? 3 : 1, phase }, gateway);
    this.advanceDropping(25, droppedType);
  }

  put(gateway: NodeId, value: string, droppedType = ""): void {
    this.send(gateway, { type: "Put", seq: this.sim.now, key: "y", value });
    this.advanceDropping(50, droppedType);
  }

  get(gateway: NodeId): string {
    const seq = this.sim.now;
    this.send(gateway, { type: "Get", seq, key: "y" });
    this.advance(100);
    const response = this.received(gateway).at(-1)?.message;
    return response?.type === "Done" && response.seq === seq ? (response.value ?? "no value") : "no response";
  }
}

/** A gateway retransmits a Write after other gateways have written the same key. */
export const retransmission: QuestionTemplate<Exercise> = {
  name: "18.1/retransmission",
  make(work, draw) {
    const { random } = draw;
    const cluster = new MigrationRun(work, draw, ["SetPhase"]);
    const faults = random.shuffle(["Reply", random.pick(["", "Reply"]), random.chance(0.9) ? "Write" : ""]);
    for (const [i, id] of gateways.entries()) cluster.put(id, "bcd"[i]!, faults[i]);
    const crashed = random.pick([undefined, ...gateways]);
    if (crashed) cluster.sim.crash(crashed);
    cluster.stop();
    cluster.advance(2 * config.retryMs);
    const delayed = gateways[faults.indexOf("Write")];
    const whenDelayed =
      delayed === crashed
        ? `${crashed}'s Write never arrived, and ${crashed} crashed before it could retransmit, ` +
          "so the last Write that did arrive wins."
        : `But the store sees ${delayed}'s Write for the first time when it is retransmitted, so that one is applied last.`;
    return {
      setting:
        "Three gateways are in phase “old”, and each receives one Put of y. " +
        "Gateways retransmit until they get a reply, but clients never retry. A gateway that crashes stays down.",
      run: cluster.run,
      question: "No more messages are lost. Much later, a client reads y. What does it get?",
      answer: cluster.get(crashed === "g1" ? "g2" : "g1"),
      distractors: [..."bcd"],
      next: cluster.next(),
      explanation:
        "If only the reply was lost, " +
        "the store recognizes the retransmitted Write by its ID and doesn't apply it again. " +
        (delayed ? whenDelayed : "The last of the three writes therefore wins."),
    };
  },
};

/** A gateway crashes halfway through a dual write, while the other two are in different phases. */
export const dualWrites: QuestionTemplate<Exercise> = {
  name: "18.1/dual-writes",
  make(work, draw) {
    const { random } = draw;
    const cluster = new MigrationRun(work, draw, ["Reply", { type: "SetPhase", phase: "dualWrite" }], true);
    const [behind = "", ahead = ""] = random.shuffle(["g2", "g3"]);
    for (const id of gateways) cluster.setPhase(id, "dualWrite");
    for (const id of gateways) cluster.setPhase(id, "new", id === behind ? "SetPhase" : "");
    cluster.put("g1", "b", random.pick(["", "Write", "PutIfNewer"]));
    cluster.put("g1", "c", random.pick(["Write", "PutIfNewer", "PutIfNewer"]));
    cluster.sim.crash("g1");
    cluster.stop();
    const readers = random.pick([
      [ahead, behind, ahead],
      [behind, ahead, behind],
      [ahead, ahead, behind],
    ]);
    const found = readers.map((id) => cluster.get(id));
    const newest = (type: string) =>
      cluster.delivered
        .flatMap(({ from, message }) =>
          from === "g1" && message.type === type
            ? [("row" in message ? message.row : (message as { value: string })).value]
            : [],
        )
        .at(-1) ?? "a";
    const inOld = newest("Write");
    const inNew = newest("PutIfNewer");
    if (inOld === inNew) return undefined;
    const formatReads = (values: readonly string[]) => values.join(" then ");
    return {
      setting:
        "Both stores have y = a, and all three gateways are in phase “dualWrite”. " +
        "The operator starts the next phase, and g1 writes y twice. Replies aren't shown.",
      run: cluster.run,
      question:
        `Before the operator retransmits anything, clients read y at ${readers[0]}, ` +
        `then at ${readers[1]}, and then at ${readers[2]}. What do they get?`,
      answer: formatReads(found),
      distractors: [
        readers.map((id) => (id === ahead ? inNew : inOld)),
        [inOld, inOld, inOld],
        [inNew, inNew, inNew],
        [inNew, inOld, inOld],
      ].map(formatReads),
      next: cluster.next(),
      explanation:
        `g1 crashed with ${inOld} in the old store and ${inNew} in the new one. ${ahead} reads from ` +
        `the new store. ${behind} is still in dualWrite, so it reads ${inOld} from the old store ` +
        `and writes it back to the new one before replying. After that, no client can see ${inNew}.`,
    };
  },
};

/** A backfill races with two writes, because the operator didn't wait for dual writes to start. */
export const backfill: QuestionTemplate<Exercise> = {
  name: "18.1/backfill",
  codePart: "18.4",
  make(work, draw) {
    const { random } = draw;
    const cluster = new MigrationRun(work, draw, ["Reply", "g3", { type: "SetPhase", phase: "new" }]);
    const [writer = "", backfiller = ""] = random.shuffle(["g1", "g2"]);
    cluster.setPhase(backfiller, "dualWrite");
    cluster.setPhase(writer, "dualWrite", "SetPhase");
    const steps = ["b", "c"]
      .toSpliced(random.int(3), 0, "backfill")
      .toSpliced(random.pick([1, 2, 3, 3]), 0, "switch");
    const isLate = random.chance(0.6);
    for (const step of steps) {
      if (step === "switch") cluster.setPhase(writer, "dualWrite");
      else if (step === "backfill") {
        cluster.send("operator", { type: "Backfill", step: 2 }, backfiller);
        cluster.advanceDropping(80, isLate ? "PutIfNewer" : "");
      } else cluster.put(writer, step);
    }
    cluster.stop();
    cluster.advance(2 * config.retryMs);
    for (const id of [writer, backfiller]) cluster.setPhase(id, "new");
    const comesAfter = (step: string) => steps.indexOf("c") > steps.indexOf(step);
    return {
      setting:
        "The old store has y = a, and the new store is empty. g1 and g2 are in phase “old”. " +
        "This operator is buggy, and doesn't wait for acknowledgments. Replies aren't shown.",
      run: cluster.run,
      question:
        "No more messages are lost. After the backfill, both gateways switch to phase “new”, and a client reads y. What does it get?",
      answer: cluster.get(writer),
      distractors: [..."abc", "no value"],
      next: cluster.next(),
      explanation: comesAfter("switch")
        ? `${writer} wrote c in dualWrite, so it sent c to the new store itself. ` +
          "The new store keeps the highest version, regardless of when the backfilled row arrives."
        : comesAfter("backfill")
          ? `${writer} wrote c in phase “old”, after ${backfiller} had scanned y, ` +
            "so the new store gets only the scanned row and an acknowledged write is lost. " +
            "This is why every gateway must be in dualWrite before the backfill starts."
          : `${writer} wrote c only to the old store, but before ${backfiller}'s Scan, so the backfill carries c to the new store.`,
    };
  },
};

/** One gateway misses the freeze, so both stores assign versions. */
export const cutover: QuestionTemplate<Exercise> = {
  name: "18.5/cutover",
  make(work, draw) {
    const { random } = draw;
    const cluster = new MigrationRun(work, draw, ["Reply", "SetPhase"], true);
    const pair = random.shuffle(["g1", "g2"]);
    const [behind = "", ahead = ""] = pair;
    for (const phase of ["dualWrite", "new"] as const) for (const id of pair) cluster.setPhase(id, phase);
    for (const [id, step, stage] of [
      [behind, 4, "freeze"],
      [ahead, 4, "freeze"],
      [ahead, 5, "newOnly"],
    ] as const) {
      cluster.send("operator", { type: "Cutover", step, stage }, id);
      cluster.advanceDropping(25, id === behind ? "Cutover" : "");
    }
    const values = [..."bcde"].slice(0, random.pick([2, 3, 4, 4]));
    const writers = values.map(() => random.pick(pair));
    // A long run that ends with a Write to the new store would be trivial.
    if (new Set(writers).size === 1 || (writers.length > 2 && writers.at(-1) === ahead)) return undefined;
    for (const [i, id] of writers.entries()) cluster.put(id, values[i]!);
    cluster.stop();
    const answer = cluster.get(behind);
    const lastVersion = 1 + writers.filter((id) => id === behind).length;
    return {
      setting:
        "Both stores have y = a with version 1, and g1 and g2 are in phase “new”. " +
        "This operator is buggy, and doesn't wait for acknowledgments. Replies aren't shown.",
      run: cluster.run,
      question: `Every write to y has been acknowledged. Now a client reads y at ${behind}. What does it get?`,
      answer,
      distractors: [...values, "a"],
      next: cluster.next(),
      explanation:
        `${behind} missed the freeze, so both stores are assigning versions. ` +
        "A Write to the new store always gets the next version there, " +
        "whereas a PutIfNewer takes effect only if its version is higher than the current one. " +
        (answer === values.at(-1)
          ? `By luck, ${answer} ended up with the highest version.`
          : `The new store had already reached version ${lastVersion} when the last PutIfNewer arrived, ` +
            `so the acknowledged write of ${values.at(-1)} was lost.`),
    };
  },
};
