/*
 * Compares programs by their fingerprints, which Dolos selects from the hashes of all runs of `kgramLength` tokens with
 * the winnowing algorithm (Schleimer, Wilkerson and Aiken, SIGMOD 2003).
 *
 * Pairs are scored here, through an inverted index. Dolos's own `allPairs` runs a quadratic algorithm on each of the
 * 45,000 pairs of a large class, and its symmetric score can be diluted by padding a copy with unrelated code.
 */
import { WinnowFilter } from "@dodona/dolos-core";
import type { FileTokens } from "./tokenize.ts";

/** The number of tokens in a fingerprint, which is about two statements. */
export const kgramLength = 24;
/** Winnowing keeps at least one of this many consecutive hashes. */
export const windowSize = 6;

/** A lead needs this share of a program's fingerprints, or a larger share of one file's. The README has the measurements. */
export const leadThresholds = { program: 0.4, file: 0.7, suiteFile: 0.4 } as const;
/** Fewer matching fingerprints than this, which is about 20 lines, arise by chance whatever their share. */
const minMatches = 40;
/** An oracle is often a single short function, which a copy surrounds with code of its own. */
const minSuiteMatches = 20;

/** A source file and its tokens. */
export interface TokenizedSource extends FileTokens {
  readonly name: string;
  readonly text: string;
}

/** All files that one submitter wrote for a chapter, or those of one public solution. */
export interface ComparedProgram {
  readonly id: string;
  readonly name: string;
  readonly files: readonly TokenizedSource[];
  /** Whether these are a chapter's suites, which count as a public solution because of their oracles. */
  readonly isSuite?: boolean;
}

/** A submission that has enough in common with another program for a person to take a look. */
export interface SimilarityLead {
  readonly kind: "classmate" | "solution";
  readonly left: ComparedProgram;
  readonly right: ComparedProgram;
  /** The share of the fingerprints of `left` that `right` has too, not counting discounted code. */
  readonly share: number;
  /** The file of `left` that matches most closely, if that file alone is enough for a lead. */
  readonly file?: { readonly name: string; readonly share: number };
  /** The hashes of the fingerprints that match. */
  readonly hashes: ReadonlySet<number>;
  /** The names of the other classmates for whom `left` would be a lead too. */
  readonly others: readonly string[];
}

/** The programs of one chapter. */
export interface ComparisonInput {
  /** One program per submitter, so that teammates are never compared with each other. */
  readonly submissions: readonly ComparedProgram[];
  /** The reference solution, followed by the alternative solutions and the suites. */
  readonly solutions: readonly ComparedProgram[];
  readonly stubs: readonly FileTokens[];
}

interface Fingerprinted {
  readonly program: ComparedProgram;
  readonly all: ReadonlySet<number>;
  readonly byFile: readonly ReadonlySet<number>[];
}

/**
 * Returns each submission's closest public solution and closest classmate, if they are close enough, strongest first.
 *
 * The stubs never count. Between classmates, neither does code that more than half of the class has, nor code from the
 * public solutions, so that 30 copies of a solution make 30 leads instead of 465. Widespread code does count against the
 * solutions, or copying would become invisible once most of the class did it.
 */
export function findLeads({ submissions, solutions, stubs }: ComparisonInput): SimilarityLead[] {
  // Discounted code isn't winnowed, because which hashes are selected depends on the code that surrounds them.
  const stubHashes = new Set(stubs.flatMap((file) => listHashes(file, 1)));
  const fingerprint = (program: ComparedProgram) => {
    const byFile = program.files.map((file) => listHashes(file, windowSize));
    return discount({ program, byFile }, (hash) => stubHashes.has(hash));
  };
  const written = submissions.map(fingerprint);
  const solutionIndex = buildIndex(solutions.map(fingerprint));
  const solutionLeads = written.flatMap((left) => listMatches("solution", left, solutionIndex).slice(0, 1));

  const classIndex = buildIndex(written);
  const maxHolders = Math.max(3, submissions.length / 2);
  const isDiscounted = (hash: number) =>
    solutionIndex.has(hash) || (classIndex.get(hash)?.length ?? 0) > maxHolders;
  const distinctive = written.map((entry) => discount(entry, isDiscounted));
  const index = buildIndex(distinctive);
  const classmateLeads = distinctive.flatMap((left) => {
    const [closest, ...others] = listMatches("classmate", left, index);
    return closest ? [{ ...closest, others: others.map(({ right }) => right.name) }] : [];
  });
  return [...removeMirrored(classmateLeads.sort(compareStrength)), ...solutionLeads.sort(compareStrength)];
}

function listHashes({ tokens }: FileTokens, window: number): number[] {
  return new WinnowFilter(kgramLength, window).fingerprints([...tokens]).map(({ hash }) => hash);
}

function discount(
  { program, byFile }: { readonly program: ComparedProgram; readonly byFile: readonly Iterable<number>[] },
  isDiscounted: (hash: number) => boolean,
): Fingerprinted {
  const kept = byFile.map((hashes) => [...hashes].filter((hash) => !isDiscounted(hash)));
  return { program, all: new Set(kept.flat()), byFile: kept.map((hashes) => new Set(hashes)) };
}

function buildIndex(entries: readonly Fingerprinted[]): Map<number, Fingerprinted[]> {
  const index = new Map<number, Fingerprinted[]>();
  for (const entry of entries)
    for (const hash of entry.all) {
      const holders = index.get(hash);
      if (holders) holders.push(entry);
      else index.set(hash, [entry]);
    }
  return index;
}

/** Returns a lead for each program in the index that contains enough of `left`, the one with the most matches first. */
function listMatches(
  kind: SimilarityLead["kind"],
  left: Fingerprinted,
  index: ReadonlyMap<number, readonly Fingerprinted[]>,
): SimilarityLead[] {
  const counts = new Map<Fingerprinted, number>();
  for (const hash of left.all)
    for (const right of index.get(hash) ?? []) counts.set(right, (counts.get(right) ?? 0) + 1);
  const leads = [...counts].flatMap(([right, count]): SimilarityLead[] => {
    const min = right.program.isSuite ? minSuiteMatches : minMatches;
    const minShare = right.program.isSuite ? leadThresholds.suiteFile : leadThresholds.file;
    if (right === left || count < min) return [];
    const listShared = (hashes: ReadonlySet<number>) => [...hashes].filter((hash) => right.all.has(hash));
    const [file] = left.byFile
      .flatMap((hashes, i) => {
        const { length } = listShared(hashes);
        const entry = { name: left.program.files[i]?.name ?? "", share: length / hashes.size };
        return length >= min && entry.share >= minShare ? [entry] : [];
      })
      .sort((a, b) => b.share - a.share);
    const share = count / left.all.size;
    if (share < leadThresholds.program && !file) return [];
    const hashes = new Set(listShared(left.all));
    return [
      { kind, left: left.program, right: right.program, share, ...(file && { file }), hashes, others: [] },
    ];
  });
  return leads.sort(compareStrength);
}

function compareStrength(a: SimilarityLead, b: SimilarityLead): number {
  return b.share - a.share || b.hashes.size - a.hashes.size;
}

/** Keeps only the first lead of two classmates who are each other's closest match. */
function removeMirrored(leads: readonly SimilarityLead[]): SimilarityLead[] {
  return leads.filter(
    ({ left, right }, i) => !leads.slice(0, i).some((other) => other.left === right && other.right === left),
  );
}
