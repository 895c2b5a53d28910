import { Stream } from "#lib/random";

/**
 * One fault in a run. `kind`, `entity` and `count` identify the decision, and `value` is its outcome. A
 * replay string writes it as `kind(entity,count)=value`.
 */
export interface InjectedFault {
  /** The type of decision, such as `"drop"`, `"delay"`, `"crash"` or `"partition"`. */
  readonly kind: string;
  /** The target: a node (`"n1"`), a link (`"n1>n2"`), or `"all"` for partitions. */
  readonly entity: string;
  /**
   * The occasion, counted from 0. Depending on `kind`, it numbers the entity's messages, handler calls,
   * crashes, operations or time windows. For `"stop"` and `"cut"`, it is the start time in ms.
   */
  readonly count: number;
  /** The fault's parameter, such as a delay in ms. It is 1 for faults that have no parameter. */
  readonly value: number;
}

/** The pseudo-fault that makes a client skip an operation, which lets the shrinker reduce the workload. */
const skipKind = "skip";

/** Returns whether an entry represents a skipped client operation rather than a real fault. */
export function isSkip({ kind }: InjectedFault): boolean {
  return kind === skipKind;
}

/** A random subset of the faults that a seed would normally inject. */
export interface FaultSampling {
  /** The probability that each fault is kept, from 0 to 1. */
  readonly fraction: number;
  /** A number that selects the subset. Different numbers give independent samples. */
  readonly sampleIndex: number;
}

/**
 * Decides and records which faults occur in a run. In random mode, it accepts the values that the caller
 * draws from the seed. In replay mode, it ignores them and injects exactly the listed faults.
 */
export class FaultDecisions {
  /** The seed of the run. */
  readonly seed: number;
  /**
   * The faults and skips so far, in order. Faults are listed only if the run is recorded, sampled or
   * replayed.
   */
  readonly injected: InjectedFault[] = [];
  /** The indexes of the operations that each client has issued. */
  readonly issued = new Map<string, Set<number>>();
  readonly #replayed: FaultIndex | undefined;
  readonly #shouldRecord: boolean;
  readonly #sampling: { readonly fraction: number; readonly stream: Stream } | undefined;
  #proposedCount = 0;
  readonly #streams = new Map<string, Stream>();
  readonly #skipped = new Set<string>();

  /**
   * Creates the decision source for one run.
   *
   * @param replayed - The exact faults to inject. Passing it selects replay mode.
   * @param shouldRecord - Whether to list faults in `injected` even in random mode.
   * @param sampling - The subset of random faults to keep. By default, all are kept.
   */
  constructor(
    seed: number,
    replayed?: readonly InjectedFault[],
    shouldRecord = false,
    sampling?: FaultSampling,
  ) {
    this.seed = seed;
    this.#shouldRecord = shouldRecord || replayed !== undefined || sampling !== undefined;
    this.#sampling = sampling && { ...sampling, stream: new Stream(seed, "thinned", sampling.sampleIndex) };
    this.#replayed = replayed && indexFaults(replayed);
  }

  /** Whether the faults come from an explicit list, in which case proposed values are ignored. */
  get isReplay(): boolean {
    return this.#replayed !== undefined;
  }

  /**
   * Returns the value of the decision identified by `kind`, `entity` and `count`, and records it if it is a
   * fault.
   *
   * @param faultFree - The value that means "no fault".
   * @param proposed - The randomly drawn value, which is used in random mode.
   */
  decide(kind: string, entity: string, count: number, faultFree: number, proposed: number): number {
    const value = this.#replayed
      ? (this.#replayed.get(kind)?.get(entity)?.get(count) ?? faultFree)
      : this.#isSampledOut(faultFree !== proposed)
        ? faultFree
        : proposed;
    if (value !== faultFree && this.#shouldRecord) this.injected.push({ kind, entity, count, value });
    return value;
  }

  /**
   * Returns and records the replayed faults of a kind that has an explicit start time: `"stop"` or `"cut"`.
   */
  listTimedFaults(
    kind: string,
  ): { readonly entity: string; readonly ms: number; readonly durationMs: number }[] {
    return [...(this.#replayed?.get(kind) ?? [])].flatMap(([entity, times]) =>
      [...times.keys()].map((ms) => ({ entity, ms, durationMs: this.decide(kind, entity, ms, 0, 0) })),
    );
  }

  #isSampledOut(isFault: boolean): boolean {
    if (!this.#sampling || !isFault) return false;
    return this.#sampling.stream.at(this.#proposedCount++) >= this.#sampling.fraction;
  }

  /**
   * Returns whether a client should issue operation number `index`. An operation is skipped if the replayed
   * faults say so or if `index` isn't a multiple of `stride`, but never at random.
   */
  shouldIssue(process: string, index: number, stride = 1): boolean {
    if (index % stride === 0 && this.#replayed?.get(skipKind)?.get(process)?.get(index) === undefined) {
      const issued = this.issued.get(process) ?? new Set<number>();
      this.issued.set(process, issued.add(index));
      return true;
    }
    const name = `${process} ${index}`;
    if (!this.#skipped.has(name))
      this.injected.push({ kind: skipKind, entity: process, count: index, value: 1 });
    this.#skipped.add(name);
    return false;
  }

  /** Returns the random stream for one kind of decision about one entity. Read it by position, with `at`. */
  stream(kind: string, entity: string): Stream {
    const name = `${kind} ${entity}`;
    let stream = this.#streams.get(name);
    if (!stream) {
      stream = new Stream(this.seed, "nemesis", kind, entity);
      this.#streams.set(name, stream);
    }
    return stream;
  }
}

/**
 * Fault values indexed by kind, entity and count. Most kinds are absent, so most lookups end at the first
 * map.
 */
type FaultIndex = ReadonlyMap<string, ReadonlyMap<string, ReadonlyMap<number, number>>>;

function indexFaults(injectedFaults: readonly InjectedFault[]): FaultIndex {
  const replayed = new Map<string, Map<string, Map<number, number>>>();
  for (const { kind, entity, count, value } of injectedFaults) {
    const byEntity = replayed.get(kind) ?? new Map<string, Map<number, number>>();
    const byCount = byEntity.get(entity) ?? new Map<number, number>();
    replayed.set(kind, byEntity.set(entity, byCount.set(count, value)));
  }
  return replayed;
}
