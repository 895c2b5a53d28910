import { historyInvariant, type SessionGuarantee, type SessionInput, sessions } from "#lib/check";
import { History, type Operation } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Stream } from "#lib/random";
import type { Application, Context, Json, NodeId } from "#lib/sim";
import type { Answer, Exercise, GatewayMessage, Guarantee } from "#protocol/09-consistency-models";
import { LaggingReplica } from "./store.ts";

export const guarantees: readonly Guarantee[] = [
  "read your writes",
  "monotonic reads",
  "monotonic writes",
  "writes follow reads",
];

export function checked(guarantee: Guarantee): SessionGuarantee {
  return guarantee.replaceAll(" ", "-") as SessionGuarantee;
}

const replicas = ["n1", "n2", "n3"];
const gateways = ["g1", "g2"];
export const lagMs = 200;
const patienceMs = 3_000;

/** One person with a browser. For each request, chance sends the person to one of the gateways. The token is all that goes along. */
class User {
  readonly id: string;
  readonly #setting: ScenarioContext;
  readonly #random: Stream;
  readonly #count: number;
  #index = 0;
  token: Json = null;
  gateway: NodeId;
  nextMs = 0;
  open: Operation<SessionInput, Json> | undefined;

  constructor(id: string, setting: ScenarioContext, count: number) {
    this.id = id;
    this.#setting = setting;
    this.#random = setting.random(id);
    this.#count = count;
    this.gateway = this.#random.pick(gateways);
  }

  get isDone(): boolean {
    return this.#index >= this.#count && !this.open;
  }

  /** The next thing that this user wants, if there is one. Each value is written once. */
  next(): SessionInput | undefined {
    const index = this.#index++;
    const key = this.#random.next() < 0.5 ? "x" : "y";
    const isGet = this.#random.next() < 0.55;
    if (index >= this.#count || !this.#setting.shouldIssue(this.id, index)) return undefined;
    return isGet ? { type: "get", key } : { type: "put", key, value: `${this.id}.${index}` };
  }

  moveOn(nowMs: number): void {
    this.open = undefined;
    this.gateway = this.#random.pick(gateways);
    this.nextMs = nowMs + this.#random.int(60);
  }
}

/** The browsers that talk to one gateway at the moment. */
function browsersAt(
  gateway: NodeId,
  users: readonly User[],
  history: History<SessionInput, Json>,
): Application<GatewayMessage, "next"> {
  const end = (user: User, nowMs: number, outcome: "ok" | "fail" | "info", value?: Json) => {
    if (user.open) history.complete(user.open, outcome, nowMs, value);
    user.moveOn(nowMs);
  };
  const here = () => users.filter((user) => user.gateway === gateway);
  return {
    onStart: (ctx) => ctx.setTimer("next", 10),
    onTimer(ctx: Context<GatewayMessage, "next">) {
      ctx.setTimer("next", 10);
      for (const user of here()) {
        if (user.open) {
          if (ctx.now > user.open.invokedMs + patienceMs) end(user, ctx.now, "info");
          continue;
        }
        if (user.isDone || ctx.now < user.nextMs) continue;
        const input = user.next();
        if (!input) continue;
        user.open = history.invoke(user.id, input, ctx.now);
        const [{ id }, { token }, { key }] = [user.open, user, input];
        ctx.send(
          gateway,
          input.type === "get"
            ? { type: "Read", id, key, token }
            : { type: "Write", id, key, value: input.value, token },
        );
      }
    },
    onMessage(ctx, _from, message) {
      const answer = message as Answer;
      const user = here().find(({ open }) => open?.id === answer.id);
      if (answer.type !== "Answer" || !user) return;
      user.token = answer.token;
      const isRead = user.open?.input.type === "get" && answer.outcome === "ok";
      end(user, ctx.now, answer.outcome, isRead ? answer.value : undefined);
    },
    onCrash(ctx) {
      for (const user of here()) if (user.open) end(user, ctx.now, "info");
    },
  };
}

export interface UsersPlan {
  readonly promised: readonly Guarantee[];
  readonly operations: number;
  /** From then on, every request must succeed. */
  readonly healedMs: number;
}

export function gatewayCluster(setting: ScenarioContext, plan: UsersPlan): Cluster<Exercise> {
  const { promised, operations, healedMs } = plan;
  const history = new History<SessionInput, Json>();
  const users = ["u1", "u2", "u3"].map((id) => new User(id, setting, operations));
  const config = { replicas, guarantees: promised, retryMs: 150, deadlineMs: 1_200 };
  const names = promised.length === 4 ? "all four guarantees" : promised.join(" and ") || "nothing";
  return {
    nodes: {
      ...Object.fromEntries(replicas.map((id) => [id, () => new LaggingReplica(replicas, lagMs) as never])),
      ...Object.fromEntries(
        gateways.map((id) => [id, ({ Gateway }: Exercise) => new Gateway(config) as never]),
      ),
    },
    applications: Object.fromEntries(gateways.map((id) => [id, browsersAt(id, users, history)])) as never,
    history: history as never,
    invariants: [
      historyInvariant(`each session gets what was promised: ${names} (invariants 1 to 4)`, () =>
        sessions(history.operations, promised.map(checked)),
      ),
    ],
    eventually: {
      "every request gets an answer, and without faults the answer is ok (invariant 7)": () => {
        const bad = history.operations.find(
          (it) => it.invokedMs >= healedMs && it.outcome !== "ok" && it.outcome !== "open",
        );
        if (bad)
          return `${bad.process}'s ${bad.input.type} of ${bad.input.key} began at ${bad.invokedMs} ms, when the faults were over, and its outcome is ${bad.outcome}.`;
        return users.every((user) => user.isDone) || "A user has requests left, and can't make them.";
      },
    },
    completed: () => history.count("ok"),
  };
}
