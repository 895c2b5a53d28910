import { type ChapterVerdict, findNextPart } from "../../runner/score.ts";

interface NextStepProps {
  readonly verdict: ChapterVerdict;
  onGoTo(where: string): void;
  onMoveOn(): void;
}

/** After full marks, links to the next part or, at the end of the chapter, to the next page of the book. */
export function NextStep({ verdict, onGoTo, onMoveOn }: NextStepProps) {
  const required = verdict.parts.filter(({ rubric }) => !rubric.stretch);
  if ((required.length > 0 ? required : verdict.parts).some(({ status }) => status !== "passed")) return null;
  const part = findNextPart(verdict);
  const section = part && document.querySelector(`h2[id^="${part.part.replace(".", "")}-"]`);
  const page = document.querySelector<HTMLAnchorElement>("a[rel=next]");
  return (
    <p class="next-step">
      <strong>Full marks.</strong>{" "}
      {part ? (
        <a
          href={`#${section?.id ?? ""}`}
          onClick={() => {
            onGoTo(`${part.file}:1`);
            onMoveOn();
          }}
        >
          Next: {part.part} {part.title}
          {part.stretch && " (stretch)"}
        </a>
      ) : (
        page && <a href={page.href}>Next: {page.lastChild?.textContent}</a>
      )}
    </p>
  );
}
