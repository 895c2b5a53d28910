import { useEffect, useRef, useState } from "preact/hooks";
import type { SubmissionSource } from "../../compiler/compile-files.ts";
import { isLocalServer, onSaved } from "../client/local-api.ts";
import type { Asked, Said } from "./worker.ts";
import type { FigureRequest, FigureResult } from "./worker-protocol.ts";

/** Loops are counted, so only a regular expression or a built-in can take longer than this. */
const patienceMs = 10_000;

type Reply = { readonly answer?: FigureResult; readonly error?: string };

/** What the reader has written of this chapter in the page, if anything. */
async function writtenIn(slug: string): Promise<SubmissionSource | undefined> {
  if ((localStorage.getItem(`work/${slug}`) ?? "{}") === "{}") return undefined;
  const { WorkspaceFiles } = await import("../editor/workspace-files.ts");
  return (await WorkspaceFiles.open(slug)).written();
}

/** One worker for all figures of a page. */
class Desk {
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #worker: Worker | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #lastId = 0;
  #stopListening: (() => void) | undefined;

  async ask(request: FigureRequest): Promise<Reply> {
    const written = await writtenIn(request.slug);
    const id = ++this.#lastId;
    this.#worker ??= this.#open();
    this.#worker.postMessage({
      ...request,
      id,
      book: document.baseURI,
      isHome: isLocalServer,
      written,
    } satisfies Asked);
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  /** The next question gets a new worker, and with it the code as it is then. */
  close(error: string): void {
    clearTimeout(this.#timer);
    this.#worker?.terminate();
    this.#worker = undefined;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const resolve of waiting) resolve({ error });
  }

  #open(): Worker {
    this.#stopListening ??= onChange(() => this.close(changed));
    const worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module" });
    worker.onmessage = ({ data }: MessageEvent<Said>) => {
      clearTimeout(this.#timer);
      if ("running" in data) {
        this.#timer = setTimeout(() => this.close(hangs), patienceMs);
        return;
      }
      this.#waiting.get(data.id)?.(data);
      this.#waiting.delete(data.id);
    };
    worker.onerror = (event) => this.close(event.message || "The figure's code does not load.");
    return worker;
  }
}

const hangs = `The code did not come back within ${patienceMs / 1000} s: is there a regular expression or a built-in that never ends?`;
const changed = "The code has changed.";
const desk = new Desk();
/** Asks once. */
export const ask = (request: FigureRequest): Promise<Reply> => desk.ask(request);

/** Calls when the reader's code may be another one: a file was saved, or what is written in the page was graded. */
function onChange(call: () => void): () => void {
  const stop = onSaved(call);
  addEventListener("graded", call);
  return () => {
    stop();
    removeEventListener("graded", call);
  };
}

/**
 * Asks whenever the question, or the code that answers it, changes. While an answer is on its way, only the latest question waits, so a
 * slider may ask as often as it moves.
 */
export function useFigureResult<Value>(request: FigureRequest): {
  readonly answer: (Omit<FigureResult, "value"> & { readonly value: Value }) | undefined;
  readonly error: string;
} {
  const [reply, setReply] = useState<Reply>({});
  const [version, setEdition] = useState(0);
  const latest = useRef("");
  const isBusy = useRef(false);
  const key = JSON.stringify(request);
  useEffect(() => onChange(() => setEdition((it) => it + 1)), []);
  // Another edition of the code may give another answer.
  useEffect(() => {
    latest.current = key;
    if (isBusy.current) return;
    const next = async () => {
      isBusy.current = true;
      const asked = latest.current;
      const got = await ask(JSON.parse(asked));
      isBusy.current = false;
      if (asked !== latest.current || got.error === changed) return void next();
      // While something is wrong, the last drawing stays.
      setReply((before) => ({ ...before, error: "", ...got }));
    };
    next();
  }, [key, version]);
  return { answer: reply.answer as never, error: reply.error ?? "" };
}
