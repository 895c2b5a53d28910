import type { NodeId } from "#lib/sim";
import type { GroupId, GroupPlacement } from "#protocol/19-your-database";
import { UsageError } from "#support/usage-error.ts";
import { formatPsqlCommand } from "./api/client-commands.ts";
import { type ClusterHealth, findOutages } from "./commit/outages.ts";
import {
  type CommitAim,
  type CommitCommand,
  type CommitProgress,
  describeAim,
  describeProgress,
  formatKeyReports,
  type KeyReport,
  type ShardQuery,
} from "./commit/phases.ts";
import type { ClusterData } from "./data/cluster-data.ts";
import type { HelpEntry } from "./prompt/console-commands.ts";
import { SqlPrompt } from "./prompt/sql-prompt.ts";
import { ReplicaMover } from "./replica-mover.ts";
import { getGroup, knownLayout, listGroups } from "./sql/key-layout.ts";
import type { Supervisor } from "./supervisor.ts";
import { waitUntil } from "./wait-until.ts";

const outageIntervalMs = 500;
/** How long an election may take, and how long a node may be silent before it counts as down. */
const patienceMs = 10_000;

/** The help text for typing SQL. */
export const sqlHelp: readonly HelpEntry[] = [
  ["SELECT 1;", "run SQL, on one line or several, up to a semicolon"],
  ["\\dt, \\d accounts", "list the tables, or a table's columns"],
];

/** The services that a `SqlConsole` needs from the console that it is part of. */
export interface SqlConsoleHost {
  readonly supervisor: Supervisor;
  readonly data: ClusterData | undefined;
  kill(id: NodeId): Promise<void>;
  print(line: string): void;
}

/** The console's commands for chapters 14 and 19. It also keeps the nodes informed of the groups that are unavailable. */
export class SqlConsole {
  aim: CommitAim | undefined;
  /** Knows where the replicas are, once a node has reported their initial placement. */
  mover: ReplicaMover | undefined;
  readonly prompt: SqlPrompt;
  readonly #host: SqlConsoleHost;
  readonly #timer: NodeJS.Timeout;
  #killing = Promise.resolve();

