import { example, jsonEquals, type PropertyList } from "#lib/check";
import { app, NodeHarness } from "#lib/sim";
import type { Exercise, News } from "#protocol/17-failures-and-rebalancing";

const config = {
  members: ["n1", "n2", "n3"],
  periodMs: 100,
  ackMs: 30,
  helperCount: 1,
  suspectMs: 300,
  newsLimit: 2,
  tellCount: 2,
};
const news = (node: string, status: News["status"], incarnation: number): News => ({
  node,
  status,
  incarnation,
});

export const properties = ({
  falseAlarms,
  shortestTimeout,
  createRumors,
  ...work
}: Exercise): PropertyList => [
  example("the shortest timeout has no more false alarms than allowed, and a shorter one has", () => {
    const gapsMs = [100, 1_000, 90, 400, 100, 250];
    const timeoutMs = shortestTimeout(gapsMs, 2);
    return falseAlarms(gapsMs, timeoutMs) <= 2 && falseAlarms(gapsMs, timeoutMs - 1) > 2;
  }),

  example("a member contradicts news of its own death, with a higher incarnation", () => {
    const rumors = createRumors("n1", config);
    const answer = rumors.hear(news("n1", "dead", 4));
    return answer?.status === "alive" && answer.incarnation > 4 && jsonEquals(rumors.tell("n2"), [answer]);
  }),

  example("each piece of news is told a few times, and then no more", () => {
    const rumors = createRumors("n1", config);
    rumors.hear(news("n3", "suspect", 0));
    return jsonEquals(
      [1, 2, 3].map(() => rumors.tell("n2").length),
      [1, 1, 0],
    );
  }),

  example("no copy is dropped before all nodes that should have the shard have it", () => {
    const moment = {
      nodes: ["n1", "n2", "n3"],
      placement: [["n1", "n2"]],
      wanted: [["n2", "n3"]],
      copying: [],
      streams: 1,
    };
    const [first, ...others] = work.nextDeeds(moment);
    const then = work.nextDeeds({ ...moment, placement: [["n1", "n2", "n3"]] });
    return (
      first?.deed === "copy" &&
      others.length === 0 &&
      jsonEquals(then, [{ deed: "drop", shard: 0, node: "n1" }])
    );
  }),

  example("a read and a write in two centers can miss each other with a local quorum each", () => {
    const copies = { frankfurt: 3, oregon: 3 };
    const [here, there] = ["frankfurt", "oregon"].map((at) => ({ level: "LOCAL_QUORUM", at }) as const);
    return (
      !work.alwaysFinds(here!, there!, copies) &&
      work.alwaysFinds(here!, here!, copies) &&
      work.alwaysFinds(here!, { level: "EACH_QUORUM", at: "oregon" }, copies)
    );
  }),

  example("a member is called silent if it doesn't answer for a whole period, and only then", () => {
    const n1 = new NodeHarness(new work.Member({ ...config, newsLimit: 0 }), {
      self: "n1",
      peers: ["n2", "n3"],
    });
    const [ping] = n1.advance(config.periodMs);
    if (ping?.message.type !== "Ping") return false;
    n1.receive(ping.to, { ...ping.message, type: "Ack" });
    const isHasty = n1.advance(config.periodMs).some(({ to }) => to === app);
    const silent = n1.advance(config.periodMs).filter(({ to }) => to === app);
    return !isHasty && silent.length === 1;
  }),
];
