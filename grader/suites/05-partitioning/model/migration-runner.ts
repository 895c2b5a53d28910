import type { ServerMessage } from "#protocol/05-partitioning";
import { assertThat, type Choices, type NodeDriver } from "../../../testkit/index.ts";
import type { MigrationMessage, MigrationModel } from "./migration.ts";

/** The migrations of one run, of which at most the last is in progress, and the ways of moving that one along. */
export class MigrationRunner {
  readonly all: MigrationModel[] = [];
  readonly #random: Choices;
  readonly #node: NodeDriver<ServerMessage>;

  constructor(random: Choices, node: NodeDriver<ServerMessage>) {
    [this.#random, this.#node] = [random, node];
  }

  get active(): MigrationModel | undefined {
    const latest = this.all.at(-1);
    return latest?.awaited && latest;
  }

  find({ shard, version }: MigrationMessage): MigrationModel | undefined {
    return this.all.find(({ setting }) => setting.version === version && setting.shard.id === shard);
  }

  /** Runs on a healthy network until either side gets a new type of message, or for two timeouts. */
  runStage(): void {
    const { active } = this;
    if (!active) return;
    const { retryMs } = active.setting.config;
    const [awaited, typeCount] = [active.awaited, active.deliveredTypes.size];
    const hasAdvanced = () => active.awaited !== awaited || active.deliveredTypes.size > typeCount;
    if (this.#node.runHealthy(retryMs, hasAdvanced)) return;
    active.retransmit();
    this.#node.runHealthy(retryMs, hasAdvanced);
  }

  runToEnd(): void {
    const { active } = this;
    if (!active) return;
    const { shard, version } = active.setting;
    const startMs = this.#node.nowMs;
    // This is enough even for a source that sends one row per timeout.
    for (let round = 0; active.awaited && round < 20 + 2 * shard.keys.length; round++) this.runStage();
    assertThat(
      !active.awaited,
      `Stalled migration: after ${this.#node.nowMs - startMs} ms on a healthy network, migration ${version} of ${shard.id} is still waiting for n1's ${active.awaited} (invariant 11)`,
    );
  }

  /** Delivers duplicates of a migration's messages: all of them or one type, and oldest or newest first. */
  replay(migration: MigrationModel): void {
    const random = this.#random;
    const types = [...migration.deliveredTypes];
    const onlyType = types.length > 0 && random.chance(0.5) ? random.pick(types) : undefined;
    const messages = [...migration.delivered.values()].filter(({ type }) => !onlyType || type === onlyType);
    const sample = messages.length > 16 ? [...messages.slice(0, 8), ...messages.slice(-8)] : messages;
    for (const message of random.chance(0.4) ? sample.reverse() : sample)
      this.#node.deliver(migration.findCounterpart(message), message);
  }

  /** Runs a new migration until `isFrozen` holds. Its first rows may be lost, and `write` precedes every reply. */
  runUnderSteadyWrites(write: (round: number) => void, isFrozen: () => boolean): void {
    const node = this.#node;
    const { inFlight } = node.network;
    const { shard, peer, config } = (this.active as MigrationModel).setting;
    for (const envelope of inFlight.splice(0)) node.transmit(envelope);
    node.settle();
    if (this.#random.chance(0.5)) inFlight.length = 0;
    const maxRounds = 150;
    for (let round = 0; round < maxRounds && !isFrozen(); round++) {
      for (const envelope of inFlight.splice(0)) node.transmit(envelope);
      const replies = inFlight.splice(0);
      write(round);
      node.settle();
      for (const envelope of replies) node.transmit(envelope);
      node.advance(config.retryMs / 4);
    }
    assertThat(
      isFrozen(),
      `The copy never catches up: while clients wrote one row of ${shard.id} per round trip, ${peer} acknowledged everything that it got for ${maxRounds} round trips, but n1 sent no Handover. Expected it to retransmit lost rows despite the writes, and to freeze the shard before its backlog is empty (invariant 11)`,
    );
  }
}
