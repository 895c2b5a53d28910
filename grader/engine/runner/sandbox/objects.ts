import { getHeapStatistics } from "node:v8";
import { runMetered } from "#engine/testkit/context/cost-meter.ts";
import { decodeArguments, listChanges } from "../worker/call-arguments.ts";
import { decodeValue, encodeValue, listMethods } from "../worker/call-values.ts";
import { collectGarbage } from "../worker/collect-garbage.ts";
import type {
  CallRequest,
  MutableResponse,
  SandboxRequest,
} from "../worker/sandbox-client/sandbox-protocol.ts";
import type { SubmissionExports } from "../worker/submission-exports.ts";
import {
  createInstance,
  getFrozenInstance,
  getFunctionInstance,
  retireFunctionInstance,
  spendBudget,
} from "./instances.ts";
import { queryWorker } from "./worker-link.ts";

type Callable = (...values: unknown[]) => unknown;

/** The nodes and other objects that the worker has proxies for, by id. */
const objects = new Map<number, object>();
let lastHandleId = 0;

/** Returns the object behind one of the worker's proxies. */
export function getObject(id: number): object {
  return objects.get(id) as object;
}

function assignId(object: object): number {
  // Ids assigned here are negative, so they can't collide with those that the worker assigns.
  objects.set(--lastHandleId, object);
  return lastHandleId;
}

const minGrowthBytes = 64e6;
let collectAtBytes = minGrowthBytes;
let hasNewObjects = false;

function measureMemory(): number {
  const heap = getHeapStatistics();
  return heap.used_heap_size + heap.external_memory;
}

/** Once memory has grown enough, asks the worker which objects it no longer has proxies for, and drops them. */
function releaseUnusedObjects(): void {
  if (!hasNewObjects) return;
  hasNewObjects = false;
  if (measureMemory() < collectAtBytes) return;
  for (const id of queryWorker({ query: "unused" }) as number[]) objects.delete(id);
  collectGarbage();
  collectAtBytes = measureMemory() + minGrowthBytes;
}

/** The functions that have returned objects with methods. Such an object, like a clock, may stand for a node. */
const factories = new Set<string>();

/** Calls one of the submission's functions, or a method of one of its objects. */
export function call(request: CallRequest, response: MutableResponse): void {
  const { name, target, args, inputs, used, keepsValues } = request;
  releaseUnusedObjects();
  const values = decodeArguments(args);
  const self = target === undefined ? undefined : getObject(target);
  const holder = (self ??
    (factories.has(name) ? createInstance() : getFunctionInstance())) as SubmissionExports;
  const callOn = (list: unknown[]) => runMetered(() => Reflect.apply(holder[name] as Callable, self, list));
  const previousHandleId = lastHandleId;
  spendBudget(used);
  const result =
    inputs === undefined
      ? callOn(values)
      : (decodeValue(inputs) as unknown[]).map((input) => callOn([input]));
  response.value = encodeValue(result, assignId);
  if (lastHandleId !== previousHandleId) {
    if (!self && !factories.has(name)) retireFunctionInstance();
    if (!self) factories.add(name);
    hasNewObjects = true;
  }
  const changed = listChanges(args, values);
  if (changed.length > 0) response.changed = changed;
  if (keepsValues) response.keptId = assignId({ read: (index: number) => [result, ...values][index] });
  hasNewObjects ||= keepsValues === true;
}

/** Instantiates one of the submission's classes, and returns the names of the instance's methods. */
export function construct(request: Extract<SandboxRequest, { type: "construct" }>): string[] {
  const { name, id, args, sharesInstance } = request;
  releaseUnusedObjects();
  const modules = sharesInstance ? getFrozenInstance() : createInstance();
  const instance = Reflect.construct(modules[name] as Callable, decodeArguments(args)) as object;
  objects.set(id, instance);
  hasNewObjects = true;
  return listMethods(instance);
}
