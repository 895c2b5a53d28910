// The tests of 01.2, by topic.
import "./2-retries/calls.test.ts";
import "./2-retries/backoff.test.ts";
import "./2-retries/faults.test.ts";
