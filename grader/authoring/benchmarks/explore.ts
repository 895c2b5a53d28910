import { explore, exploreModel } from "#lib/explore";
import { createAbstractCommitModel } from "../checks/explorer/abstract-commit.ts";
import { createCommitModel } from "../checks/explorer/atomic-commit.ts";
import { type BenchmarkResult, measureBestSeconds } from "./result.ts";

/** Measures the model checker on two models of two-phase commit. */
export function* benchmarkModelChecker(): Generator<BenchmarkResult> {
  let states = 0;
  const abstractSeconds = measureBestSeconds(5, () => {
    states = exploreModel(createAbstractCommitModel(5)).states;
  });
  yield {
    name: "explore: state throughput",
    input: "abstract two-phase commit with 5 resource managers",
    value: states / abstractSeconds,
    unit: "states/s",
  };
  let result = explore({ ...createCommitModel(3), trustsFields: true });
  const seconds = measureBestSeconds(5, () => {
    result = explore({ ...createCommitModel(3), trustsFields: true });
  });
  const input = "message-passing two-phase commit with 3 participants and 1 crash";
  const source = "an earlier prototype of this model checker, recorded on two cores";
  yield { name: "explore: time for an exhaustive search", input, value: seconds, unit: "s" };
  yield {
    name: "explore: state throughput",
    input,
    value: result.states / seconds,
    unit: "states/s",
    reference: { value: 2991 / 0.12, source, input: "a model with 2,991 states" },
  };
  yield {
    name: "explore: transition throughput",
    input,
    value: result.transitions / seconds,
    unit: "transitions/s",
    reference: { value: 1_580_000, source, input: "a simplified Raft" },
  };
  yield {
    name: "explore: reuse of cached handler results (higher is better)",
    input,
    value: result.transitions / result.handlerRuns,
    unit: "transitions per handler call",
    reference: { value: 1_187_112 / 3282, source, input: "a simplified Raft" },
  };
}
