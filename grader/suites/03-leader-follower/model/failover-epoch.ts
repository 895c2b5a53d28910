import { fail, maxBatchMs } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { FailoverConfig, FailoverDone, LogSummary } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { formatLog, rankLog } from "./logs.ts";
import { uncertainMs } from "./shared.ts";

/** The rules for choosing a leader in one epoch, which begins with the manager's first Fence. */
export class EpochAttempt {
  readonly epoch: number;
  readonly timeoutMs: number;
  /** The first Fenced from each server, in order of arrival. */
  readonly fenced: { readonly server: NodeId; readonly log: LogSummary; readonly atMs: number }[] = [];
  readonly following = new Set<NodeId>();
  /** The server that was sent Promote. */
  leader: NodeId | undefined;
  /** Whether its Promoted has arrived in time to count. */
  isPromoted = false;
  /** The incarnation of the manager that last sent FailoverDone. */
  reportedBy: number | undefined;
  readonly #config: FailoverConfig;

  constructor(epoch: number, config: FailoverConfig, nowMs: number) {
    this.epoch = epoch;
    this.#config = config;
    this.timeoutMs = nowMs + config.phaseTimeoutMs;
  }

  isQuorum(count: number): boolean {
    return this.#config.servers.length - count <= this.#config.syncFollowers;
  }

  maySkipQuorum(nowMs: number): boolean {
    return this.#config.allowLoss && this.fenced.length > 0 && nowMs >= this.timeoutMs - maxBatchMs;
  }

  describeFenced(): string {
    const { syncFollowers, servers } = this.#config;
    return `syncFollowers is ${syncFollowers}, and m has fenced ${this.fenced.length} of ${servers.length} servers in epoch ${this.epoch}`;
  }

  /**
   * Checks the first Promote. The manager may not have seen the latest replies, so this tries each number of replies
   * that it may have seen, and returns for each one that justifies the choice whether it is a quorum.
   */
  checkChoice(leader: NodeId, nowMs: number): boolean[] {
    const { fenced } = this;
    const counts = fenced
      .map((_, i) => i + 1)
      .filter((count) => (fenced[count]?.atMs ?? nowMs) >= nowMs - uncertainMs)
      .filter((count) => this.isQuorum(count) || this.maySkipQuorum(nowMs));
    if (counts.length === 0) {
      const { allowLoss, servers, syncFollowers } = this.#config;
      fail(
        anomalies.prematurePromotion.of(leader),
        `${this.describeFenced()}. Expected it to wait for ` +
          `${pluralize(servers.length - syncFollowers, "server")}${allowLoss ? " or for phaseTimeoutMs" : ""}, ` +
          `but it sent Promote to ${leader}`,
      );
    }
    const chosen = fenced.find(({ server }) => server === leader);
    const valid = counts.filter((count) => {
      const seen = fenced.slice(0, count);
      return chosen && seen.includes(chosen) && seen.every(({ log }) => rankLog(log) <= rankLog(chosen.log));
    });
    if (valid.length === 0) {
      const best = fenced.reduce((a, b) => (rankLog(b.log) > rankLog(a.log) ? b : a));
      fail(
        anomalies.wrongLeader.of(leader, best.server),
        `in epoch ${this.epoch}, expected m to promote the most up-to-date fenced server, ${best.server} ` +
          `(${formatLog(best.log)}), got ${leader} (${chosen ? formatLog(chosen.log) : "not fenced"})`,
      );
    }
    this.leader = leader;
    return valid.map((count) => this.isQuorum(count));
  }
}

/** The rules for `possibleLoss`, which span epochs and crashes. */
export class LossWarnings {
  readonly #isAsynchronous: boolean;
  /** The epoch of a promotion without a quorum that the operator hasn't been warned of. */
  #owedEpoch: number | undefined;
  #mayWarn = false;
  #wasLastWarning = false;

  constructor(isAsynchronous: boolean) {
    this.#isAsynchronous = isAsynchronous;
  }

  /** @param quorums The result of {@link EpochAttempt.checkChoice}. */
  onPromote(epoch: number, quorums: readonly boolean[]): void {
    if (quorums.includes(false)) this.allow();
    if (!quorums.includes(true)) this.#owedEpoch = epoch;
  }

  allow(): void {
    this.#mayWarn = true;
  }

  onCrash(): void {
    this.#mayWarn ||= this.#wasLastWarning;
  }

  /** @param isRepeat Whether the manager already reported this epoch before a crash. */
  checkReport({ epoch, possibleLoss }: FailoverDone, isRepeat: boolean): void {
    const summary = `In the FailoverDone for epoch ${epoch}, expected possibleLoss = ${!possibleLoss}, got ${possibleLoss}`;
    if (this.#isAsynchronous) {
      if (possibleLoss === true) return;
      fail(anomalies.silentLoss, `syncFollowers is 0, so any failover may lose writes. ${summary}`);
    }
    if (this.#owedEpoch !== undefined && !possibleLoss) {
      fail(
        anomalies.silentLoss.citing({ type: "Promote", epoch: this.#owedEpoch }),
        `m sent Promote without a quorum in epoch ${this.#owedEpoch}, and hasn't warned the operator since. ${summary}`,
      );
    }
    if (possibleLoss && !this.#mayWarn)
      fail(anomalies.falseAlarm, `every promotion that m hasn't reported yet had a quorum. ${summary}`);
    this.#owedEpoch = undefined;
    this.#mayWarn = false;
    if (!isRepeat) this.#wasLastWarning = possibleLoss;
  }
}
