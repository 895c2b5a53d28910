// The tests of 01.4, by topic.
import "./4-idempotence/deduplication.test.ts";
import "./4-idempotence/garbage-collection.test.ts";
import "./4-idempotence/faults.test.ts";
