/*
 * Replaces the built-ins with wrappers that charge for the length that they walk, so that a loop can't hide inside
 * `indexOf`. Patching the functions themselves also covers aliases, computed names, `call` and `bind`.
 *
 * Every method is charged unless it is listed as free, so one that a later engine adds is covered too. Charges depend
 * only on arguments and results, which makes them the same on every engine. The iteration protocol isn't patched,
 * because V8 would stay slower for the rest of the process. The compiler meters spread syntax instead.
 */

import { chargeStep, isMeterRunning, spreadItems } from "#engine/testkit/context/cost-meter.ts";
import {
  allowArrayLike,
  type BuiltIn,
  byArguments,
  byArgumentsOrResult,
  byCallback,
  byCallbackAndResult,
  byCount,
  byDeepSize,
  byEverything,
  byGrouping,
  byResult,
  bySources,
  byText,
  type CostRule,
  chargeArgumentList,
  chargeMoves,
  chargeSearch,
  convertToString,
  isObject,
  NativeProxy,
  sortPortably,
  TypedArray,
} from "./cost-rules.ts";

/** Pairs of a pattern for method names and their cost rule, which is null if they are free. The first match applies. */
type CostRules = readonly (readonly [names: RegExp, costRule: CostRule | null])[];

const { apply, construct } = Reflect;

const callbackMethods = /^(every|some|filter|find\w*|forEach|map|reduce\w*)$/;

/** Adding or removing at either end is free, so that an array can serve as a queue. */
function listArrayCostRules(prototype: object): CostRules {
  return [
    [/^(at|push|pop|subarray|keys|values|entries)$/, null],
    [/^(shift|unshift)$/, chargeMoves()],
    [callbackMethods, byCallback],
    [/^flatMap$/, byCallbackAndResult],
    [/^(indexOf|includes)$/, chargeSearch(Reflect.get(prototype, "indexOf"))],
    [/^slice$/, byResult],
    [/^splice$/, chargeMoves(byResult)],
    [/^set$/, byArguments],
    [/^(sort|toSorted)$/, sortPortably],
    [/./, byEverything],
  ];
}

function mapCostRules(costRules: CostRules, wrap: (costRule: CostRule) => CostRule): CostRules {
  return costRules.map(([names, costRule]) => [names, costRule && wrap(costRule)]);
}

/** Returns each object whose methods are metered. Some don't exist on every engine. */
function listCostRules(): readonly (readonly [owner: object | undefined, costRules: CostRules])[] {
  const stringCostRules: CostRules = [
    [/^(at|charAt|charCodeAt|codePointAt|toString|valueOf)$/, null],
    [/^(indexOf|includes)$/, chargeSearch(String.prototype.indexOf as BuiltIn)],
    [/^(slice|substr|substring)$/, byResult],
    [/^(startsWith|endsWith)$/, byArguments],
    [/./, byEverything],
  ];
  const collectionCostRules: CostRules = [
    [/^(get\w*|set|has|add|delete|clear|keys|values|entries)$/, null],
    [callbackMethods, byCallback],
    [/./, byEverything],
  ];
  const iteratorCostRules: CostRules = [
    [/^(drop|take)$/, byCount],
    [/^toArray$/, byResult],
    [/^[a-z]/, byCallback],
  ];
  return [
    [Array.prototype, mapCostRules(listArrayCostRules(Array.prototype), allowArrayLike)],
    [TypedArray.prototype, listArrayCostRules(TypedArray.prototype)],
    [Uint8Array.prototype, [[/(Base64|Hex)$/, byEverything]]],
    [Uint8Array, [[/^from/, byResult]]],
    [String.prototype, mapCostRules(stringCostRules, convertToString)],
    [Map.prototype, collectionCostRules],
    [Set.prototype, collectionCostRules],
    [Reflect.get(globalThis, "Iterator")?.prototype, iteratorCostRules],
    // The other methods of a regular expression, and those of a string that take one, all call `exec`.
    [RegExp.prototype, [[/^(exec|test)$/, byText]]],
    [RegExp, [[/^escape$/, byResult]]],
    [ArrayBuffer.prototype, [[/^(slice|transfer\w*)$/, byResult]]],
    [Function.prototype, [[/^apply$/, chargeArgumentList(1)]]],
    [Reflect, [[/^apply$/, chargeArgumentList(2)]]],
    [Reflect, [[/^ownKeys$/, byResult]]],
    [Array, [[/^from$/, byResult]]],
    [TypedArray, [[/^from$/, byResult]]],
    [Map, [[/^groupBy$/, byGrouping]]],
    [Object, objectCostRules],
    [JSON, [[/^parse$/, byText]]],
    [JSON, [[/^stringify$/, byResult]]],
  ];
}

