/*
 * The one list of the built-ins that a submission has. The sandbox deletes all others, and the compiler rejects their
 * uses or makes them throw. Code therefore can't pass at home and then fail in class for lack of one.
 */

const intrinsics = `Array ArrayBuffer BigInt Boolean DataView Function JSON Map Math Number Object Proxy Reflect RegExp Set
  String Symbol WeakMap WeakSet Iterator Error AggregateError EvalError RangeError ReferenceError SyntaxError TypeError
  URIError Int8Array Int16Array Int32Array Uint8Array Uint8ClampedArray Uint16Array Uint32Array BigInt64Array
  BigUint64Array parseInt parseFloat isNaN isFinite encodeURI encodeURIComponent decodeURI decodeURIComponent escape
  unescape Infinity NaN undefined globalThis`;

/** These show the bits of a NaN, so a sandbox has them only if each node gets its own process. */
export const floatArrayNames = ["Float16Array", "Float32Array", "Float64Array"];

/** The globals that a submission gets from JavaScript. It also gets the replacements in engine/runner/worker/safe-globals.ts. */
export const engineGlobals: ReadonlySet<string> = new Set([...intrinsics.split(/\s+/), ...floatArrayNames]);

/** The globals that the module loader supplies, because the host's own can't be shared as they are. */
export const replacedGlobals = "Date Intl atob btoa structuredClone TextEncoder TextDecoder".split(" ");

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

/** Why a submission lacks each of Node's other globals. Those that restrictions.ts rejects aren't repeated here. */
const absenceReasons: readonly (readonly [names: RegExp, reason: string])[] = [
  [/^Temporal$/, "it can read the real clock, so count milliseconds from ctx.now"],
  [/^clear(Timeout|Interval|Immediate)$/, "timers are simulated, so use ctx.cancelTimer"],
  [
    /^Performance(Entry|Mark|Measure|Observer(EntryList)?|ResourceTiming)?$/,
    "time is simulated, so use ctx.monotonicNow",
  ],
  [
    /^((Async)?DisposableStack|SuppressedError)$/,
    "the grader doesn't support `using`, so use try and finally",
  ],
  [/^(DOMException|QuotaExceededError)$/, "it belongs to the web's APIs, so throw an Error"],
  [
    /^Abort(Controller|Signal)$/,
    "a handler runs to completion, so keep a flag in a field, or use ctx.cancelTimer",
  ],
  [/^((Custom|Message|Close|Error)?Event|EventTarget)$/, "a node's only events are its messages and timers"],
  [
    /^(WebSocket|Request|Response|Headers|FormData|(Message|Broadcast)Channel|MessagePort)$/,
    "a node has only the simulated network, so use ctx.send",
  ],
  [
    /^((Readable|Writable|Transform)(Byte)?Stream\w*|(Text(En|De)coder|Compression|Decompression)Stream|\w+QueuingStrategy)$/,
    "streams are asynchronous, so use an array",
  ],
  [/^(Blob|File)$/, "reading one is asynchronous, so use a Uint8Array"],
  [
    /^(Crypto|CryptoKey|SubtleCrypto)$/,
    "its results are random or asynchronous, so use ctx.random or a hash of your own",
  ],
  [/^(Storage|(local|session)Storage)$/, "it would outlive a crash, so use ctx.disk"],
  [/^[Nn]avigator$/, "it describes the real machine, whereas a node knows only its ctx"],
  [/^(module|exports|__dirname|__filename)$/, "only CommonJS has it, so use `import` and `export`"],
  [/^URLPattern$/, "a node has no URLs, so use a regular expression"],
];

/** Returns why a submission lacks one of Node's globals, or undefined for any other name. */
export function getAbsenceReason(name: string): string | undefined {
  return absenceReasons.find(([names]) => names.test(name))?.[1];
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
