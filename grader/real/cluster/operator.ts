import type { NodeId } from "#lib/sim";
import type { Close, Enter, Entered, Fill, Filled } from "#protocol/18-from-one-node-to-many";
import { UsageError } from "../../course/chapters.ts";

export type OperatorInstruction = Enter | Fill | Close;
export type GatewayConfirmation = Entered | Filled;

const instructions = {
  "enter old": { type: "Enter", phase: "old" },
  "enter bridge": { type: "Enter", phase: "bridge" },
  fill: { type: "Fill" },
  "enter new": { type: "Enter", phase: "new" },
  "close pause": { type: "Close", stage: "pause" },
  "close alone": { type: "Close", stage: "alone" },
} as const;

/** A step of a move, as a person writes it. */
export type MigrationStep = keyof typeof instructions;

export const fullMigration: readonly MigrationStep[] = [
  "enter bridge",
  "fill",
  "enter new",
  "close pause",
  "close alone",
];

/** What may follow each step. In any other order, even right gateways could lose writes. */
const allowedNext: { readonly [step in MigrationStep]: readonly MigrationStep[] } = {
  "enter old": ["enter bridge"],
  "enter bridge": ["fill", "enter old"],
  fill: ["enter new", "enter old"],
  "enter new": ["close pause", "enter bridge"],
  "close pause": ["close alone"],
  "close alone": [],
};

/** An instruction is repeated so often, until the gateway confirms it. */
export const resendIntervalMs = 50;

/** The operator of chapter 18. It begins a step when the step before is confirmed. Its owner carries its messages. */
export class MigrationOperator {
  readonly gateways: readonly NodeId[];
  readonly #steps: MigrationStep[] = [];
  #doneCount = 0;
  /** The gateways that have confirmed the step that is under way. */
  readonly #confirmed = new Set<NodeId>();

  constructor(gateways: readonly NodeId[]) {
    this.gateways = gateways;
  }

  get currentStep(): MigrationStep | undefined {
    return this.#steps[this.#doneCount];
  }

  /** What the operator waits for, or what can come next. */
  get status(): string {
    return this.currentStep
      ? `"${this.currentStep}" waits for ${this.#unconfirmed.join(", ")}.`
      : this.#advice;
  }

  /** Adds a step to those that are still to do. Throws a Usage if it can't come next. */
  schedule(input: string): void {
    const step = this.#allowedSteps.find((candidate) => candidate === input);
    if (!step) throw new UsageError(`"${input}" can't come next. ${this.#advice}`);
    this.#steps.push(step);
  }

  /** What a gateway still has to confirm. */
  pendingInstruction(gateway: NodeId): OperatorInstruction | undefined {
    if (!this.currentStep || !this.#unconfirmed.includes(gateway)) return undefined;
    return { ...instructions[this.currentStep], step: this.#doneCount + 1 };
  }

  /** Gives the step that this confirmation completes, if there is one. */
  confirm(gateway: NodeId, { step }: GatewayConfirmation): MigrationStep | undefined {
    if (step !== this.pendingInstruction(gateway)?.step) return undefined;
    this.#confirmed.add(gateway);
    if (this.#unconfirmed.length > 0) return undefined;
    this.#confirmed.clear();
    return this.#steps[this.#doneCount++];
  }

  get #unconfirmed(): readonly NodeId[] {
    const targets = this.currentStep === "fill" ? this.gateways.slice(0, 1) : this.gateways;
    return targets.filter((id) => !this.#confirmed.has(id));
  }

  get #allowedSteps(): readonly MigrationStep[] {
    return allowedNext[this.#steps.at(-1) ?? "enter old"];
  }

  get #advice(): string {
    const [forward, back] = this.#allowedSteps;
    if (!forward) return "The move has no more steps.";
    return `Write "${forward}" to go on${back ? `, or "${back}" to go back` : ""}.`;
  }
}
