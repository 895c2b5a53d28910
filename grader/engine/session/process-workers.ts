/* Serves a session from a grader's processes, or from its sandboxes if it has them. Only this file of the package needs Node. */
import { createHash } from "node:crypto";
import { getLayerOverlay, type Overlay } from "../compiler/overlay.ts";
import type { CompiledSubmission } from "../compiler/submission.ts";
import { getSuiteMode } from "../course/chapters.ts";
import type { DiagnosisRequest } from "../replay/diagnosis/request.ts";
import { runDiagnosis } from "../replay/run-diagnosis.ts";
import { type GradeOptions, type Grader, groupTypeErrors } from "../runner/grader.ts";
import type { PartVerdict } from "../runner/score.ts";
import type { SeedKey } from "../runner/seed-key.ts";
import type { SuiteMemory } from "../runner/suite-run.ts";
import { defaultRuns, defaultSeed } from "../testkit/context/settings.ts";
import { GradingSession, type GradingSessionOptions } from "./grading-session.ts";
import { type GradingWorkers, isAsGraded, type PartTrial } from "./workers.ts";

/** A submission, and how to grade it. Trials can decide points, so they use the same seeds, runs and cache. */
export interface ProcessWorkerOptions extends Omit<GradeOptions, "parts"> {
  readonly overlay: Overlay;
  /** The seed key of each layer's own chapter, by slug, so that a layer fails here exactly if it fails there. */
  readonly layerSeedKeys?: { readonly [layer: string]: SeedKey } | undefined;
  /** Called just before the files are first read. A later save reaches only the trials of layers and their substitutes. */
  readonly onCompile?: (() => void) | undefined;
  /** Awaited before each trial that isn't cached, with the part that it grades. */
  readonly onExperiment?: (part: string) => unknown;
  /** If it is set, a diagnosis may leave its suspects unranked. It receives the request that would rank them. */
  readonly postponeRanking?: ((request: DiagnosisRequest) => void) | undefined;
}

/** Creates a session that runs a submission in a grader's processes. */
export function createSession(
  grader: Grader,
  options: ProcessWorkerOptions & GradingSessionOptions,
): GradingSession {
  return new GradingSession(createProcessWorkers(grader, options), options);
}

/** Creates the workers for one submission. */
export function createProcessWorkers(grader: Grader, options: ProcessWorkerOptions): GradingWorkers {
  const { overlay, cache, signal, postponeRanking } = options;
  let { compiled, typeChecking } = options;
  // Type errors open a verdict, so the search for them begins with the first thing that runs.
  const startTypeCheck = () => {
    if (options.types) typeChecking ??= grader.typeCheck(overlay);
    // Whatever needs the result reports the error.
    typeChecking?.catch(() => {});
  };
  // The learner may save again at any moment, and the points must be for the same code as the rest of the verdict.
  const compileOnce = async () => {
    if (!compiled) options.onCompile?.();
    compiled ??= await grader.compile(options.chapter, overlay);
    return compiled;
  };
  const memory = new Map<string, SuiteMemory>();
  const runTrial = createTrialRunner(grader, { ...options, memory }, compileOnce);
  return {
    async grade(parts, onResults, stepEnds) {
      startTypeCheck();
      const compiled = await compileOnce();
      return await grader.grade({ ...options, compiled, memory, typeChecking, parts, onResults, stepEnds });
    },
    runTrial(trial) {
      startTypeCheck();
      return runTrial(trial);
    },
    async addTypeErrors(verdict) {
      const rubrics = verdict.parts.map(({ rubric }) => rubric);
      const diagnostics = (await typeChecking) ?? [];
      const { byPart, others } = groupTypeErrors(verdict.rubric, rubrics, await compileOnce(), diagnostics);
      const parts = verdict.parts.map((part, i) => ({ ...part, typeErrors: byPart[i] ?? [] }));
      return { ...verdict, parts, typeErrors: others };
    },
    diagnose(request) {
      postponeRanking?.(request);
      const postponesRanking = request.postponesRanking === true || postponeRanking !== undefined;
      return runDiagnosis(grader, overlay, { ...request, postponesRanking }, { cache, signal });
    },
  };
}

/** The verdicts on layers, by a hash of their inputs. Without them, a grader that has no cache would keep rechecking. */
const checksByGrader = new WeakMap<Grader, Map<string, PartVerdict>>();

function createTrialRunner(
  grader: Grader,
  options: ProcessWorkerOptions,
  compileOnce: () => Promise<CompiledSubmission>,
): GradingWorkers["runTrial"] {
  const { seed = defaultSeed, runs = defaultRuns, cache, signal } = options;
  const checks = checksByGrader.get(grader) ?? new Map<string, PartVerdict>();
  if (!cache) checksByGrader.set(grader, checks);
  const submissions = new Map<string, CompiledSubmission>();
  const prepare = async ({ layer, replacedLayers, round = 0, part, onStart, ...selection }: PartTrial) => {
    const chapter = layer ?? options.chapter;
    const overlay = layer ? getLayerOverlay(options.overlay, layer) : options.overlay;
    const stack = `${chapter} ${replacedLayers}`;
    // The caller must hear of the code before any version of it runs.
    if (options.onCompile) await compileOnce();
    const compiled =
      submissions.get(stack) ??
      (await (layer || replacedLayers ? grader.compile(chapter, overlay, replacedLayers) : compileOnce()));
    submissions.set(stack, compiled);
    const seedKey = round > 0 ? undefined : (options.layerSeedKeys?.[chapter] ?? options.seedKey);
    return { ...selection, chapter, overlay, compiled, seed: seed + round, seedKey, runs, parts: [part] };
  };
  const run = async (trial: PartTrial, inputs: GradeOptions) => {
    const onStart = () => Promise.all([trial.onStart?.(), options.onExperiment?.(trial.part)]);
    const memory = isAsGraded(trial) ? options.memory : undefined;
    const request = { ...inputs, memory, cache, signal, onStart };
    if (trial.onlyTest !== undefined || trial.stopAtFirstFailure || trial.assumedPasses)
      return await grader.tryPart(trial.part, request);
    return (await grader.grade(request)).parts[0] as PartVerdict;
  };
  return async (trial) => {
    if (trial.layer === undefined) return await run(trial, await prepare(trial));
    if (getSuiteMode(grader.root, trial.layer) === "none") return undefined;
    const inputs = await prepare(trial);
    const key = createHash("sha256").update(JSON.stringify(inputs)).digest("hex");
    const verdict = checks.get(key) ?? (await run(trial, inputs));
    if (verdict.status !== "error") checks.set(key, verdict);
    return verdict;
  };
}
