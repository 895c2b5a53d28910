/* Where the queue is, and who may use it. Secrets come from the environment, because npm echoes its command line. */
import { connect as connectPlain } from "node:net";
import { connect as connectTls } from "node:tls";
import { toTerminalText } from "#support/terminal-text.ts";
import { UsageError } from "#support/usage-error.ts";

/** A Redis server, and the secrets that go with it. */
export interface QueueAddress {
  /** The URL, which never contains a password. */
  readonly url: URL;
  readonly password: string | undefined;
  /** The key that the grading machines share, and that Redis never sees. */
  readonly key: string;
}

const minKeyLength = 32;
const connectTimeoutMs = 10_000;

/** Reads the value of `--queue` and the queue's environment variables. No error repeats any of them. */
export function parseQueueAddress(text: string, env: NodeJS.ProcessEnv = process.env): QueueAddress {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.password)
    throw new UsageError(
      "--queue contains a password, which npm and your shell's history would record. " +
        "Put it in the environment variable WORKBOOK_QUEUE_PASSWORD instead.",
    );
  if (
    !url ||
    !/^rediss?:$/.test(url.protocol) ||
    !url.hostname ||
    !/^(\/\d*)?$/.test(url.pathname + url.search + url.hash)
  )
    throw new UsageError("--queue must look like redis://HOST:PORT, or rediss://HOST:PORT for TLS.");
  const { WORKBOOK_QUEUE_PASSWORD: password, WORKBOOK_QUEUE_KEY: key = "" } = env;
  if (key.length < minKeyLength || key === password)
    throw new UsageError(
      "--queue needs a key with which to encrypt jobs and results. On every grading machine, " +
        `set the environment variable WORKBOOK_QUEUE_KEY to the same random text of at least ${minKeyLength} ` +
        'characters, other than Redis\'s password. This prints one: node -p "crypto.randomUUID()"',
    );
  return { url, password: password || undefined, key };
}

const getHost = ({ hostname }: URL) => hostname.replace(/^\[|\]$/g, "");
const getPort = ({ port }: URL) => Number(port || 6379);

/** Returns BullMQ's connection options. Commands wait out a Redis outage instead of failing. */
export function getConnectionOptions({ url, password }: QueueAddress): object {
  const connection = {
    host: getHost(url),
    port: getPort(url),
    db: Number(url.pathname.slice(1)),
    username: decodeURIComponent(url.username) || undefined,
    password,
    ...(url.protocol === "rediss:" && { tls: {} }),
    maxRetriesPerRequest: null,
  };
  return { connection };
}

/** Returns a printable error for a failed connection. The original holds the AUTH command, and a server can echo it. */
export function toConnectionError(
  { url, password }: QueueAddress,
  { message, code }: NodeJS.ErrnoException,
): UsageError {
  const reason = (password ? message.replaceAll(password, "***") : message) || String(code);
  return new UsageError(
    `Can't connect to Redis at ${url.host} (${toTerminalText(reason)}). Check --queue and WORKBOOK_QUEUE_PASSWORD.`,
  );
}

/**
 * Refuses a server on another machine unless it demands a password. Having one isn't enough, since a server that is open
 * to everyone accepts any password for its default user.
 */
export async function assertProtected(address: QueueAddress): Promise<void> {
  const { url } = address;
  if (/^(localhost|127\.0\.0\.1|\[::1\])$/.test(url.hostname)) return;
  const target = { host: getHost(url), port: getPort(url), timeout: connectTimeoutMs };
  const socket = url.protocol === "rediss:" ? connectTls(target) : connectPlain(target);
  const reply = await new Promise<string>((resolve, reject) => {
    const fail = (error: Error) => reject(toConnectionError(address, error));
    socket.on("data", (data) => resolve(String(data))).on("error", fail);
    for (const event of ["timeout", "close"]) socket.on(event, () => fail(new Error("it didn't answer")));
    socket.write("PING\r\n");
  }).finally(() => socket.destroy());
  if (!reply.startsWith("-NOAUTH"))
    throw new UsageError(
      `The server at ${url.host} doesn't ask for a password, so anyone who reaches it could disrupt grading. ` +
        "Start Redis with --requirepass, and put the password in WORKBOOK_QUEUE_PASSWORD.",
    );
}
