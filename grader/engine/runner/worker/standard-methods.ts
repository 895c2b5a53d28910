/*
 * Engines keep gaining methods, and code that used one would pass in the book, and fail on the class's Node. So every host
 * deletes the methods that aren't listed here, which are those of Node 26.
 */

import { engineGlobals } from "#engine/compiler/built-ins.ts";

/** The names of each built-in's own methods, apart from `constructor`. */
const standardMethods: { readonly [owner: string]: string } = {
  TypedArray: "from of",
  "TypedArray.prototype": `at copyWithin entries every fill filter find findIndex findLast findLastIndex forEach
    includes indexOf join keys lastIndexOf map reduce reduceRight reverse set slice some sort subarray
    toLocaleString toReversed toSorted toString values with`,
  Uint8Array: "fromBase64 fromHex",
  "Uint8Array.prototype": "setFromBase64 setFromHex toBase64 toHex",
  Array: "from isArray of",
  "Array.prototype": `at concat copyWithin entries every fill filter find findIndex findLast findLastIndex flat
    flatMap forEach includes indexOf join keys lastIndexOf map pop push reduce reduceRight reverse shift slice some
    sort splice toLocaleString toReversed toSorted toSpliced toString unshift values with`,
  ArrayBuffer: "isView",
  "ArrayBuffer.prototype": "resize slice transfer transferToFixedLength",
  BigInt: "asIntN asUintN",
  "BigInt.prototype": "toLocaleString toString valueOf",
  "Boolean.prototype": "toString valueOf",
  "DataView.prototype": `getBigInt64 getBigUint64 getFloat16 getFloat32 getFloat64 getInt16 getInt32 getInt8
    getUint16 getUint32 getUint8 setBigInt64 setBigUint64 setFloat16 setFloat32 setFloat64 setInt16 setInt32 setInt8
    setUint16 setUint32 setUint8`,
  "Function.prototype": "apply bind call toString",
  JSON: "isRawJSON parse rawJSON stringify",
  Map: "groupBy",
  "Map.prototype": "clear delete entries forEach get getOrInsert getOrInsertComputed has keys set values",
  Math: `abs acos acosh asin asinh atan atan2 atanh cbrt ceil clz32 cos cosh exp expm1 f16round floor fround hypot
    imul log log10 log1p log2 max min pow random round sign sin sinh sqrt tan tanh trunc`,
  Number: "isFinite isInteger isNaN isSafeInteger parseFloat parseInt",
  "Number.prototype": "toExponential toFixed toLocaleString toPrecision toString valueOf",
  Object: `assign create defineProperties defineProperty entries freeze fromEntries getOwnPropertyDescriptor
    getOwnPropertyDescriptors getOwnPropertyNames getOwnPropertySymbols getPrototypeOf groupBy hasOwn is
    isExtensible isFrozen isSealed keys preventExtensions seal setPrototypeOf values`,
  "Object.prototype": `__defineGetter__ __defineSetter__ __lookupGetter__ __lookupSetter__ hasOwnProperty
    isPrototypeOf propertyIsEnumerable toLocaleString toString valueOf`,
  Proxy: "revocable",
  Reflect: `apply construct defineProperty deleteProperty get getOwnPropertyDescriptor getPrototypeOf has
    isExtensible ownKeys preventExtensions set setPrototypeOf`,
  RegExp: "escape",
  "RegExp.prototype": "compile exec test toString",
  "Set.prototype": `add clear delete difference entries forEach has intersection isDisjointFrom isSubsetOf
    isSupersetOf keys symmetricDifference union values`,
  String: "fromCharCode fromCodePoint raw",
  "String.prototype": `anchor at big blink bold charAt charCodeAt codePointAt concat endsWith fixed fontcolor
    fontsize includes indexOf isWellFormed italics lastIndexOf link localeCompare match matchAll normalize padEnd
    padStart repeat replace replaceAll search slice small split startsWith strike sub substr substring sup
    toLocaleLowerCase toLocaleUpperCase toLowerCase toString toUpperCase toWellFormed trim trimEnd trimLeft
    trimRight trimStart valueOf`,
  Symbol: "for keyFor",
  "Symbol.prototype": "toString valueOf",
  "WeakMap.prototype": "delete get getOrInsert getOrInsertComputed has set",
  "WeakSet.prototype": "add delete has",
  Iterator: "concat from",
  "Iterator.prototype": "drop every filter find flatMap forEach map reduce some take toArray",
  Error: "captureStackTrace isError prepareStackTrace",
  "Error.prototype": "toString",
};

/** The listed methods and the globals that this engine is too old for, by their last names. */
const missingNames = new Map<string, string>();

/** Deletes all other methods of the built-ins that a submission has, in the whole process. */
export function deleteNewerMethods(): void {
  const globals = [...engineGlobals].filter((name) => name !== "globalThis");
  for (const name of globals) {
    if (!(name in globalThis)) missingNames.set(name, name);
    deleteUnlisted(name, Reflect.get(globalThis, name));
  }
  deleteUnlisted("TypedArray", Object.getPrototypeOf(Int8Array));
}

function deleteUnlisted(name: string, owner: { readonly prototype?: object } | undefined): void {
  if (Object(owner) !== owner || owner === undefined) return;
  const listed = standardMethods[name]?.split(/\s+/) ?? [];
  const kept = new Set(["constructor", "prototype", ...listed]);
  for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner)))
    if (typeof value === "function" && !kept.has(key)) Reflect.deleteProperty(owner, key);
  for (const key of listed) if (!(key in owner)) missingNames.set(key, `${name}.${key}`);
  deleteUnlisted(`${name}.prototype`, owner.prototype);
}

/** Adds the cause to an engine's complaint about a built-in that Node has, and that this browser lacks. */
export function blameBrowser(message: string): string {
  const [, called, named] =
    /(\w+) is not (?:a function|defined)|Can't find variable: (\w+)/.exec(message) ?? [];
  const missing = missingNames.get(called ?? named ?? "");
  if (missing === undefined) return message;
  return `${message.replace(/\.$/, "")}. This browser lacks ${missing}, which Node has: update the browser, or grade in a terminal.`;
}
