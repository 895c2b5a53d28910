/*
 * Runs a submission in this process as a sandbox would, so that it earns the same points in the terminal, in the book and
 * in class. It gets copies of its arguments, its nodes share no module variables, and it can't change the built-ins.
 */

import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import { pauseMeter, runMetered } from "#engine/testkit/context/cost-meter.ts";
import { addKeptValues, isKeepingValues, setProxyTarget } from "#engine/testkit/context/kept-values.ts";
import { withoutCounting } from "#lib/exercise";
import {
  applyChanges,
  copyArgument,
  encodeArgument,
  isUnchangedCopy,
  listChanges,
} from "./call-arguments.ts";
import { copyValue } from "./call-values.ts";
import { assertBuiltInsUnchanged, guardBuiltIns } from "./guard-built-ins.ts";
import { InProcessSubmission, registerSubmission } from "./module-loader.ts";
import { getSharing, isStateless, limitSharing, resetSharing, watchInstance } from "./sharing.ts";
import type { SubmissionExports } from "./submission-exports.ts";

type Callable = (...args: unknown[]) => unknown;

/** Loads a submission for its tests, or for a replay of one, and returns its exports. */
export async function loadForGrading(
  submission: CompiledSubmission,
  libraries: { [name: string]: unknown },
): Promise<SubmissionExports> {
  guardBuiltIns(libraries);
  resetSharing("instance");
  const copies = Object.entries(libraries).map(([id, module]) => [
    id,
    id.startsWith("#protocol/") ? copyConstants(module as object) : module,
  ]);
  const loaded = new InProcessSubmission(submission, Object.fromEntries(copies), {
    checkFile: assertBuiltInsUnchanged,
  });
  return registerSubmission(submission.slug, {
    loadErrors: loaded.loadErrors,
    hasPath: (path) => loaded.hasPath(path),
    instantiate: () => isolateExports(loaded),
    reload: () => new InProcessSubmission(submission, Object.fromEntries(copies)).instantiate(),
    withMeteredInstance: (use) => loaded.withMeteredSubmission((metered) => use(isolateExports(metered))),
  });
}

/** Keeps a submission from changing the suite's own constants, as by sorting an array of protocol.ts. */
function copyConstants(module: object): object {
  return Object.fromEntries(
    Object.entries(module).map(([name, value]) => [
      name,
      typeof value === "object" ? copyValue(value) : value,
    ]),
  );
}

/** Returns a new instance's exports. They choose the instance for each call as sandbox/objects.ts does. */
function isolateExports(submission: InProcessSubmission): SubmissionExports {
  const first = submission.instantiate();
  let hasChanged = false;
  const createInstance = () => {
    // Separate instances slow a simulation down, and without module state, nothing can tell them apart.
    if (!(submission.mayKeepState || hasChanged) || getSharing() === "instance") return first;
    return withoutCounting(() => submission.instantiateAgain());
  };
  const factories = new Set<string>();
  let functionInstance: SubmissionExports | undefined = first;
  if (!submission.declarations) limitSharing("process");
  else if (isStateless())
    watchInstance(submission.declarations, () => {
      // The test runs again, and must not see what it changed the first time.
      functionInstance = undefined;
      hasChanged = true;
    });
  const createTraps = (name: string): ProxyHandler<Callable> => ({
    apply(_target, _self, args) {
      functionInstance ??= createInstance();
      const instance = factories.has(name) ? createInstance() : functionInstance;
      return callWithCopies(instance[name] as Callable, undefined, args, () => {
        if (!factories.has(name)) functionInstance = undefined;
        factories.add(name);
      });
    },
    // As in a sandbox, `new.target` is ignored. Its methods are the first instance's, and can't read this one's private fields.
    construct: (_target, args) =>
      Reflect.construct(createInstance()[name] as Callable, args.map(copyArgument)),
  });
  const exports: SubmissionExports = {};
  for (const [name, value] of Object.entries(first))
    exports[name] = typeof value === "function" ? new Proxy(value as Callable, createTraps(name)) : value;
  return exports;
}

/** Calls a function or method. `onObject` is called if the result holds an object with methods. */
function callWithCopies(target: Callable, self: unknown, args: unknown[], onObject?: () => void): unknown {
  // A cost test doesn't charge for the copying.
  pauseMeter();
  const values = args.map(copyArgument);
  const result = runMetered(() => Reflect.apply(target, self, values));
  const objects: SubmissionExports[] = [];
  const copy = copyValue(
    result,
    (object) => objects.push(object as SubmissionExports) - 1,
    (id, name, proxy) => {
      const object = objects[id] as SubmissionExports;
      setProxyTarget(proxy, object);
      return (...methodArgs) => callWithCopies(object[name] as Callable, object, methodArgs);
    },
  );
  if (objects.length > 0) onObject?.();
  if (!isUnchangedCopy(values, args)) applyChanges(args, listChanges(args.map(encodeArgument), values));
  if (isKeepingValues()) addKeptValues([copy, ...args], (i) => copyValue([result, ...values][i]));
  return copy;
}
