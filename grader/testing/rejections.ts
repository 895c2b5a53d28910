import { promiseHooks } from "node:v8";

/**
 * Finds the promises that were rejected with nothing to handle them. Node would report those only after the test, and without the
 * run that caused them.
 *
 * V8 tells us when a promise settles, and when one is derived from another by `then` or `await`. Any settled promise from which
 * none was derived gets a handler of ours, which also keeps Node from reporting it.
 */
export class RejectionTracker {
  /** The tracker of the task that is running. The hooks are the same for the whole process. */
  static active: RejectionTracker | undefined;
  static #hasHooks = false;

  readonly #handled = new WeakSet<object>();
  readonly #onForeignPromise: () => void;
  #settled: Promise<unknown>[] = [];
  #rejected: { promise: object; reason: unknown }[] = [];
  /** The latest promise that was derived from another, until we know whether it handles its parent. */
  #derived: { promise: object; parent: object } | undefined;
  #isAttaching = false;

  /** @param onForeignPromise Is called if a task creates a promise of our own realm, whose queue it can't drain. */
  constructor(onForeignPromise: () => void) {
    this.#onForeignPromise = onForeignPromise;
    if (RejectionTracker.#hasHooks) return;
    RejectionTracker.#hasHooks = true;
    promiseHooks.createHook({
      init(promise, parent) {
        if (RejectionTracker.active) RejectionTracker.active.#onInit(promise, parent);
      },
      settled(promise) {
        if (RejectionTracker.active) RejectionTracker.active.#onSettled(promise);
      },
      before() {
        if (RejectionTracker.active) RejectionTracker.active.#confirmDerived();
      },
    });
  }

  /** Records a call of `then`. V8 names no parent if the promise is of a subclass. */
  markHandled(promise: object): void {
    if (!this.#isAttaching) this.#handled.add(promise);
  }

  /** Gives our handler to the promises that need it. Returns whether there were any, in which case the queue must be drained again. */
  attachHandlers(then: Promise<unknown>["then"]): boolean {
    this.#confirmDerived();
    const unhandled = this.#settled.filter((promise) => !this.#handled.has(promise));
    this.#settled = [];
    this.#isAttaching = true;
    try {
      for (const promise of unhandled)
        this.#handled.add(
          then.call(promise, undefined, (reason) => void this.#rejected.push({ promise, reason })),
        );
    } finally {
      this.#isAttaching = false;
    }
    return unhandled.length > 0;
  }

  /** Returns the reasons of the unhandled rejections since the last call. */
  takeReasons(): unknown[] {
    const unhandled = this.#rejected.filter(({ promise }) => !this.#handled.has(promise));
    this.#rejected = [];
    return unhandled.map(({ reason }) => reason);
  }

  #onInit(promise: object, parent: object | undefined): void {
    this.#confirmDerived();
    if (promise instanceof Promise) this.#onForeignPromise();
    else if (parent && !this.#isAttaching) this.#derived = { promise, parent };
  }

  #onSettled(promise: Promise<unknown>): void {
    // `await 1` wraps its value in a promise that settles at once, and V8 names the async function's own promise as its parent.
    if (this.#derived?.promise === promise) this.#derived = undefined;
    this.#confirmDerived();
    if (!(promise instanceof Promise)) this.#settled.push(promise);
  }

  #confirmDerived(): void {
    if (this.#derived) this.#handled.add(this.#derived.parent);
    this.#derived = undefined;
  }
}
