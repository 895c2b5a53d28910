import type { Chip } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData } from "../scene.ts";

interface Action {
  readonly account?: string;
  readonly amount?: number;
}
/** The reference solution's record of a transaction. */
export interface ParticipantRecord {
  readonly state?: string;
  readonly work?: readonly Action[];
  readonly result?: readonly { readonly account?: string; readonly balance?: number }[];
}
interface Fields {
  readonly config?: { readonly accounts?: { readonly [account: string]: number } };
  readonly undecided?: {
    readonly [id: string]: { readonly participants: string[]; readonly results: object };
  };
  readonly unacknowledged?: { readonly [id: string]: readonly string[] };
}

const plain = (text: string): Chip => ({ text, look: "plain" });
const formatAmount = (amount: number) => `${amount < 0 ? "−" : "+"}$${Math.abs(amount)}`;
const describeWork = ([action]: readonly Action[] = []) =>
  action?.amount === undefined ? "read" : formatAmount(action.amount);

/** Returns the records whose keys have a prefix, without that prefix. */
export function listRecords<Value>(records: SceneData, prefix: string): [string, Value][] {
  return Object.entries(records).flatMap(([key, value]): [string, Value][] =>
    key.startsWith(prefix) && value !== null ? [[key.slice(prefix.length), value as Value]] : [],
  );
}

/** Shows a coordinator's latest transaction. `name` turns a transaction's ID into its label. */
export function showCoordinator(
  { memory, disk, unsynced }: ActorState,
  name = (id: string) => id,
): ActorFace {
  const { undecided = {}, unacknowledged = {} } = memory as Fields;
  const [open, committed] = [Object.entries(undecided).at(-1), Object.entries(unacknowledged).at(-1)];
  let rows = [[plain("idle")]];
  if (open) {
    const votes = `${Object.keys(open[1].results).length} of ${open[1].participants.length} votes`;
    rows = [[{ text: `${name(open[0])} undecided`, tone: "v2", look: "open" }], [plain(votes)]];
  } else if (committed) {
    rows = [
      [{ text: `${name(committed[0])} commit`, tone: "v2", look: "open" }],
      [plain(`awaits ${committed[1].join(" ")}`)],
    ];
  }
  const [id] = listRecords({ ...disk, ...unsynced }, "commit/").at(-1) ?? [];
  const record: Chip = { text: `${name(id ?? "")} commit`, tone: "v2" };
  const written =
    `commit/${id}` in disk ? [[record]] : [[{ ...record, look: "ghost" } as const], [plain("not durable")]];
  return { role: "coordinator", memory: rows, disk: id === undefined ? [[plain("no record")]] : written };
}

/** Shows a participant's latest transaction and the account that it touches. `accounts` holds the opening balances. */
export function showParticipant(
  state: ActorState,
  accounts: { readonly [account: string]: number },
  name = (id: string) => id,
): ActorFace {
  const written = { ...state.disk, ...state.unsynced };
  const records = listRecords<ParticipantRecord>(written, "transaction/");
  const [id = "", record] =
    records.findLast(([, other]) => other.state === "prepared") ?? records.at(-1) ?? [];
  const isInDoubt = record?.state === "prepared";
  const recent = state.recentKeys.find((key) => key.startsWith("account/"))?.slice("account/".length);
  const account = (isInDoubt ? record.work?.[0]?.account : recent) ?? Object.keys(accounts)[0];
  const stored = written[`account/${account}`] as { balance?: number } | undefined;
  const balance = stored?.balance ?? accounts[account ?? ""] ?? record?.result?.[0]?.balance;
  const isUnsynced = (key: string) => key in state.unsynced;
  const look = isUnsynced(`account/${account}`) ? "ghost" : undefined;
  const disk: Chip[][] =
    balance === undefined
      ? []
      : [[{ text: `${account} $${balance}`, tone: stored ? "v2" : "v1", locked: isInDoubt, look }]];
  if (isInDoubt)
    disk.push([
      {
        text: `prepared ${describeWork(record.work)}`,
        tone: "v2",
        look: isUnsynced(`transaction/${id}`) ? "ghost" : "open",
      },
    ]);
  else if (record) disk.push([plain(`${name(id)} ${record.state}`)]);
  return {
    role: "participant",
    tone: isInDoubt ? "v2" : undefined,
    timer: "InquiryTimeout",
    memory: [[plain(isInDoubt ? "in doubt" : "idle")]],
    disk,
  };
}