  constructor(host: SqlConsoleHost) {
    this.#host = host;
    this.#timer = setInterval(() => this.informNodes(), outageIntervalMs).unref();
    this.prompt = new SqlPrompt({
      ...host,
      chooseGateway: () => host.supervisor.pickRunning(this.#rankGateways()),
      waitForKill: () => this.#killing,
    });
    const founders = host.data?.saved?.founders;
    if (founders) this.setFounders(founders);
  }

  /** Records the initial members of the groups, unless they are known already. */
  setFounders(founders: GroupPlacement): void {
    if (this.mover) return;
    const { data } = this.#host;
    if (!data?.saved?.founders) data?.save({ founders });
    this.mover = new ReplicaMover(founders, data?.saved?.changes, (changes) => data?.save({ changes }));
    knownLayout.ranges = this.mover.ranges;
  }

  /** Whether a group has no leader, although it could elect one. A group that is moving has no known members, and doesn't count. */
  get isElecting(): boolean {
    return Object.keys(this.#health.placement).some((group) => this.#isElecting(group));
  }

  formatStatus(): string[] {
    return [
      ...(this.mover?.formatStatus() ?? []),
      ...(this.aim ? [`${describeAim(this.aim)} Type heal to cancel.`] : []),
      ...this.prompt.formatStatus(),
    ];
  }

  /** Sends the outages and the range map to every node. */
  informNodes(): void {
    const { supervisor } = this.#host;
    for (const id of supervisor.ids)
      supervisor.instruct(id, { outages: findOutages(this.#health, id), ranges: knownLayout.ranges });
  }

  close(): void {
    clearInterval(this.#timer);
    this.prompt.close();
  }

  /** Returns the port to suggest to the user's own client. */
  choosePort(): number {
    return this.#host.supervisor.clientPorts[this.#rankGateways()[0]!]!;
  }

  /** Lists the nodes, starting with the running one that leads the fewest groups, since it is likely to survive `kill leader`. */
  #rankGateways(): NodeId[] {
    const { ids, nodes } = this.#host.supervisor;
    const getRank = (id: NodeId) =>
      nodes.get(id)!.state === "up" ? (nodes.get(id)!.status?.rank ?? 0) : listGroups().length + 1;
    return ids.toSorted((one, other) => getRank(one) - getRank(other));
  }

  async execute(command: CommitCommand): Promise<void> {
    if (command.type === "invalid") throw new UsageError(command.message);
    if (command.type === "aim") return await this.setAim(command);
    await this.#killing;
    if (command.type === "killLeader") return await this.#kill(command.group);
    for (const line of formatKeyReports(command, await this.#inspect(command))) this.#host.print(line);
  }

  /** Returns the store's key for a row such as "accounts/A". Throws a `UsageError` if no group reports that row. */
  async findKey(row: string): Promise<string> {
    await this.#killing;
    // A table that was dropped or truncated leaves older rows of the same name behind.
    const getLastTs = ({ lock, versions }: KeyReport) => lock?.startTs ?? versions.at(-1)?.commitTs ?? 0;
    const reports = await this.#inspect({ type: "versions", row });
    const [newest] = reports.sort((one, other) => getLastTs(other) - getLastTs(one));
    if (!newest)
      throw new UsageError(`Found no row ${row}. Name the table and primary key of an existing row.`);
    return newest.key;
  }

  /** Replaces or cancels the kill that waits for the next commit. */
  async setAim(aim: CommitAim | undefined): Promise<void> {
    await this.#killing;
    if (this.aim) this.#host.print("The kill that was waiting for a commit is canceled.");
    this.aim = aim;
    await this.#host.supervisor.holdCommits(aim?.after);
    if (aim) this.#host.print(describeAim(aim));
  }

  /** Kills the target of the aim. The commit stays where it is until that process has exited. */
  onHeld(gateway: NodeId, progress: readonly CommitProgress[]): void {
    const { aim } = this;
    const { supervisor, print } = this.#host;
    if (!aim) return;
    this.aim = undefined;
    print(`${gateway} is committing:`);
    for (const phase of progress) print(`  ${describeProgress(phase)}`);
    this.#killing = this.#kill(aim.group, gateway).then(() => supervisor.holdCommits(undefined));
  }

  async #kill(group: GroupId | undefined, gateway?: NodeId): Promise<void> {
    const { kill, print } = this.#host;
    const isOwnCommit = this.prompt.isRunning;
    const id = group === undefined ? gateway : await this.#waitForLeader(group);
    if (id === undefined) return print(`Group ${group} has no leader to kill. Type status to see why.`);
    await kill(id);
    const roles = [...(group ? [`the leader of ${group}`] : []), ...(id === gateway ? ["the gateway"] : [])];
    print(`Killed ${id}, ${roles.join(" and ")}. Restart it with: start ${id}`);
    // The prompt reconnects by itself.
    if (id === gateway && !isOwnCommit && this.#host.supervisor.ids.some(this.#health.isUp))
      print(
        `To connect to another node: ${formatPsqlCommand(this.choosePort(), this.#host.supervisor.password)}`,
      );
  }

  async #inspect(query: ShardQuery): Promise<KeyReport[]> {
    const { supervisor, print } = this.#host;
    const answers = listGroups().map(async (group) => {
      const leader = await this.#waitForLeader(group);
      const id = leader ?? this.#health.placement[group]?.find(this.#health.isUp);
      const isServing = leader !== undefined && !findOutages(this.#health, leader)[group];
      this.informNodes();
      const reports = id && (await supervisor.inspect(id, query, isServing ? group : undefined));
      if (!reports) print(`Group ${group} doesn't answer, so its keys are left out.`);
      else if (!isServing) print(`Group ${group} is unavailable. Its replica on ${id} may be behind.`);
      return reports ? reports.filter(({ key }) => getGroup(key) === group) : [];
    });
    return (await Promise.all(answers)).flat();
  }

  async #waitForLeader(group: GroupId): Promise<NodeId | undefined> {
    await waitUntil(() => !this.#isElecting(group), patienceMs);
    return this.#health.findLeader(group);
  }

  #isElecting(group: GroupId): boolean {
    const health = this.#health;
    return (
      !health.findLeader(group) && this.#host.supervisor.ids.some((id) => !findOutages(health, id)[group])
    );
  }

  get #health(): ClusterHealth {
    const { supervisor } = this.#host;
    const isUp = (id: NodeId) => {
      const { state, lastSeenMs } = supervisor.nodes.get(id)!;
      return state === "starting" || (state === "up" && performance.now() - lastSeenMs < patienceMs);
    };
    const findLeader = (group: GroupId) => {
      const getTerm = (id: NodeId) => supervisor.nodes.get(id)!.status?.terms?.[group] ?? -1;
      return supervisor.ids
        .filter((id) => isUp(id) && getTerm(id) >= 0)
        .sort((one, other) => getTerm(other) - getTerm(one))[0];
    };
    return {
      placement: this.mover?.placement ?? {},
      isUp,
      isCut: (from, to) => supervisor.isCut(from, to),
      findLeader,
    };
  }
}
