import type { QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import type { Exercise, Vector } from "#protocol/08-clocks";
import { findCase, formatList, listNearMisses } from "#quiz/choices.ts";
import { formatEvents, generateEvents, type QuizEvent } from "./events.ts";

type StampedEvent = QuizEvent<Vector>;

const nodes = ["n1", "n2", "n3"];
const formatVector = (vector: Vector) => `[${nodes.map((node) => vector[node] ?? 0).join(" ")}]`;
const listVectors = (events: readonly StampedEvent[]) =>
  events.map(({ name, time }) => `${name} has ${formatVector(time)}`);

function drawEvents(work: Exercise, random: Random): StampedEvent[] {
  return generateEvents(random, (id) => work.createVectorClock(id), nodes.length, 11);
}

/** Returns whether a single message leads from one event's node to the other's, between the two events. */
function hasDirectMessage(events: readonly StampedEvent[], first: StampedEvent, last: StampedEvent): boolean {
  const between = events.slice(events.indexOf(first), events.indexOf(last) + 1);
  return between.some(
    ({ node, sentAt }) =>
      node === last.node && between.some((send) => send.name === sentAt && send.node === first.node),
  );
}

/** Asks for all the events that are concurrent with one, which is related to another only through a third node. */
const concurrent: QuestionTemplate<Exercise> = {
  name: "08.2/concurrent",
  needsCourse: true,
  picksHardCases: true,
  make: (work, { random }) =>
    findCase(() => {
      const events = drawEvents(work, random);
      const asked = random.pick(events);
      const remote = events.filter(({ node }) => node !== asked.node);
      const found = remote.filter(({ time }) => work.compareVectors(time, asked.time) === "concurrent");
      const indirect = remote.find(
        (event) =>
          !found.includes(event) &&
          !hasDirectMessage(events, event, asked) &&
          !hasDirectMessage(events, asked, event),
      );
      if (!indirect || found.length < 2) return undefined;
      const names = found.map(({ name }) => name);
      const doubtful = random.pick(
        remote.filter(
          (event) => event !== indirect && event.sentAt !== asked.name && event.name !== asked.sentAt,
        ),
      );
      return {
        setting: "These events occur on three nodes, in the order shown. There are no other messages.",
        run: formatEvents(events),
        question: `Which are all the events whose vector timestamps are concurrent with that of ${asked.name}?`,
        answer: formatList(names),
        distractors: listNearMisses(
          events.map(({ name }) => name),
          names,
          [indirect.name, doubtful.name],
        ),
        next: listVectors([asked, ...remote]),
        explanation:
          "Two events are concurrent if no chain of local steps and messages leads from either to the other. " +
          `The chain between ${asked.name} and ${indirect.name} passes through the third node.`,
      };
    }),
};

/** Asks for the vector of an event that knows of one node's events only secondhand, and of neither's latest. */
const vector: QuestionTemplate<Exercise> = {
  name: "08.2/vector",
  needsCourse: true,
  picksHardCases: true,
  make: (work, { random }) =>
    findCase(() => {
      const events = drawEvents(work, random);
      const asked = events.at(-1) as StampedEvent;
      const peers = nodes
        .filter((node) => node !== asked.node)
        .map((node) => {
          const own = events.filter((event) => event.node === node);
          const firsthand = own.filter((event) => hasDirectMessage(events, event, asked)).length;
          return { node, total: own.length, firsthand, known: asked.time[node] ?? 0 };
        });
      const distant = peers.find(({ firsthand, known }) => firsthand < known);
      const relay = peers.find((peer) => peer !== distant);
      if (!distant || !relay || peers.some(({ known, total }) => known === total)) return undefined;
      const wrongDistant = { [distant.node]: random.pick([distant.firsthand, distant.total]) };
      const wrongRelay = { [relay.node]: random.pick([relay.known - 1, relay.total]) };
      return {
        setting:
          "Three nodes have vector clocks, written [n1 n2 n3], that start at [0 0 0]. Each of these events, " +
          "including a send or a receive, counts as one tick. They occur in the order shown.",
        run: formatEvents(events),
        question: `What is the vector timestamp of ${asked.name}?`,
        answer: formatVector(asked.time),
        distractors: [wrongDistant, wrongRelay, { ...wrongDistant, ...wrongRelay }].map((entries) =>
          formatVector({ ...asked.time, ...entries }),
        ),
        next: listVectors(events),
        explanation:
          `A message carries the whole vector of its send, so ${asked.node} learns of ${distant.node}'s events through ${relay.node}, ` +
          "but of nothing that a node did after sending.",
      };
    }),
};

export const templates: readonly QuestionTemplate<Exercise>[] = [concurrent, vector];
