/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const upOrOut: ShortAnswerTemplate = {
  name: "02.1/up-or-out",
  points: 1,
  make({ random }) {
    const count = random.between(10, 12);
    const alpha = random.pick([0.02, 0.03, 0.05]);
    const beta = random.pick([0.008, 0.01, 0.012]);
    const cluster = (1000 * count) / (1 + alpha * (count - 1) + beta * count * (count - 1));
    const single = 100 * Math.round((cluster * random.pick([0.7, 1.4])) / 100);
    return {
      setting: `Load tests of a database on small machines fit the Universal Scalability Law with λ = 1000 requests per
        second, α = ${alpha} and β = ${beta}. For the same price, you can rent ${count} small machines, or one large one
        that serves ${single} requests per second. Only throughput matters.`,
      tasks: [
        {
          ask: `Write down the law, use it to estimate the cluster's throughput, and choose.`,
          answer: `X(n) = λn / (1 + α(n − 1) + βn(n − 1)), which is about ${Math.round(cluster)} for n = ${count}. So
            choose ${cluster > single ? "the cluster" : "the large machine"}.`,
          marks: [
            `The formula, and the choice that follows from the student's estimate. Forgive a slip in the arithmetic. Half
              a point for the formula, with both α and β in their places.`,
          ],
        },
      ],
      mistakes: `Multiplying λ by ${count}. Leaving out the term with β, which makes throughput fall after a peak.`,
    };
  },
};

const headroom: ShortAnswerTemplate = {
  name: "02.1/headroom",
  points: 1,
  make({ random }) {
    const serviceMs = random.pick([2, 4, 5, 20]);
    const percent = random.pick([60, 75, 90]);
    const targetMs = (100 * serviceMs) / (100 - percent);
    const capacity = 1000 / serviceMs;
    return {
      setting: `One server handles one request at a time, in ${serviceMs} ms on average. Both arrivals and service times
        are random, as in chapter 2. The mean latency must not exceed ${targetMs} ms.`,
      tasks: [
        {
          ask: `How many requests per second can the server take? Give the rule behind your estimate.`,
          answer: `The mean latency is about the service time divided by the idle fraction, so the server must be idle
            ${100 - percent}% of the time. It can take ${percent}% of ${capacity}, or ${(capacity * percent) / 100} requests
            per second.`,
          marks: [
            `The rule, in any equivalent form, and the rate that follows from it. Forgive a slip in the arithmetic. Half a
              point for the rule alone.`,
          ],
        },
      ],
      mistakes: `${capacity} requests per second, which ignores queueing delay. A rule of thumb, such as "stay under 80%".`,
    };
  },
};

const metastable: ShortAnswerTemplate = {
  name: "02.1/metastable",
  points: 1,
  make({ random }) {
    const attempts = random.between(2, 4);
    const safeRate = 50 * random.between(2, 9);
    return {
      setting: `A server can handle ${attempts * safeRate} requests per second. Its clients make up to ${attempts}
        attempts at each request, and it does the work for every attempt.`,
      tasks: [
        {
          ask: `Define a metastable failure. To end one here, how low must the rate of new requests fall, not counting
            retries?`,
          answer: `It is an overload that sustains itself after its trigger has gone, here because the queue causes
            timeouts, and their retries feed the queue. Every request is sent ${attempts} times, so the rate has to fall
            below ${safeRate} per second.`,
          marks: [
            `An overload that sustains itself after its trigger has gone, and ${safeRate} per second. Half a point for
              that definition, if it says that the trigger has gone.`,
          ],
        },
      ],
      mistakes: `Recovery at ${attempts * safeRate} new requests per second. "Retries add load", which doesn't say that
        the overload outlasts its trigger.`,
    };
  },
};

export const templates = [upOrOut, headroom, metastable];
