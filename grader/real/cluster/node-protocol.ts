import type { NodeId } from "#lib/sim";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import type { Standing } from "./composite-node.ts";
import type { Confirmation, Instruction } from "./operator.ts";
import type { LinkFault, Ports } from "./peer-links.ts";

/** The store that a process runs a node of. */
export interface StoreOrder {
  readonly slug: string;
  readonly works: readonly CompiledSubmission[];
  /** For each of these chapters, the script of its protocol. */
  readonly protocols: { readonly [slug: string]: string };
  /** The parts that are written: "12.1". */
  readonly written: readonly string[];
  readonly electionMs: number;
  /** Where the disks are. */
  readonly folder: string;
}

export interface ClusterOrder extends StoreOrder {
  readonly self: NodeId;
  /** Where the processes hear each other, and where clients come in. */
  readonly ports: Ports;
  readonly doors: Ports;
}

/** Maelstrom tells the node the rest. */
export interface MaelstromOrder extends StoreOrder {
  readonly maelstrom: true;
}

/** What a process is told first. */
export type NodeConfig = ClusterOrder | MaelstromOrder;

/** Later, it is told what is wrong on its way to others, and what the operator wants of its gateway. */
export type ToMember = { readonly troubles: { readonly [to: NodeId]: LinkFault } } | Instruction;

export interface Counts {
  readonly syncs: number;
  readonly messages: number;
  readonly processorMs: number;
}

export type FromMember =
  | { readonly says: "ready" }
  | { readonly says: "standing"; readonly standing: Standing }
  | { readonly says: "confirmed"; readonly confirmation: Confirmation }
  | { readonly says: "counts"; readonly counts: Counts }
  /** A line that the learner's code has printed. */
  | { readonly says: "printed"; readonly line: string }
  /** It ends, because of the learner's code unless that isn't written yet. */
  | { readonly says: "fault"; readonly why: string; readonly isNotStarted: boolean };
