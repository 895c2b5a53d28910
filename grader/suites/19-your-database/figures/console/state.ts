import { sqlFormatVersion } from "#cluster/sql/format-version.ts";
import { ConsoleClient } from "./client.ts";
import {
  type ConsoleEntry,
  type ConsoleInput,
  type ConsoleOpening,
  type ConsoleUser,
  type SavedDatabase,
  users,
} from "./data.ts";
import { experiments, openingExperiment } from "./experiments.ts";
import recordedJson from "./recordings.json" with { type: "json" };
import { ConsoleStorage } from "./storage.ts";

/** The entries of "setup" and of each experiment on our solution. console.slow.test.ts keeps them up to date. */
const recordings = recordedJson as unknown as { readonly [name: string]: readonly ConsoleEntry[] };

/** This stands in while a saved database starts, since the recorded setup would show rows that it may not have. */
const reopeningEntry: ConsoleEntry = {
  user: "Ann",
  text: "\\dt",
  outputs: [],
  status: "I",
  steps: [
    { ms: 0, caption: "", broken: [], leaders: {}, gateway: "", flights: [], phase: null, table: null },
  ],
};

const maxEntries = 100;
const eraseQuestion =
  "This starts a new database, and erases the changes that you have made to this one. Go on?";

export const recordingNotice =
  "This edition doesn’t include our solution, so it can only play recordings of the experiments. " +
  "Once your 19.4 passes, it runs any SQL on your own database.";

/** The console's state, and the reader's actions on it. It opens on a recording, and loads nothing until asked. */
export class ConsoleState {
  entries = recordings[openingExperiment]!;
  isPreview = true;
  source: ConsoleOpening["source"] = "recording";
  missingPart: string | undefined;
  user: ConsoleUser = "Ann";
  draft = "";
  /** Everything that has been entered, which survives starting over. */
  readonly history: string[] = [];
  /** The inputs that have no answer yet. The first is running, unless the database is still starting. */
  queue: ConsoleInput[] = [];
  isStarting = false;
  /** The fraction of PostgreSQL that has been downloaded, until it has started. */
  progress: number | undefined;
  experiment: string | undefined;
  /** The number of the experiment's inputs that have run. */
  position = 0;
  error = "";
  /** Whether the database is saved, which it is once the reader has committed something that no experiment suggested. */
  hasOwnData = false;
  /** Whether the reader has saved or graded code since the database started. */
  isOutdated = false;
  readonly #client = new ConsoleClient((progress) => this.update({ progress }));
  readonly storage = new ConsoleStorage();
  readonly #onChange: () => void;
  /** The disks since the last commit, from which Restart starts even if they aren't saved. */
  #disks: SavedDatabase | undefined;
  #needsStart = true;
  #startCount = 0;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** Whether a reload would lose something: a statement, an open transaction, or commits that aren't saved. */
  get hasUnsavedWork(): boolean {
    const isInTransaction = users.some(
      (user) => (this.entries.findLast((entry) => entry.user === user)?.status ?? "I") !== "I",
    );
    const isUnsaved = this.#disks !== undefined && (!this.hasOwnData || this.storage.problem !== "");
    return this.source !== "recording" && (this.queue.length > 0 || isInTransaction || isUnsaved);
  }

  update(changes: Partial<ConsoleState>): void {
    Object.assign(this, changes);
    this.#onChange();
  }

  /** Erases the database, with the reader's consent if it has their own data, and starts a new one. */
  async startOver(experiment?: string): Promise<void> {
    if (await this.storage.load()) {
      if (!confirm(eraseQuestion)) return;
      // This mustn't wait, or an input that is still running could save the old disks again.
      void this.storage.save(undefined);
    }
    this.#disks = undefined;
    await this.start(experiment);
  }

