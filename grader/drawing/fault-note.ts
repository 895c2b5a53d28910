import type { RecordedEvent } from "#lib/trace";

/** Returns a fault's note as a clause with a subject. The nemesis words it so, but a test may say only what happens to the actor. */
export function formatFaultNote({ actor, note = "", lacksSubject }: RecordedEvent): string {
  return lacksSubject ? `${actor} ${note}` : note;
}
