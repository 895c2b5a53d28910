import { pluralize } from "#lib/trace";
import { reportProgress } from "../runner/worker/progress.ts";

/**
 * Reports progress during a large run. A correct node may rewrite all of its state for every message, or poll every
 * millisecond of a long outage, and the watchdog would otherwise mistake that for a hang.
 */
export class RunProgress {
  #deliveryCount = 0;
  #timerCount = 0;

  /** Counts a message that the test sent of its own accord. Replies don't count, since an exchange can be endless. */
  addDelivery(): void {
    if (++this.#deliveryCount % 250 === 0)
      reportProgress(`${pluralize(this.#deliveryCount, "message")} had been delivered`);
  }

  addTimer(): void {
    if (++this.#timerCount % 20_000 === 0)
      reportProgress(`${pluralize(this.#timerCount, "timer")} had fired`);
  }
}
