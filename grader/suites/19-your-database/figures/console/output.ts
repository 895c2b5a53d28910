/* Formats PostgreSQL's messages much as psql does. */

import { formatRows, formatServerReport, needsTag } from "#cluster/sql/psql-style.ts";
import { decodeRows, getType, MessageReader } from "#cluster/sql/wire.ts";
import { shorten } from "#drawing/summarize.ts";
import type { ConsoleOutput } from "./data.ts";

/** Decodes a RowDescription. */
export function readColumns(description: Buffer) {
  const reader = new MessageReader(description);
  return Array.from({ length: reader.readCount() }, () => ({
    name: reader.readString(),
    dataTypeID: reader.readBytes(18).readInt32BE(6),
  }));
}

function formatReport(message: Buffer): ConsoleOutput {
  const fields = message.toString("utf8", 5).split("\0");
  const find = (letter: string) =>
    shorten(fields.find((field) => field[0] === letter)?.slice(1) ?? "", 2_000);
  const isError = getType(message) === "E";
  const report = {
    severity: find("S"),
    code: find("C"),
    message: find("M"),
    detail: find("D"),
    hint: find("H"),
  };
  return { kind: isError ? "error" : "note", text: formatServerReport(report, isError) };
}

/** Formats the responses to a simple query. */
export function formatResponses(messages: readonly Buffer[]): ConsoleOutput[] {
  const outputs: ConsoleOutput[] = [];
  let description: Buffer | undefined;
  const rows: Buffer[] = [];
  const copied: string[] = [];
  for (const message of messages) {
    const type = getType(message);
    if (type === "T") description = message;
    else if (type === "D") rows.push(message);
    else if (type === "d") copied.push(message.toString("utf8", 5));
    else if (type === "E" || type === "N") outputs.push(formatReport(message));
    else if (type === "C") {
      const tag = new MessageReader(message).readString();
      if (copied.length > 0) outputs.push({ kind: "table", text: copied.splice(0).join("").trimEnd() });
      if (description)
        outputs.push({
          kind: "table",
          text: formatRows(readColumns(description), decodeRows(rows.splice(0))),
        });
      if (needsTag(tag) || !description) outputs.push({ kind: "text", text: tag });
      description = undefined;
    }
  }
  return outputs;
}
