/* Ways in which a choice of "break it" can stand out to a reader who ignores the code. No other kind of choice does. */

type ContinuationCue = (choice: string, choices: readonly string[]) => boolean;

const listEvents = (choice: string): string[] => choice.match(/(?<=^\d+\. ).*/gm) ?? [];

/** Returns the type and the sender of each message. Any other event stands for itself. */
const listMessages = (choice: string) =>
  listEvents(choice).map((event) => /\w+ from \w+/.exec(event)?.[0] ?? event);

/** Returns whether a choice has a timer, a crash, or a type of message from some sender, that no other choice has. */
const hasOwnMessage: ContinuationCue = (choice, choices) => {
  const others = choices.filter((other) => other !== choice).flatMap(listMessages);
  return listMessages(choice).some((message) => !others.includes(message));
};

/** Returns whether another choice has the same events. */
const hasPermutation: ContinuationCue = (choice, choices) => {
  const sortEvents = (text: string) => listEvents(text).sort().join();
  return choices.some((other) => other !== choice && sortEvents(other) === sortEvents(choice));
};

/** Returns whether a choice has a message of its own, or is the only one that isn't a permutation of another. */
export const isSingledOut: ContinuationCue = (choice, choices) =>
  hasOwnMessage(choice, choices) ||
  choices.every((other) => hasPermutation(other, choices) === (other !== choice));

/** Counts the ways in which the other choices differ from this one, each of which would help to rule one out. */
export function countContrasts(choice: string, choices: readonly string[]): number {
  return [hasOwnMessage, hasPermutation].flatMap((cue) =>
    choices.filter((other) => cue(other, choices) !== cue(choice, choices)),
  ).length;
}
