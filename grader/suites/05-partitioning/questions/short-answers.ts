/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const ring: ShortAnswerTemplate = {
  name: "05.2/ring",
  points: 2,
  make({ random }) {
    const count = random.between(6, 14);
    const percent = random.pick([2, 4, 5, 10]);
    const hash = count * random.between(2, 5) + count - 1;
    return {
      setting: `A cache of ${count} nodes is switching from hash mod N to consistent hashing.`,
      tasks: [
        {
          ask: `Define what it means for a consistent hash to be monotone. Show with one hash value that hash mod N isn't.`,
          answer: `When nodes are added, a key may move to a new node, but never from one old node to another. With one
            more node, the hash ${hash} moves from node ${hash % count} to node ${hash % (count + 1)}, and both are old.`,
          marks: [`The definition, and any hash that moves between two old nodes.`],
        },
        {
          ask: `A node should typically miss its fair share of the keys by only about ${percent}%. How do you configure
            the ring? Give a number, and the rule behind it.`,
          answer: `With V virtual nodes each, the typical error is about 1/√V, so V should be about
            ${(100 / percent) ** 2}.`,
          marks: [`Virtual nodes, and a number that comes from 1/√V.`],
        },
      ],
      mistakes: `"Few keys move", which doesn't say where they may go. An error of 1/V.`,
    };
  },
};

const chooseScheme: ShortAnswerTemplate = {
  name: "05.3/choose-scheme",
  points: 3,
  make({ shared, random }) {
    const shards = random.between(4, 9);
    const capacity = 1000 * random.between(2, 5);
    const { need, choice, rivals, cost } = shared.pick([
      {
        need: `Reports scan ranges of order numbers, and must not visit every node.`,
        choice: `Key ranges, with salting: put hash(key) mod ${shards}, or a somewhat larger number, in front of each
          key. Without it, every new order would land in the last shard.`,
        rivals: `Hash mod N, hash slots and consistent hashing all scatter neighboring keys, so a scan visits every node.`,
        cost: `A scan becomes one scan for each prefix, whose results have to be merged. Clients also need a shard map.`,
      },
      {
        need: `Orders are read only by number. Operators must be able to move a chosen share of the new writes off a
          weak node, and shards are never split.`,
        choice: `Hash slots, with many more slots than nodes. Hashing spreads the sequential keys, and the table of
          owners lets an operator move any slot.`,
        rivals: `Under hash mod N and consistent hashing, the hash decides where everything goes. Under key ranges,
          every new order lands in the last shard.`,
        cost: `Somebody has to store the table and get it to every client. The number of slots is also fixed, and a scan
          would visit every node.`,
      },
    ]);
    return {
      setting: `A table's keys are sequential order numbers. It gets ${shards * capacity} inserts per second, and each
        of its ${10 * shards} nodes can take ${capacity}. ${need}`,
      tasks: [
        {
          ask: `Choose one of the four partitioning schemes that chapter 5 compares. Name it, say how you would set it
            up, and defend it.`,
          answer: choice,
          marks: [
            `The scheme, set up so that the writes are spread and the requirement is met. Accept another design that
              does both.`,
          ],
        },
        {
          ask: `Name the other three schemes, and say why each fails here.`,
          answer: rivals,
          marks: [`All three, each with a requirement that it misses. One reason may serve for several.`],
        },
        {
          ask: `What does your choice cost?`,
          answer: cost,
          marks: [`Any one real cost of the student's own choice.`],
        },
      ],
      mistakes: `Expecting splits to cure the hot spot of sequential keys. Random prefixes, under which a reader can't
        find a key.`,
    };
  },
};

const migration: ShortAnswerTemplate = {
  name: "05.4/migration",
  points: 3,
  make({ shared, random, nodes, people: [ann] }) {
    const [source, target] = random.shuffle(nodes);
    const rate = random.pick([50, 100, 200]);
    const seconds = 20 * random.between(3, 9);
    const canPause = shared.chance(0.5);
    return {
      setting: `${ann}'s shard of ${(rate * seconds) / 1000} GB has to move from ${source} to ${target}, at ${rate} MB
        per second. Clients change 1 MB of it per second, and it may be unavailable for ${canPause ? 2 * seconds : 10}
        seconds. You want the simplest method that will do.`,
      tasks: [
        {
          ask: `Name chapter 5's two methods of shard migration. Choose one, and list its steps in order.`,
          answer: canPause
            ? `Stop-and-copy will do, since it takes ${seconds} seconds, so live migration isn't needed. Freeze the
              source, copy until the target has everything on disk, cut over by changing the map, and let the target serve.`
            : `Stop-and-copy would freeze the shard for ${seconds} seconds, so use live migration. Copy while serving,
              catch up, freeze, wait until the target has the last change, cut over by changing the map, and let the
              target serve.`,
          marks: [
            `Both methods, and the right one with its steps. The source must stop before the target starts.`,
          ],
        },
        {
          ask: `The source must send the target more than the rows. What else? Give a run that goes wrong without it.`,
          answer: `Its completion records. ${source} executes ${ann}'s purchase just before the freeze, and the reply is
            lost. The retry reaches ${target}, which executes it again.`,
          marks: [`The saved replies, and a retry that is executed on both servers.`],
        },
        {
          ask: `The directory never tells the routers of the move. Which messages get a request to ${target} anyway?`,
          answer: `${source} replies WrongShard, so the router sends GetMap, caches the newer version, and resends.`,
          marks: [`A rejection by the source, followed by a fetch of the map.`],
        },
      ],
      mistakes: `Starting the target first "to avoid downtime", which makes two owners. Having the source forward
        requests, which isn't the course's protocol.`,
    };
  },
};

const router: ShortAnswerTemplate = {
  name: "05.4/router",
  points: 2,
  make({ random, nodes: [a, b] }) {
    const version = random.between(5, 40);
    const isOld = random.chance(0.5);
    return {
      setting: `A request router follows chapter 5's protocol. It has version ${version} of the shard map, and one
        pending command, whose shard that map puts on ${b}. It isn't waiting for a map.`,
      tasks: [
        {
          ask: `${isOld ? a : b} answers the command with a WrongShard whose version is
            ${isOld ? version - 1 : version}. Whose version is that? What should the router do, and why?`,
          answer: isOld
            ? `It is copied from the request, so it is the version by which the router sent it. That says nothing
              against the current map, so the router routes the command to ${b}, without asking the directory.`
            : `It is copied from the request, so it is the version by which the router sent it. The cached map may
              therefore be out of date, and the router sends the directory one GetMap.`,
          marks: [`The router's own version at the time of the request, and the right action.`],
        },
        {
          ask: `Later, with the command still pending, a MapReply brings version ${version}. When should the command be
            sent again, and what would go wrong otherwise?`,
          answer: `Only when its retry timer fires, since there is nowhere new to try. If ${b} hasn't yet heard that it
            owns the shard, resending at once would loop through rejection, fetch and resend as fast as the network allows.`,
          marks: [`Waiting for the timer, because of the loop.`],
        },
      ],
      mistakes: `Taking the version for the server's. Fetching the map after every rejection.`,
    };
  },
};

export const templates = [ring, chooseScheme, migration, router];
