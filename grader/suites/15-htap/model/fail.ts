import { AssertionFailure } from "../../../testkit/index.ts";

/** Fails the test. Unlike `assertThat`, it lets a hot path skip building the message. */
export function fail(message: string): never {
  throw new AssertionFailure(message);
}
