import { accessSync, constants, existsSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve, sep } from "node:path";
import { describeFullDisk } from "./full-disk.ts";
import { quoteWord } from "./terminal-text.ts";

const projectRoot = join(import.meta.dirname, "../..");

/** Returns whether an error means that the system refused access to a file or a folder, which `error.path` names. */
export function isAccessDenied(
  error: unknown,
): error is Error & { code: string; path: string; dest?: string } {
  const { code, path, syscall } = Object(error);
  // A program that can't be started has the same codes and a path, but another cure.
  if (typeof path !== "string" || syscall?.startsWith("spawn")) return false;
  return ["EACCES", "EPERM", "EROFS"].includes(code);
}

/**
 * Returns the cause and the cure if an error means that a disk is full or that access to a file was refused, and
 * otherwise undefined. A handler that gives the same advice for every error should try this first.
 *
 * @param workbook The folder that the user may safely be told to take ownership of.
 */
export function describeFileProblem(error: unknown, workbook = projectRoot): string | undefined {
  if (!isAccessDenied(error)) return describeFullDisk(error);
  const path = findBlockedPath(resolve(error.dest ?? error.path));
  const verb = isAllowed(path, constants.R_OK) ? "written to" : "read";
  return `${path} can't be ${verb} (${error.code}). ${suggestCure(path, error.code, workbook)}`;
}

function isAllowed(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

/** An error names the file that was to be created or replaced, but what refused is usually the folder around it. */
function findBlockedPath(path: string): string {
  const parent = dirname(path);
  if (parent === path) return path;
  if (!existsSync(path)) return findBlockedPath(parent);
  const isReadableFile = statSync(path).isFile() && isAllowed(path, constants.R_OK);
  return isReadableFile && !isAllowed(parent, constants.W_OK) ? parent : path;
}

function suggestCure(path: string, code: string, workbook: string): string {
  if (path === resolve(tmpdir()))
    return `Set ${process.platform === "win32" ? "TEMP" : "TMPDIR"} to a folder that you can write to.`;
  const isInWorkbook = (path + sep).startsWith(workbook + sep);
  if (code === "EROFS") {
    const cure = isInWorkbook ? "copy the workbook to another one, and work there" : "use another one";
    return `Its disk is read-only, so ${cure}.`;
  }
  const userId = process.getuid?.();
  // The same run has usually left other files behind, so the cure covers the whole workbook.
  if (isInWorkbook && userId !== undefined && statSync(path).uid !== userId)
    return (
      "It belongs to another user, perhaps because a command was run with sudo. Copy the workbook to a folder of your own, " +
      `or take ownership of it: sudo chown -R ${userId} ${quoteWord(workbook)}`
    );
  if (!isInWorkbook) return "Use another location, or change its permissions.";
  // Windows also refuses a file that is open elsewhere, and its ransomware protection guards folders such as Documents.
  return process.platform === "win32"
    ? "Close any program that has it open, change its permissions, or move the workbook to another folder."
    : "Change its permissions with chmod. If that doesn't help, move the workbook to another folder.";
}
