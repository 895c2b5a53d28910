import { getGraceMs } from "../deadlines.ts";
import type { AttemptedOperation, LifeClients } from "./clients.ts";
import type { LongLife, LongOutage, MessageLoss } from "./definition.ts";

/** A system serves once this many operations in a row have succeeded. A breaker that stays half open lets fewer through. */
export const streakLength = 20;
/** How long one of those may take, and the pause after one that failed, in ms. */
const patienceMs = 10_000;
const pauseMs = 250;
/** The time that a system has to recover, in ms. A busy one is too slow to simulate, so it gets only the shorter time. */
const maxRecoveryMs = 600_000;
const busyRecoveryMs = 150_000;
const busyEventCount = 300_000;

/** A wait for service that was in vain. */
export interface VainWait<Message> {
  readonly startMs: number;
  /** The outage that came before it, if any. One that has no end was still going on. */
  readonly outage?: {
    readonly index: number;
    readonly description: string;
    readonly startMs: number;
    readonly endMs?: number;
  };
  /** Set if only the operations that lost a message failed. */
  readonly loss?: { readonly type: string; readonly attempts: readonly AttemptedOperation<Message>[] };
}

type LongLifeClients<Message> = LifeClients<Message, LongLife<Message>>;

/**
 * Goes through the phases of a life until service stops for good. With `onlyOutage`, it has no phase but that one.
 *
 * @param startOver Creates another system of the same kind.
 */
export function runPhases<Message>(
  clients: LongLifeClients<Message>,
  startOver: () => LongLifeClients<Message>,
  onlyOutage?: number,
): VainWait<Message> | undefined {
  const { life, sim } = clients;
  const { operations, outages, timeoutMs, batchSize = 12, outageSize = 132 } = life;
  const nouns = Array.from({ length: batchSize }, () => Object.keys(operations)).flat();
  const startBatch = () => nouns.map((noun) => clients.start(noun));
  let wait = awaitService(clients);
  if (wait) return wait;
  if (onlyOutage === undefined) {
    for (let count = 0; count < 2 * outageSize; count += batchSize) {
      const batch = startBatch();
      clients.wait(timeoutMs, () => batch.every(({ outcome }) => outcome !== "waiting"));
    }
    wait = awaitService(clients) ?? awaitRetries(clients, startOver);
    if (wait) return wait;
  }
  for (const [index, outage] of outages.entries()) {
    if (index !== (onlyOutage ?? index)) continue;
    const period = { index, description: outage.description, startMs: sim.now };
    clients.beginOutage(outage);
    for (let count = 0; count < outageSize * (outage.scale ?? 1); count += batchSize) {
      startBatch();
      clients.wait(timeoutMs);
    }
    if (outage.isSurvivable) {
      const startInOutage = () => enterOutage(startOver(), index);
      wait = awaitService(clients) ?? awaitRetries(clients, startInOutage);
      if (wait && servesEachKind(startInOutage())) return { ...wait, outage: period };
    }
    clients.endOutage(outage);
    const endMs = sim.now;
    wait = awaitService(clients) ?? awaitRetries(clients, startOver);
    if (wait) return { ...wait, outage: { ...period, endMs } };
  }
  return undefined;
}

function enterOutage<Message>(clients: LongLifeClients<Message>, index: number): LongLifeClients<Message> {
  clients.beginOutage(clients.life.outages[index] as LongOutage<Message>);
  return clients;
}

function servesEachKind<Message>(clients: LifeClients<Message>): boolean {
  return Object.keys(clients.life.operations).every((noun) => isServed(clients, noun));
}

function isServed<Message>(clients: LifeClients<Message>, noun: string): boolean {
  const attempt = clients.start(noun);
  clients.wait(patienceMs, () => attempt.outcome !== "waiting");
  return attempt.outcome === "served";
}

/**
 * Has an operation lose each kind of message, until one such operation succeeds or the time is up. The ordinary operations
 * in between let a backoff or a budget of retries recover. A system that can't make up for the loss even when it is new
 * hasn't drifted. It is either slow or wrong from the start, which other tests tell apart.
 */
function awaitRetries<Message>(
  clients: LongLifeClients<Message>,
  startOver: () => LongLifeClients<Message>,
): VainWait<Message> | undefined {
  const { life, sim } = clients;
  for (const loss of life.losses ?? []) {
    const startMs = sim.now;
    const attempts = [attemptWithLoss(clients, loss)];
    if (attempts[0]?.outcome === "served" || attemptWithLoss(startOver(), loss).outcome !== "served")
      continue;
    while (attempts.at(-1)?.outcome !== "served") {
      if (sim.now - startMs >= maxRecoveryMs) return { startMs, loss: { type: loss.message.type, attempts } };
      clients.wait(patienceMs);
      const wait = awaitService(clients);
      if (wait) return wait;
      attempts.push(attemptWithLoss(clients, loss));
    }
  }
  return undefined;
}

function attemptWithLoss<Message>(
  clients: LifeClients<Message>,
  loss: MessageLoss<Message>,
): AttemptedOperation<Message> {
  const { timeoutMs } = clients.life;
  // Otherwise a message of an earlier operation could be the one that is lost.
  clients.wait(timeoutMs);
  return clients.attemptWithLoss(loss, timeoutMs + getGraceMs(timeoutMs));
}

/** Tries one operation at a time, of each kind in turn, until enough in a row have succeeded or the time is up. */
export function awaitService<Message>(clients: LifeClients<Message>): VainWait<Message> | undefined {
  const { life, sim } = clients;
  const nouns = Object.keys(life.operations);
  const { now: startMs, eventCount } = sim;
  for (let i = 0, streak = 0; streak < streakLength; i++) {
    streak = isServed(clients, nouns[i % nouns.length] as string) ? streak + 1 : 0;
    if (streak > 0) continue;
    const isBusy = sim.eventCount - eventCount > busyEventCount;
    if (sim.now - startMs >= (isBusy ? busyRecoveryMs : maxRecoveryMs)) return { startMs };
    clients.wait(pauseMs);
  }
  return undefined;
}
