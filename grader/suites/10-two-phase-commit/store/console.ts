import type { NodeReport } from "#cluster/node-protocol.ts";
import {
  askNode,
  type ConsoleExtension,
  type ConsoleHost,
  type PromptCommand,
} from "#cluster/prompt/extension.ts";
import type { NodeId } from "#lib/sim";
import type { Action, Decided, SubmitResult, WorkResult } from "#protocol/10-two-phase-commit";
import { UsageError } from "#support/usage-error.ts";
import { type BankCall, coordinators, type InDoubt, placement } from "./index.ts";
import { checkTransfers, createTransferLoad } from "./transfer-load.ts";

/** A running participant that hasn't inquired for this long knows the outcome, and a crash lost its `Decided`. */
const maxSilenceMs = 5_000;

/** One participant's wait for the outcome of one transaction. */
interface Doubt extends InDoubt {
  readonly participant: NodeId;
  isAnnounced: boolean;
  /** The `performance.now()` at which we began to wait for the participant's next report. */
  silentSinceMs?: number | undefined;
}

/** Runs the user's transactions, and says which participants they leave in doubt. */
class BankConsole implements ConsoleExtension {
  readonly commands: readonly PromptCommand[] = [
    {
      help: [
        ["transfer A B 10", "move 10 from A to B"],
        ["transfer A B 10 kill after decision", "do so, but kill the coordinator before phase two"],
      ],
      pattern: /^(\w+)\s+(\w+)\s+([1-9]\d{0,8})(\s+kill\s+after\s+decision)?$/,
      run: (...args) => this.#transfer(this.#chooseCoordinator(), args),
      runOn: (id, ...args) => this.#transfer(this.#chooseCoordinator(id), args),
    },
    {
      help: [["balances", "read every account in one transaction"]],
      pattern: /^$/,
      run: () => this.#printBalances(this.#chooseCoordinator()),
      runOn: (id) => this.#printBalances(this.#chooseCoordinator(id)),
    },
  ];
  readonly createWorkload = () => createTransferLoad(this.#host.supervisor);
  readonly checkHistory = checkTransfers;
  readonly #host: ConsoleHost;
  readonly #doubts = new Map<string, Doubt>();
  readonly #news: string[] = [];

  constructor(host: ConsoleHost) {
    this.#host = host;
  }

  onReport(participant: NodeId, report: NodeReport): void {
    const message = report as InDoubt | Decided;
    const key = `${participant} ${message.id}`;
    const isAnnounced = this.#doubts.get(key)?.isAnnounced ?? false;
    if (message.type === "InDoubt") this.#doubts.set(key, { ...message, participant, isAnnounced });
    else if (this.#doubts.delete(key) && isAnnounced)
      this.#news.push(`${participant} learned the outcome of ${message.id}: ${message.outcome}`);
  }

  /** The next transaction would run into the locks of a participant that is just about to learn an outcome. */
  hasCaughtUp(): boolean {
    const { supervisor, hasClients } = this.#host;
    // Under load, some transaction is always in doubt for a moment.
    if (hasClients()) return true;
    const running = supervisor.listRunning();
    const canEnd = ({ participant, coordinator }: Doubt) =>
      running.includes(participant) &&
      running.includes(coordinator) &&
      !supervisor.isCut(participant, coordinator);
    for (const [key, doubt] of this.#doubts) {
      const nowMs = performance.now();
      doubt.silentSinceMs = canEnd(doubt) ? (doubt.silentSinceMs ?? nowMs) : undefined;
      if (nowMs - (doubt.silentSinceMs ?? nowMs) > maxSilenceMs) this.#doubts.delete(key);
    }
    // A participant that has restarted reveals its doubts only with its first inquiry.
    const isRecovering = running.some((id) => supervisor.nodes.get(id)!.status?.isReady !== true);
    return !isRecovering && ![...this.#doubts.values()].some(canEnd);
  }

  takeNews(): string[] {
    const running = this.#host.supervisor.listRunning();
    for (const doubt of this.#doubts.values()) {
      // A participant that has stopped may have learned the outcome just before.
      if (!running.includes(doubt.participant) || this.#host.hasClients()) continue;
      if (!doubt.isAnnounced) this.#news.push(`${doubt.participant} is in doubt about ${doubt.id}`);
      doubt.isAnnounced = true;
    }
    return this.#news.splice(0).sort();
  }

  #chooseCoordinator(chosen?: NodeId): NodeId {
    if (chosen === undefined || coordinators.includes(chosen))
      return chosen ?? this.#host.supervisor.pickRunning(coordinators);
    throw new UsageError(
      `${chosen} is a participant. Only a coordinator, ${coordinators.join(" or ")}, takes requests.`,
    );
  }

  async #transfer(id: NodeId, [payer = "", payee = "", digits, kill]: readonly string[]): Promise<void> {
    const from = findAccount(payer);
    const to = findAccount(payee);
    const amount = Number(digits);
    const isLast = kill !== "";
    if (from === to) throw new UsageError("Name two different accounts.");
    const { supervisor, print, waitForEffects } = this.#host;
    const change = { op: "add", ref: `${amount} from ${from} to ${to}` } as const;
    const actions = [
      { ...change, account: from, amount: -amount },
      { ...change, account: to, amount },
    ];
    print(`${id}: ${(await this.#submit(id, actions, isLast)).outcome}`);
    if (isLast) {
      await supervisor.kill(id);
      print(`Killed ${id} after the decision, before it told any participant.`);
    }
    await waitForEffects();
  }

  async #printBalances(id: NodeId): Promise<void> {
    const { print, waitForEffects } = this.#host;
    const reads = Object.keys(placement).map((account): Action => ({ op: "read", account }));
    const { outcome, results } = await this.#submit(id, reads, false);
    const rows = Object.values(results ?? {}).flatMap((result) => (result ?? []) as unknown as WorkResult);
    const balances = rows.map(({ account, balance }) => `${account} ${balance}`).sort();
    print(
      outcome === "commit"
        ? balances.join(", ")
        : `${id}: abort. An account is locked, or its node didn't answer.`,
    );
    await waitForEffects();
  }

  #submit(id: NodeId, actions: readonly Action[], isLast: boolean): Promise<SubmitResult> {
    const listShare = (node: NodeId) => actions.filter(({ account }) => placement[account] === node);
    const work = Object.fromEntries(
      actions.map(({ account }) => placement[account]!).map((node) => [node, listShare(node)]),
    );
    return askNode(this.#host.supervisor, id, { work, isLast } satisfies BankCall);
  }
}

function findAccount(name: string): string {
  const accounts = Object.keys(placement);
  if (accounts.includes(name.toUpperCase())) return name.toUpperCase();
  throw new UsageError(`There is no account "${name}". Choose among ${accounts.join(", ")}.`);
}

/** Adds `transfer` and `balances`. */
export function extendConsole(host: ConsoleHost): ConsoleExtension {
  return new BankConsole(host);
}
