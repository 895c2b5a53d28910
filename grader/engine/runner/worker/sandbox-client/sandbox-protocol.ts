import type { ProbeSettings } from "#engine/testkit/context/probe-counters.ts";
import type { RunSettings } from "#engine/testkit/context/settings.ts";
import type { ReachedTodo, Runaway } from "#lib/exercise";
import type { ChangedArgument, EncodedArgument } from "../call-arguments.ts";

/** A request from a worker to a sandbox. */
export type SandboxRequest =
  | ({ readonly type: "load"; readonly submission: unknown; readonly protocol: string } & LoadSettings)
  | CallRequest
  | {
      readonly type: "construct";
      readonly name: string;
      readonly id: number;
      readonly args: readonly EncodedArgument[];
      /** Whether the node may use the frozen instance of the modules, instead of one of its own. */
      readonly sharesInstance: boolean;
    }
  /** While `console` is muted, it only counts its calls. */
  | { readonly type: "mute"; readonly isMuted: boolean }
  | EventRequest
  | { readonly type: "state"; readonly id: number }
  /** Asks for the stack trace of a node's first `send` to the given recipient. */
  | { readonly type: "send-stack"; readonly id: number; readonly to: string };

/** A request to code that has probes, which only a diagnosis runs. */
export interface ProbedRequest {
  readonly probes: ProbeSettings;
  readonly request: SandboxRequest;
}

type LoadSettings = Required<Pick<RunSettings, "unloadableFiles">> & {
  readonly isCostTest?: true;
  readonly chargesMoves?: boolean;
};

/** A call of an exported function, or of a method of the object `target`. */
export interface CallRequest {
  readonly type: "call";
  readonly name: string;
  readonly target: number | undefined;
  readonly args: readonly EncodedArgument[];
  /** If set, the function is called on each of these in turn, and the response's value lists the results. */
  readonly inputs: unknown;
  /** The part of the step budget that the test has already used. */
  readonly used: number;
  /** Asks for `keptId`. */
  readonly keepsValues?: true;
}

/** An event to deliver to a node. Most requests are events, and field names would be half of their size. */
export type EventRequest = readonly [
  id: number,
  kind: "start" | "message" | "timer",
  now: number,
  /** The uncertainty of `ctx.clock()` on either side of `now`, in milliseconds. */
  clockError: number,
  monotonicNow: number,
  /** The sender of a message, or else the empty string. */
  from: string,
  value: unknown,
  /** The node's upcoming random numbers, or 0 if they are unchanged. It queries the worker if it needs more. */
  draws: readonly number[] | 0,
  /** `isMetered` says that the suite counts the node's disk reads, and `isTraced` asks for its components' events. */
  options?: { readonly isMetered: boolean; readonly isTraced?: boolean; readonly init: NodeInit | undefined },
];

/** An effect without the fields that the worker recomputes. `source` is present only in replays. */
export type EncodedEffect = readonly [effect: string, first?: unknown, second?: unknown, source?: unknown];

/** A node's id and disk contents, which are sent with its first event. */
export interface NodeInit {
  readonly self: string;
  readonly records: readonly (readonly [string, unknown])[];
  readonly first: number;
  readonly entries: readonly unknown[];
}

/** A message that a sandbox sends in the middle of a request. It blocks until the worker responds. */
export type SandboxQuery =
  | { readonly query: "random" }
  /** Asks for the ids of the remote objects whose proxies have been garbage-collected. */
  | { readonly query: "unused" }
  | { readonly query: "loading"; readonly file: string };

/**
 * A sandbox's response. The submission may have forged any of it, so each field must be something that honest code
 * could have caused anyway. The exceptions are `steps` and `hasCaught`, which harden.ts protects.
 */
export interface SandboxResponse {
  readonly value?: unknown;
  /** The effects of the node's handler, in order. */
  readonly effects?: readonly EncodedEffect[];
  /** The events of the node's components, if they were asked for. They can be forged, so only traces use them. */
  readonly components?: readonly unknown[];
  /** The keys that the node read from disk, if reads are metered. A null marks the position of each write. */
  readonly read?: readonly (string | null)[];
  /** The number of random numbers that the node consumed. */
  readonly drawn?: number;
  readonly thrown?: {
    readonly name: string;
    readonly message: string;
    readonly stack: string;
    readonly kind?: "misuse";
    /** The file of a `ModuleLoadError`. */
    readonly file?: string;
  };
  /** Whether the handler returned a promise, which the simulator rejects. */
  readonly isPromise?: true;
  /** Whether a `try` met an exception, and so could have measured what the nodes of a process share. */
  readonly hasCaught?: true;
  /** The arguments that the call mutated. */
  readonly changed?: readonly ChangedArgument[];
  /** An object whose method `read` returns the call's result (0) or one of its arguments (from 1), as it is by then. */
  readonly keptId?: number;
  /** The calls of `todo` that were reached. */
  readonly todos?: readonly ReachedTodo[];
  /** The step limit that was exceeded, and where. */
  readonly runaway?: Runaway;
  /** The number of steps executed since the last response. */
  readonly steps?: number;
  /** The probes that a `ProbedRequest` hit, as pairs of ID and count. */
  readonly probeHits?: unknown;
  readonly output?: readonly string[];
  readonly omittedLines?: number;
}

/** A response that the sandbox is still filling in. */
export type MutableResponse = { -readonly [field in keyof SandboxResponse]: SandboxResponse[field] };

const maxTextLength = 20_000;
const controlCharacters = /[^\P{Cc}\t\n]|[\u202a-\u202e\u2066-\u2069]/gu;

/**
 * Truncates a string from a sandbox and removes control and bidirectional formatting characters, with which a
 * submission could rewrite the instructor's terminal.
 */
export function sanitize(text: unknown): string {
  return String(text).slice(0, maxTextLength).replace(controlCharacters, "");
}
