import type { ViewerData } from "#engine/replay/viewer-data.ts";
import type { RecordedEvent } from "#lib/trace";

/** Strings that would run as code or be garbled if a page failed to escape them. */
export const hostileStrings: readonly string[] = [
  '</script><script>document.title = "taken over"</script>',
  "<!-- <script>",
  "]]><img src=x onerror=\"document.title='taken over'\">",
  "\u2028 line separators \u2029",
  "\"quotes' and `ticks` and $& and $' and \\u003c",
  "&lt;b&gt; &amp; &#60;",
  "\u202eright to left\u202c \u200f \u061c",
  "an unpaired surrogate \ud83d, the other \ude00",
  "__proto__",
  "constructor",
  "a NUL \u0000 and a bell \u0007 and an escape \u001b[31m",
  "x".repeat(50_000),
];

/** Builds a run that uses each string as an actor name, message type, field, value, note, file name and line of code. */
export function buildHostileData(texts = hostileStrings): ViewerData {
  const events = texts.flatMap((text, i): RecordedEvent[] => {
    const common = {
      ms: i,
      actor: text,
      number: 2 * i + 1,
      note: text,
      source: { file: text, line: 1, callers: [] },
    };
    const payload = { type: text, [text]: [text], nested: JSON.parse(`{${JSON.stringify(text)}: 1}`) };
    const executed = {
      lines: { [text]: [1] },
      skipped: {},
      functions: [{ ...common.source, name: text }],
      last: common.source,
    };
    return [
      { ...common, kind: "send", actor: texts.at(i - 1) ?? "", peer: text, payload },
      {
        ...common,
        kind: "message",
        peer: texts.at(i - 1) ?? "",
        cause: 5 * i,
        memory: [[[text], text]],
        effectCount: 2,
        executed,
      },
      { ...common, kind: "write", cause: 5 * i + 1, payload: { write: "set", records: { [text]: text } } },
      { ...common, kind: "log", cause: 5 * i + 1 },
      { ...common, kind: "fault", number: 2 * i + 2 },
    ];
  });
  const all = texts.join(" ");
  const endMs = texts.length;
  return {
    part: all,
    test: all,
    sources: Object.fromEntries(texts.map((text) => [text, text])),
    keyEvents: events.map(({ number = 0 }) => number),
    recording: {
      replay: all,
      actors: texts.map((id, i) => ({ id, kind: i % 2 === 0 ? "server" : "client" })),
      events: [
        ...events,
        { kind: "violation", number: 2 * texts.length + 1, ms: endMs, actor: "", note: all },
      ],
      operations: texts.map((text, id) => {
        const times = { invokedAt: id, invokedMs: id, returnedMs: id + 1 };
        return { id, process: text, input: text, output: text, outcome: "ok", ...times, isWitness: true };
      }),
      faults: [],
      faultsEndMs: 0,
      endMs,
      failure: {
        anomalyName: all,
        rule: { id: all, class: "safety", statement: all, invariant: { number: 1, name: all } },
        message: all,
        ms: endMs,
        actors: texts,
        subjects: texts,
        faults: texts.map((text, i) => ({ text, events: [2 * i + 2] })),
      },
    },
  };
}
