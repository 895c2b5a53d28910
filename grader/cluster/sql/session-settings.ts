import type { TransactionModes } from "./engine-protocol.ts";
import { encodeMessage, encodeReport, encodeString, quoteLiteral, SqlError } from "./wire.ts";

/** The modes that a transaction runs in. PostgreSQL's REPEATABLE READ is snapshot isolation. */
export interface ResolvedModes {
  readonly isolation: "serializable" | "repeatable read";
  readonly isReadOnly: boolean;
  /** This has no effect, because read-only transactions never fail to serialize here. */
  readonly isDeferrable: boolean;
}

/** A session's settings, which are transactional. */
export interface SessionSettings {
  /** The values that the client has set, as SHOW prints them, by lowercase name. */
  readonly values: ReadonlyMap<string, string>;
  readonly defaultModes: ResolvedModes;
}

export const initialSettings: SessionSettings = {
  values: new Map(),
  defaultModes: { isolation: "serializable", isReadOnly: false, isDeferrable: false },
};

/** The settings that clients can change and expect to be kept informed of, with their defaults. */
const reportedSettings = {
  application_name: "",
  DateStyle: "ISO, MDY",
  IntervalStyle: "postgres",
  TimeZone: "UTC",
};

/** Returns the SET statements that give the engine these settings. */
export function toSetStatements({ values, defaultModes }: SessionSettings): string[] {
  return [
    ...values,
    ["default_transaction_isolation", defaultModes.isolation],
    ["default_transaction_read_only", String(defaultModes.isReadOnly)],
    ["default_transaction_deferrable", String(defaultModes.isDeferrable)],
  ].map(([name, value]) => `SET ${name} = ${quoteLiteral(value!)}`);
}

/** Encodes a ParameterStatus message. */
export function encodeParameter(name: string, value: string): Buffer {
  return encodeMessage("S", encodeString(name), encodeString(value));
}

/** Returns a ParameterStatus message for each reported setting that has changed, or for all of them at first. */
export function encodeChangedParameters(
  before: SessionSettings | undefined,
  after: SessionSettings,
): Buffer[] {
  return Object.entries(reportedSettings).flatMap(([name, defaultValue]) => {
    const getValue = ({ values }: SessionSettings) => values.get(name.toLowerCase()) ?? defaultValue;
    return before && getValue(before) === getValue(after) ? [] : [encodeParameter(name, getValue(after))];
  });
}

/** Applies requested modes. As the SQL standard permits, a level that we lack runs as a stronger one, and a notice says so. */
export function resolveModes(
  current: ResolvedModes,
  requested: TransactionModes,
): { readonly modes: ResolvedModes; readonly notices: Buffer[] } {
  const level = requested.isolation ?? current.isolation;
  if (!/^(serializable|repeatable read|read (un)?committed)$/.test(level))
    throw SqlError.create("22023", `invalid isolation level: "${level}"`);
  const isolation = level === "repeatable read" ? level : "serializable";
  const notices =
    isolation === level ? [] : [encodeReport("NOTICE", "00000", `${level} runs as serializable here`)];
  return { modes: { ...current, ...requested, isolation }, notices };
}