  /** Starts the latest code on the last disks, or else on new ones, whatever the old database is doing. */
  async start(experiment?: string): Promise<void> {
    const startCount = ++this.#startCount;
    this.#needsStart = false;
    this.#client.close();
    this.update({ experiment, position: 0, queue: [], entries: recordings.setup!, error: "" });
    this.update({ isPreview: false, isOutdated: false, isStarting: true, ...this.#suggestInput() });
    try {
      const stored = await this.storage.load();
      if (startCount !== this.#startCount) return;
      this.hasOwnData = stored !== undefined;
      const saved = stored ?? this.#disks;
      if (saved) this.update({ entries: [reopeningEntry] });
      const { source, problem, missingPart, entry } = await this.#client.open(saved);
      if (saved && !entry) {
        this.source = source;
        const advice =
          source === "yours"
            ? "If you have changed your code, undo that and press Restart. Start over erases the data."
            : "Our solution wrote it, so your code isn’t the cause. Reload the page to try again.";
        return this.#fail(`The saved database can’t be read, and is unchanged. ${advice}\n${problem}`);
      }
      const fallback = source === "solution" ? "runs our solution" : "plays recordings";
      const error =
        problem &&
        `Your database didn’t start, so the console ${fallback}. Grade chapter 19 to find the bug.\n${problem}`;
      this.update({ source, missingPart, error, isStarting: false, ...(entry && { entries: [entry] }) });
      await this.#runQueue();
    } catch (error) {
      this.#failWith(error);
    }
  }

  /** Runs an input after those that are waiting. */
  submit(text: string): void {
    if (text.trim() === "") return;
    if (this.#needsStart) void this.start();
    if (text !== this.history.at(-1)) this.history.push(text);
    this.queue.push({ user: this.user, text });
    this.update({ error: "", ...(text === this.draft && { draft: "" }) });
    if (!this.isStarting && this.queue.length === 1) this.#runQueue().catch((error) => this.#failWith(error));
  }

  /** Cancels the running input, and drops those that are waiting. */
  stop(): void {
    if (!this.isStarting) this.#client.cancel();
    this.update({ queue: this.queue.slice(0, this.isStarting ? 0 : 1) });
  }

  async #runQueue(): Promise<void> {
    for (let input = this.queue[0]; input; input = this.queue[0]) {
      const recorded = recordings[this.experiment ?? ""]?.[this.position];
      const isSuggested = input.text === recorded?.text && input.user === recorded.user;
      const entry =
        this.source === "recording" ? isSuggested && recorded : await this.#run(input, isSuggested);
      // The database may have been replaced while the disks were being saved.
      if (input !== this.queue[0]) return;
      this.queue.shift();
      if (isSuggested) this.position++;
      if (entry) this.entries = [...this.entries, entry].slice(-maxEntries);
      else
        this.error ||= `That wasn’t recorded: ${input.text}${this.experiment ? `\n${recordingNotice}` : ""}`;
      this.update(this.draft === "" ? this.#suggestInput() : {});
    }
  }

  /** Saves the disks before the answer is shown, so that a reload never loses a commit that the reader has seen. */
  async #run(input: ConsoleInput, isSuggested: boolean): Promise<ConsoleEntry> {
    const { entry, image } = await this.#client.run(input);
    const disks = { format: sqlFormatVersion, source: this.source, image };
    const hasCommitted = entry.steps.some(({ phase }) => phase);
    if (hasCommitted || this.#disks) this.#disks = disks;
    this.hasOwnData ||= !isSuggested && hasCommitted;
    if (this.hasOwnData) await this.storage.save(disks);
    return entry;
  }

  #suggestInput(): Partial<ConsoleState> {
    const input = experiments[this.experiment ?? ""]?.inputs[this.position];
    return input ? { user: input.user, draft: input.text } : {};
  }

  #failWith(error: unknown): void {
    this.#fail(`${(error as Error).message} Press Restart to try again.`);
  }

  #fail(error: string): void {
    this.#needsStart = true;
    const draft = this.draft || (this.queue[0]?.text ?? "");
    this.update({ error, queue: [], isStarting: false, draft });
  }
}