const objectCostRules: CostRules = [
  [/^(is|hasOwn|create|[gs]etPrototypeOf|defineProperty|getOwnPropertyDescriptor)$/, null],
  // The target of `assign` isn't walked.
  [/^assign$/, bySources],
  [/^groupBy$/, byGrouping],
  [/./, byArgumentsOrResult],
];

/** Returns a constructor that charges for the iterable that it copies. */
function meterConstructor(original: BuiltIn): BuiltIn {
  return new NativeProxy(original, {
    construct(target, args, newTarget) {
      if (isObject(args[0]) && Symbol.iterator in args[0]) args[0] = spreadItems(args[0] as unknown[]);
      return construct(target, args, newTarget);
    },
  });
}

/** Makes each call of a bound function cost a step, or bound built-ins could do work at times when nothing counts. */
function meterBind(original: BuiltIn): BuiltIn {
  const applyCounted = (target: BuiltIn, self: unknown, args: unknown[]) => {
    chargeStep();
    return apply(target, self, args);
  };
  return function (...args) {
    return new NativeProxy(apply(original, this, args) as BuiltIn, { apply: applyCounted });
  };
}

/** Makes each read through a proxy cost a step, since a proxy can report one length to us and another to a built-in. */
function meterProxies(): ProxyConstructor {
  const countReads = (proxy: object) =>
    new NativeProxy(proxy, {
      get(target, key, receiver) {
        chargeStep();
        return Reflect.get(target, key, receiver);
      },
    });
  const revocable = (target: object, handler: object) => {
    const { proxy, revoke } = NativeProxy.revocable(target, handler);
    return { proxy: countReads(proxy), revoke };
  };
  function MeteredProxy(target: object, handler: object): object {
    return countReads(new NativeProxy(target, handler));
  }
  return Object.assign(MeteredProxy, { revocable }) as unknown as ProxyConstructor;
}

function meterMethod(original: BuiltIn, costRule: CostRule): BuiltIn {
  return function (...args) {
    return isMeterRunning() ? costRule(original, this, args) : apply(original, this, args);
  };
}

/** Installs the wrappers, and returns a function that removes them. Only code that loads afterward is fully metered. */
export function installMeteredBuiltIns(): () => void {
  const patches: [owner: object, name: string, value: unknown][] = [
    [Function.prototype, "bind", meterBind(Function.prototype.bind as BuiltIn)],
    [globalThis, "Proxy", meterProxies()],
    [globalThis, "structuredClone", meterMethod(structuredClone as BuiltIn, byDeepSize)],
  ];
  for (const [owner = {}, costRules] of listCostRules()) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      const costRule = name !== "constructor" && costRules.find(([names]) => names.test(name))?.[1];
      if (costRule && typeof value === "function") patches.push([owner, name, meterMethod(value, costRule)]);
    }
  }
  for (const name of Object.getOwnPropertyNames(globalThis).filter((key) =>
    /^(Map|Set|\w+Array)$/.test(key),
  )) {
    const original = Reflect.get(globalThis, name);
    const metered = meterConstructor(original);
    patches.push([globalThis, name, metered], [original.prototype, "constructor", metered]);
  }
  const originals = patches.map(([owner, name]) => [owner, name, Reflect.get(owner, name)] as const);
  for (const [owner, name, value] of patches) Reflect.set(owner, name, value);
  return () => {
    for (const [owner, name, value] of originals) Reflect.set(owner, name, value);
  };
}

/** Runs `action` with the wrappers installed. */
export async function withMeteredBuiltIns(action: () => Promise<void>): Promise<void> {
  const uninstall = installMeteredBuiltIns();
  await action().finally(uninstall);
}
