import type { NodeId } from "#lib/sim";
import type {
  Backfill,
  BackfillDone,
  Cutover,
  SetPhase,
  SetPhaseOk,
} from "#protocol/18-from-one-node-to-many";
import { UsageError } from "#support/usage-error.ts";

/** A message from the operator that tells a gateway to perform a migration step. */
export type OperatorInstruction = SetPhase | Backfill | Cutover;
/** A gateway's acknowledgment that it has completed a migration step. */
export type GatewayConfirmation = SetPhaseOk | BackfillDone;

const instructions = {
  "phase old": { type: "SetPhase", phase: "old" },
  "phase dualWrite": { type: "SetPhase", phase: "dualWrite" },
  backfill: { type: "Backfill" },
  "phase new": { type: "SetPhase", phase: "new" },
  "cutover freeze": { type: "Cutover", stage: "freeze" },
  "cutover newOnly": { type: "Cutover", stage: "newOnly" },
} as const;

/** A step of chapter 18's migration, as typed at the console. */
export type MigrationStep = keyof typeof instructions;

/** The steps of a complete migration, in order. */
export const fullMigration: readonly MigrationStep[] = [
  "phase dualWrite",
  "backfill",
  "phase new",
  "cutover freeze",
  "cutover newOnly",
];

/** The steps that may follow each step: forward first, then rollback. Any other order can lose writes. */
const allowedNext: { readonly [step in MigrationStep]: readonly MigrationStep[] } = {
  "phase old": ["phase dualWrite"],
  "phase dualWrite": ["backfill", "phase old"],
  backfill: ["phase new", "phase old"],
  "phase new": ["cutover freeze", "phase dualWrite"],
  "cutover freeze": ["cutover newOnly"],
  "cutover newOnly": [],
};

/** The steps that have been scheduled, and how many of them are complete. */
export interface MigrationProgress {
  readonly steps: readonly MigrationStep[];
  readonly doneCount: number;
}

/** The interval at which an instruction is resent until the gateway confirms it. */
export const resendIntervalMs = 50;

/**
 * Drives chapter 18's migration, starting each step once the previous one is confirmed. It does no I/O: the caller
 * sends `pendingInstruction()` to each gateway and passes the responses to `confirm()`.
 */
export class MigrationOperator {
  readonly gateways: readonly NodeId[];
  readonly #steps: MigrationStep[];
  #doneCount: number;
  readonly #save: () => void;
  /** The gateways that have confirmed the current step. */
  readonly #confirmed = new Set<NodeId>();

  /** `save` gets the progress before any instruction depends on it. An operator that starts from it resumes the migration. */
  constructor(
    gateways: readonly NodeId[],
    saved: MigrationProgress = { steps: [], doneCount: 0 },
    save: (progress: MigrationProgress) => void = () => {},
  ) {
    this.gateways = gateways;
    this.#steps = [...saved.steps];
    this.#doneCount = saved.doneCount;
    this.#save = () => save({ steps: [...this.#steps], doneCount: this.#doneCount });
  }

  get currentStep(): MigrationStep | undefined {
    return this.#steps[this.#doneCount];
  }

  /** Describes which gateways the current step is waiting for or, if idle, which steps are allowed next. */
  get status(): string {
    return this.currentStep
      ? `"${this.currentStep}" is waiting for ${this.#unconfirmed.join(", ")}.`
      : this.#advice;
  }

  /** Appends a step to the queue. Throws a `UsageError` if it may not follow the last one. */
  schedule(input: string): void {
    const step = this.#allowedSteps.find((candidate) => candidate === input);
    if (!step) throw new UsageError(`"${input}" is not allowed now. ${this.#advice}`);
    this.#steps.push(step);
    this.#save();
  }

  /** Returns the instruction that a gateway has yet to confirm, if any. */
  pendingInstruction(gateway: NodeId): OperatorInstruction | undefined {
    if (!this.currentStep || !this.#unconfirmed.includes(gateway)) return undefined;
    return { ...instructions[this.currentStep], step: this.#doneCount + 1 };
  }

  /** Records a gateway's confirmation. Returns the current step if it is now complete. */
  confirm(gateway: NodeId, { step }: GatewayConfirmation): MigrationStep | undefined {
    if (step !== this.pendingInstruction(gateway)?.step) return undefined;
    this.#confirmed.add(gateway);
    if (this.#unconfirmed.length > 0) return undefined;
    this.#confirmed.clear();
    const completed = this.#steps[this.#doneCount++];
    this.#save();
    return completed;
  }

  get #unconfirmed(): readonly NodeId[] {
    const targets = this.currentStep === "backfill" ? this.gateways.slice(0, 1) : this.gateways;
    return targets.filter((id) => !this.#confirmed.has(id));
  }

  get #allowedSteps(): readonly MigrationStep[] {
    return allowedNext[this.#steps.at(-1) ?? "phase old"];
  }

  get #advice(): string {
    const [forward, back] = this.#allowedSteps;
    if (!forward) return "The migration has no more steps.";
    return `Type "${forward}" to continue${back ? `, or "${back}" to roll back` : ""}.`;
  }
}