/** An event on its way to another service (10.7). */
interface PendingSagaEvent {
  readonly to?: string;
  readonly event?: { readonly seq?: number; readonly action?: string };
}

const getActionTone = (action?: string) =>
  action === "compensate" ? "v3" : action === "complete" ? "v4" : "v2";

/** Returns the chip of an event in an outbox or a queue. */
function showSagaEvent({ to, event }: PendingSagaEvent, look: Chip["look"]): Chip {
  return { text: `#${event?.seq} to ${to}`, tone: getActionTone(event?.action), look };
}

/** Shows a service's latest balance and its outbox (10.7). `accounts` holds the opening balances. */
function showService(state: ActorState, accounts: { readonly [account: string]: number }): ActorFace {
  const written = { ...state.disk, ...state.unsynced };
  const recent = state.recentKeys.find((key) => key.startsWith("balance/"))?.slice("balance/".length);
  const account = recent ?? Object.keys(accounts)[0] ?? listRecords(written, "balance/")[0]?.[0];
  const key = `balance/${account}`;
  const balance = written[key] ?? accounts[account ?? ""];
  const look = key in state.unsynced ? "ghost" : undefined;
  const money: Chip = { text: `${account} $${balance}`, tone: key in written ? "v2" : "v1", look };
  const rows = listRecords<PendingSagaEvent>(written, "outbox/");
  const outbox = rows
    .slice(0, 1)
    .map(([id, row]) => showSagaEvent(row, `outbox/${id}` in state.disk ? undefined : "ghost"));
  if (rows.length > 1) outbox.push(plain(`+${rows.length - 1}`));
  const [sender, seq] = listRecords<number>(written, "applied/").at(-1) ?? [];
  return {
    role: "service",
    timer: "Relay",
    memory: [[plain(rows.length > 0 ? "relaying" : "idle")]],
    disk: [
      balance === undefined ? [] : [money],
      rows.length > 0 ? outbox : [plain("outbox empty")],
      sender === undefined ? [] : [plain(`applied ${sender} #${seq}`)],
    ].filter((row) => row.length > 0),
  };
}

const serviceKey = /^(balance|outbox|published|applied|saga)\//;

/**
 * Shows locks, prepare records, commit records and outboxes. A node that stores its data under other keys gets the
 * generic look.
 */
export const scene: Scene = {
  show(state) {
    const { config, undecided } = state.memory as Fields;
    const keys = Object.keys({ ...state.disk, ...state.unsynced });
    // Before its first write, only the configuration tells a service from a participant.
    const isService = keys.length > 0 || (config?.accounts && !("cooperativeTermination" in config));
    if (state.kind === "server" && isService && keys.every((key) => serviceKey.test(key)))
      return showService(state, config?.accounts ?? {});
    if (
      state.kind !== "server" ||
      keys.some((key) => !/^(incarnation$|commit\/|transaction\/|account\/)/.test(key))
    )
      return undefined;
    if (undecided || (!state.isUp && keys.includes("incarnation"))) return showCoordinator(state);
    return config?.accounts || !state.isUp ? showParticipant(state, config?.accounts ?? {}) : undefined;
  },

  pill({ message }) {
    const { type, work, yes, outcome, seq, action, balance } = message as {
      type?: string;
      work?: Action[];
      yes?: boolean;
      outcome?: string;
      seq?: number;
      action?: string;
      balance?: number;
    };
    if (type === "SagaEvent") return { text: `#${seq} ${action}`, tone: getActionTone(action) };
    if (type === "EventAck") return { text: `Ack #${seq}` };
    if (type === "SagaResult") return { text: `${outcome}` };
    if (type === "Balance") return { text: `$${balance}` };
    if (type === "Prepare")
      return { text: Array.isArray(work) ? `Prepare ${describeWork(work)}` : type, tone: "v2" };
    if (type === "Vote") return { text: yes ? "Yes" : "No" };
    if (type === "SubmitResult" || type === "Decided")
      return { text: outcome === "commit" ? "committed" : "aborted" };
    return type === undefined ? undefined : { text: type, tone: type === "Commit" ? "v2" : "ink" };
  },
};
