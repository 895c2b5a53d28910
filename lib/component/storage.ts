import { type Disk, DiskImage, DiskView, type DiskWrite, type Json, type NodeId } from "#lib/sim";

/**
 * A component's disk, stored under these keys of its host's: `NAME/key/KEY` for each key, `NAME/log/INDEX` for
 * each log entry, and `NAME/first` for the index of the oldest entry.
 *
 * Writes stay in memory until the component syncs, and then reach the host as one atomic write. If they were passed
 * on one by one, a crash could keep any subset of them, and leave a gap in the log.
 */
export class ComponentStorage {
  readonly #name: string;
  readonly #image = new DiskImage();
  readonly #view: DiskView;
  #host: Disk;
  /** The host's keys that the next sync will write, or delete if the value is undefined. */
  readonly #unsynced = new Map<string, Json | undefined>();
  /** The bounds of the log before the current write. */
  #first: number;
  #end: number;

  constructor(name: string, { self, disk }: { readonly self: NodeId; readonly disk: Disk }) {
    this.#name = name;
    this.#host = disk;
    const prefix = `${name}/key/`;
    for (const key of disk.keys(prefix))
      this.#image.records.set(key.slice(prefix.length), disk.get(key) as Json);
    this.#image.first = this.#first = this.#end = disk.get<number>(`${name}/first`) ?? 0;
    while (disk.get(`${name}/log/${this.#end}`) !== undefined)
      this.#image.entries.push(disk.get(`${name}/log/${this.#end++}`) as Json);
    this.#view = new DiskView(self, this.#image, (change) =>
      change === "sync" ? this.#sync() : this.#buffer(change),
    );
  }

  /** Returns the component's disk for one handler call, in which the host's disk is `host`. */
  open(host: Disk): Disk {
    this.#host = host;
    return this.#view;
  }

  #buffer(change: DiskWrite): void {
    const set = (key: string, value?: Json) => this.#unsynced.set(`${this.#name}/${key}`, value);
    const { first, end } = this.#view.log;
    switch (change.write) {
      case "set":
        for (const key in change.records) set(`key/${key}`, change.records[key]);
        break;
      case "delete":
        for (const key of change.records) set(`key/${key}`);
        for (const key in change.set) set(`key/${key}`, change.set[key]);
        break;
      case "append":
        set(`log/${this.#end}`, change.entry);
        break;
      case "truncate":
        for (let index = end; index < this.#end; index++) set(`log/${index}`);
        break;
      case "dropHead":
        for (let index = this.#first; index < Math.min(first, this.#end); index++) set(`log/${index}`);
        set("first", first);
    }
    this.#first = first;
    this.#end = end;
  }

  #sync(): void {
    if (this.#unsynced.size === 0) return;
    this.#host.set(Object.fromEntries(this.#unsynced));
    this.#unsynced.clear();
    this.#host.sync();
  }
}
