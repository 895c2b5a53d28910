import { RetryNotice } from "../client/retry-notice.tsx";
import { protocolFile } from "./hooks.ts";
import { findLessonPlace, listLessonFiles } from "./lesson.ts";
import { WorkbenchMenu } from "./menu.tsx";
import { formatErrorCount } from "./type-errors.tsx";
import type { WorkbenchModel } from "./use-workbench.ts";

/** Opens a file where the reader left it. If the step edits it too, and they haven't seen it, it opens on that edit. */
function openTab(
  { workspace, navigation, editor, selection: { part, step } }: WorkbenchModel,
  name: string,
): void {
  const isEdited = part.stepFiles?.[step ?? 0]?.includes(name);
  if (!isEdited || editor.current?.hasShown(name)) navigation.open(name);
  else navigation.startAt(findLessonPlace(workspace, { part, step }, name));
}

/** Renders the tabs of the part's files, and the menu. Any other file has a tab only while it is open. */
export function CodeBar(model: WorkbenchModel) {
  const { workspace, file, navigation, language, editor } = model;
  const { status } = language;
  const { origin } = navigation;
  const tabs = [...new Set([...listLessonFiles(model.selection.part), protocolFile, file])];
  const errors = status.kind === "ready" ? model.fileErrors : undefined;
  const retry = () => {
    language.reset();
    editor.current?.checkTypes();
    editor.current?.focus();
  };
  return (
    <>
      <div class="bar">
        <div class="tabs" role="tablist" aria-label="Files">
          {tabs.map((name) => (
            <button
              key={name}
              type="button"
              role="tab"
              aria-selected={name === file}
              onClick={() => openTab(model, name)}
            >
              {name}
            </button>
          ))}
        </div>
        {!workspace.isEditable(file) && <span>Read-only</span>}
        {origin && (
          <button type="button" class="plain" aria-label={`Back to ${origin.file}`} onClick={navigation.back}>
            ← Back
          </button>
        )}
        {errors?.length === 0 && <span class="type-status visually-hidden">No type errors</span>}
        {errors && errors.length > 0 && (
          <button
            type="button"
            class="plain type-status"
            title="Go to the next error (F8)"
            onClick={() => editor.current?.goToNextError()}
          >
            {formatErrorCount(errors)}
          </button>
        )}
        <WorkbenchMenu {...model} otherFiles={model.files.filter((name) => !tabs.includes(name))} />
      </div>
      {status.kind === "failed" && (
        <RetryNotice
          message={`Type checking is unavailable, but you can still edit and grade. ${status.reason}`}
          onRetry={retry}
        />
      )}
    </>
  );
}
