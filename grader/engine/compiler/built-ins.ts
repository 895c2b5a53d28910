/*
 * The one list of the built-ins that a submission has. The sandbox deletes all others, and the compiler rejects their
 * uses or makes them throw. Code therefore can't pass at home and then fail in class for lack of one.
 */

const intrinsics = `Array ArrayBuffer BigInt Boolean DataView Function JSON Map Math Number Object Proxy Reflect RegExp Set
  String Symbol WeakMap WeakSet Iterator Error AggregateError EvalError RangeError ReferenceError SyntaxError TypeError
  URIError Int8Array Int16Array Int32Array Uint8Array Uint8ClampedArray Uint16Array Uint32Array BigInt64Array
  BigUint64Array parseInt parseFloat isNaN isFinite encodeURI encodeURIComponent decodeURI decodeURIComponent escape
  unescape Infinity NaN undefined globalThis`;

/** The globals that a submission gets from JavaScript. It also gets the replacements in engine/runner/worker/safe-globals.ts. */
export const engineGlobals: ReadonlySet<string> = new Set(intrinsics.split(/\s+/));

/** The globals that the module loader supplies, because the host's own can't be shared as they are. */
export const replacedGlobals = [
  ...["Date", "Intl", "Float16Array", "Float32Array", "Float64Array"],
  ...["atob", "btoa", "structuredClone", "TextEncoder", "TextDecoder"],
];

/** Returns whether a submission may use a name without declaring it. The global object also inherits some. */
export function isSubmissionGlobal(name: string): boolean {
  const isSupplied = name === "console" || replacedGlobals.includes(name);
  return engineGlobals.has(name) || isSupplied || name in Object.prototype;
}

const nodeGlobals = new Set(
  `AbortController AbortSignal Atomics Blob BroadcastChannel Buffer CustomEvent DOMException Event EventTarget File FormData
  Headers MessageChannel MessageEvent MessagePort Performance Promise ReadableStream Request Response URL WebSocket
  WritableStream clearImmediate clearInterval clearTimeout crypto fetch global navigator performance process
  setImmediate setInterval setTimeout`.split(/\s+/),
);

/** Returns whether a name is one of Node's common globals. They read as undefined everywhere, so code may probe for them. */
export function isNodeGlobal(name: string): boolean {
  return nodeGlobals.has(name);
}

/** The only members of `Intl` that a submission has. Of the others, `DateTimeFormat` reads the clock. */
export const intlMembers = ["Collator", "ListFormat", "NumberFormat", "PluralRules"] as const;

/** The legacy properties of `RegExp`, which describe the last match, whichever node made it. */
const lastMatchProperties =
  "input $_ lastMatch $& lastParen $+ leftContext $` rightContext $' $1 $2 $3 $4 $5 $6 $7 $8 $9".split(" ");

/** The members that a submission doesn't have, by their owner, with advice on what to write instead. */
export const removedMembers = {
  RegExp: {
    names: lastMatchProperties,
    advice: "all nodes would share it, so use the array that `exec` or `match` returns",
  },
  Array: { names: ["fromAsync"], advice: "handlers run to completion, so use Array.from" },
  Math: { names: ["random"], advice: "use ctx.random, so that the same seed gives the same run" },
} as const;

/** The exports of `#lib/sim` that a submission doesn't have, because one node could signal to the next through them. */
export const removedSimExports = [
  "collectComponentEvents",
  "isTracingComponents",
  "traceComponent",
  "callStack",
  "watchBlocks",
  "setHandlerObserver",
] as const;

/** Returns what to write instead of a global's member, such as `RegExp.$1`, or undefined if a submission has it. */
export function getMemberAdvice(owner: string, member: string): string | undefined {
  if (owner === "Intl" && !intlMembers.some((name) => name === member))
    return `a node has only ${intlMembers.map((name) => `Intl.${name}`).join(", ")}`;
  if (!Object.hasOwn(removedMembers, owner)) return undefined;
  const { names, advice } = removedMembers[owner as keyof typeof removedMembers];
  return names.some((name) => name === member) ? advice : undefined;
}
