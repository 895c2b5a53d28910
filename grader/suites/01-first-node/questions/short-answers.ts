/* Questions for exams, with their model answers. No handout has this file. */

import { askToBreak, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const lowWaterMark: ShortAnswerTemplate = {
  name: "01.4/low-water-mark",
  points: 3,
  make(draw) {
    const [server, client] = draw.nodes;
    const id = draw.random.between(11, 80);
    const harm = "a second execution of one request";
    return askToBreak(
      draw,
      `The RPC server ${server} provides exactly-once semantics to the client ${client}, whose next request ID is ${id}.`,
      [
        {
          change: `whenever it executes a request, it sets the low-water mark to that request's firstIncomplete.`,
          run: [
            `${client} sends requests ${id} and ${id + 1}, both with firstIncomplete ${id}. The second is delayed, and
              so is a duplicate of the first.`,
            `Request ${id} completes. Request ${id + 2} has firstIncomplete ${id + 1}, so ${server} raises the mark and
              drops the record of ${id}.`,
            `Request ${id + 1} arrives and is executed, which takes the mark back to ${id}.`,
            `The duplicate of ${id} isn't below the mark and has no record, so it is executed again. That violates
              at-most-once execution.`,
          ],
          trigger: "a delayed request lowers the mark after a completion record has been dropped",
          harm,
          fix: `The mark is the highest firstIncomplete that the server has seen from that client, so it never falls.`,
          mistakes: `Lowering the mark with a request whose own ID is below it: the server ignores that request.`,
        },
        {
          change: `when it restarts, it sets each client's low-water mark to the lowest ID that the client has ever used.`,
          run: [
            `Request ${id} is executed and answered. The network holds on to a duplicate of it.`,
            `Request ${id + 1} has firstIncomplete ${id + 1}, so ${server} raises the mark and drops the record of ${id}.`,
            `${server} crashes and restarts, with a mark of at most ${id}.`,
            `The duplicate of ${id} isn't below the mark and has no record, so it is executed again. That violates
              at-most-once execution.`,
          ],
          trigger:
            "a later request's firstIncomplete makes the server drop a completion record, and the server then restarts",
          harm,
          fix: `Keep the mark on disk, update it in the same atomic write that drops the records, and use that mark
            after a restart.`,
          mistakes: `Losing the completion records in the crash: they are durable. A retry by a client that is still
            waiting: its record is kept.`,
        },
      ],
    );
  },
};

const exactlyOnce: ShortAnswerTemplate = {
  name: "01.4/exactly-once",
  points: 2,
  make({ random, nodes: [server, client] }) {
    const id = random.between(11, 80);
    const mark = id + random.between(1, 3);
    const kept = Array.from({ length: id + 5 - mark }, (_, i) => mark + i);
    return {
      setting: `The RPC server ${server} provides exactly-once semantics, as in chapter 1. It has executed the requests
        ${id} to ${id + 3} of the client ${client}, which all had firstIncomplete ${id}. It now executes request
        ${id + 4}, with firstIncomplete ${mark}.`,
      tasks: [
        {
          ask: `Define exactly-once semantics for an RPC, including what the client knows if no reply arrives.`,
          answer: `However often it is retried and whichever nodes crash, it is executed at most once, and every reply
            is the result of that one execution. Without a reply, it has been executed either once or not at all.`,
          marks: [
            `At most one execution, whose result every reply has, and an unknown outcome without a reply.`,
          ],
        },
        {
          ask: `What does ${server} now store about ${client}? What does it do with a duplicate of request ${mark - 1},
            and with one of request ${mark}?`,
          answer: `The low-water mark ${mark}, and the completion records of ${kept.join(", ")}. It ignores the
            duplicate of ${mark - 1}, which is below the mark, and answers that of ${mark} with the saved reply.`,
          marks: [`The mark, exactly those records, and both duplicates.`],
        },
      ],
      mistakes: `"Every request is executed once", which no protocol can guarantee. Keeping only the latest record, or
        all of them.`,
    };
  },
};

const systemModel: ShortAnswerTemplate = {
  name: "01.2/system-model",
  points: 2,
  make({ shared, random, nodes: [server], people: [ann] }) {
    const ms = 100 * random.between(3, 9);
    const [property, kind] = shared.pick([
      [
        `every call gets an outcome within ${ms} ms`,
        `Safety. A call that is still open after ${ms} ms violates it at a definite point, and nothing later can repair
          that.`,
      ],
      [
        `every call that is retried for long enough gets a reply`,
        `Liveness. However long a call has gone unanswered, a reply could still come, so no finite run violates it.`,
      ],
    ] as const);
    return {
      setting: `${ann}'s client has retried a request to ${server} for ${ms} ms without a reply, and its deadline has come.`,
      tasks: [
        {
          ask: `Name and define the timing model that the course assumes. In that model, what does the client now know
            about its request?`,
          answer: `Partial synchrony: bounds on delays and pauses hold eventually, but nobody knows from when. They may
            not hold yet, so the outcome is unknown: the request may have taken effect, may do so later, or may never do
            so.`,
          marks: [`Bounds that hold only from some unknown time on, and an outcome that is unknown.`],
        },
        {
          ask: `Is "${property}" a safety property or a liveness property? Argue from the definition.`,
          answer: kind,
          marks: [
            `The right kind, with a reason that turns on whether a violation happens at a definite point of a run.`,
          ],
        },
      ],
      mistakes: `"Asynchronous", which has no bounds at any time. Calling a property liveness because it sounds like
        progress.`,
    };
  },
};

const timedOut: ShortAnswerTemplate = {
  name: "01.3/timed-out",
  points: 2,
  make({ random, people: [ann, bob] }) {
    const start = random.between(2, 9);
    const amount = random.between(10, 30);
    const isLinearizable = random.chance(0.5);
    const reads = isLinearizable ? [start, start + amount] : [start + amount, start];
    return {
      setting: `A counter starts at ${start}. ${ann} adds ${amount}, and the call times out. Afterward, ${bob} reads
        ${reads[0]}, and then reads ${reads[1]}. There are no other operations.`,
      tasks: [
        {
          ask: `Define a linearizable history, including what becomes of incomplete operations.`,
          answer: `The completed operations, with any subset of the incomplete ones, can be put in a sequence that gives
            each completed operation its result, and in which an operation that returned before another was invoked
            comes first.`,
          marks: [
            `All three of: a sequence that explains the results, real-time order, and incomplete operations that may be
              left out. A definition by linearization points is as good.`,
          ],
        },
        {
          ask: `Is this history linearizable? Give a linearization, or show that there is none.`,
          answer: isLinearizable
            ? `Yes: the first read, the add, and the second read. The add never returned, so it may take effect after
              its timeout.`
            : `No. The first read needs the add before it, and real-time order puts the second read after both, so that
              has to return ${start + amount} too.`,
          marks: [`The verdict, with the order or the contradiction.`],
        },
      ],
      mistakes: `Treating the timeout as the add's return, or as proof that it failed.`,
    };
  },
};

export const templates = [lowWaterMark, exactlyOnce, systemModel, timedOut];
