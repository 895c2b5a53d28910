import type { CompiledSubmission } from "../../compiler/compile-folder.ts";
import type { ServerController } from "../postgres/servers.ts";
import type { ScenarioResult } from "./result.ts";

/** What a fork is told to play. */
export interface LabTask {
  readonly submission: CompiledSubmission;
  readonly folder: string;
  readonly urls: { readonly [server: string]: string };
  /** Whether a server may be killed: the fork asks for it, and who started the servers does it. */
  readonly canKill: boolean;
}

/** A deed that a fork asks for, by a number that comes back with the answer. */
export interface ServerControlRequest {
  readonly type: "control";
  readonly id: number;
  readonly action: keyof ServerController;
  /** Which server; "" for all. */
  readonly server: string;
}

/** What a fork says, in order. */
export type LabWorkerMessage =
  /** Its event loop turns. */
  | { readonly type: "heartbeat" }
  /** What the learner's code is called for; undefined when it has come back. */
  | { readonly type: "activity"; readonly activity: string | undefined }
  | { readonly type: "printed"; readonly line: string }
  | { readonly type: "result"; readonly result: ScenarioResult }
  | ServerControlRequest
  | { readonly type: "done" }
  /** It failed, and the learner's code is not to blame. */
  | { readonly type: "fault"; readonly reason: string };

/** What a fork is told: its task, and then that a wish was done, or why not. */
export type LabParentMessage =
  | { readonly task: LabTask }
  | { readonly completedId: number; readonly reason?: string };
