import type { NodeId } from "#lib/sim";
import type { Close, Enter, Entered, Fill, Filled } from "#protocol/18-from-one-node-to-many";
import { UsageError } from "../../course/chapters.ts";

export type Instruction = Enter | Fill | Close;
export type Confirmation = Entered | Filled;

const instructions = {
  "enter old": { type: "Enter", phase: "old" },
  "enter bridge": { type: "Enter", phase: "bridge" },
  fill: { type: "Fill" },
  "enter new": { type: "Enter", phase: "new" },
  "close pause": { type: "Close", stage: "pause" },
  "close alone": { type: "Close", stage: "alone" },
} as const;

/** A step of a move, as a person writes it. */
export type Step = keyof typeof instructions;

export const wholeMove: readonly Step[] = ["enter bridge", "fill", "enter new", "close pause", "close alone"];

/** What may follow each step. In any other order, even right gateways could lose writes. */
const after: { readonly [step in Step]: readonly Step[] } = {
  "enter old": ["enter bridge"],
  "enter bridge": ["fill", "enter old"],
  fill: ["enter new", "enter old"],
  "enter new": ["close pause", "enter bridge"],
  "close pause": ["close alone"],
  "close alone": [],
};

/** An instruction is repeated so often, until the gateway confirms it. */
export const repeatMs = 50;

/** The operator of chapter 18. It begins a step when the step before is confirmed. Its owner carries its messages. */
export class Operator {
  readonly gateways: readonly NodeId[];
  readonly #steps: Step[] = [];
  #doneCount = 0;
  /** The gateways that have confirmed the step that is under way. */
  readonly #confirmed = new Set<NodeId>();

  constructor(gateways: readonly NodeId[]) {
    this.gateways = gateways;
  }

  get underWay(): Step | undefined {
    return this.#steps[this.#doneCount];
  }

  /** What the operator waits for, or what can come next. */
  get status(): string {
    return this.underWay ? `"${this.underWay}" waits for ${this.#missing.join(", ")}.` : this.#advice;
  }

  /** Adds a step to those that are still to do. Throws a Usage if it can't come next. */
  plan(words: string): void {
    const step = this.#possible.find((it) => it === words);
    if (!step) throw new UsageError(`"${words}" can't come next. ${this.#advice}`);
    this.#steps.push(step);
  }

  /** What a gateway still has to confirm. */
  instructionFor(gateway: NodeId): Instruction | undefined {
    if (!this.underWay || !this.#missing.includes(gateway)) return undefined;
    return { ...instructions[this.underWay], step: this.#doneCount + 1 };
  }

  /** Gives the step that this confirmation completes, if there is one. */
  hear(gateway: NodeId, { step }: Confirmation): Step | undefined {
    if (step !== this.instructionFor(gateway)?.step) return undefined;
    this.#confirmed.add(gateway);
    if (this.#missing.length > 0) return undefined;
    this.#confirmed.clear();
    return this.#steps[this.#doneCount++];
  }

  get #missing(): readonly NodeId[] {
    const asked = this.underWay === "fill" ? this.gateways.slice(0, 1) : this.gateways;
    return asked.filter((id) => !this.#confirmed.has(id));
  }

  get #possible(): readonly Step[] {
    return after[this.#steps.at(-1) ?? "enter old"];
  }

  get #advice(): string {
    const [on, back] = this.#possible;
    if (!on) return "The move has no more steps.";
    return `Write "${on}" to go on${back ? `, or "${back}" to go back` : ""}.`;
  }
}
