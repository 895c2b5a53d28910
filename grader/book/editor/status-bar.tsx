import { RetryNotice } from "../client/retry-notice.tsx";
import type { CodeEditor } from "./code-mirror.ts";
import type { LanguageClient } from "./language/client.ts";
import type { EditorTypeError } from "./language/service.ts";
import type { EditorNavigation } from "./navigation.ts";
import { formatErrorCount } from "./type-errors.tsx";

interface StatusBarProps {
  readonly editor: { readonly current: CodeEditor | undefined };
  readonly language: LanguageClient;
  readonly navigation: EditorNavigation;
  readonly isReadOnly: boolean;
  readonly fileErrors: readonly EditorTypeError[] | undefined;
}

/** Renders the line below the code: the way back from a definition, the state of type checking, and Find. */
export function StatusBar({ editor, language, navigation, isReadOnly, fileErrors }: StatusBarProps) {
  const { status } = language;
  const { origin, place, references } = navigation;
  const errors = status.kind === "ready" ? fileErrors : undefined;
  const retry = () => {
    language.reset();
    editor.current?.checkTypes();
    editor.current?.focus();
  };
  return (
    <>
      {status.kind === "failed" && (
        <RetryNotice
          message={`Type checking is unavailable, but you can still edit and grade. ${status.reason}`}
          onRetry={retry}
        />
      )}
      <div class="status-bar">
        {origin && (
          <button type="button" onClick={navigation.back}>
            ← Back{origin.file !== place.file && ` to ${origin.file}`}
          </button>
        )}
        {isReadOnly && <span>Read-only</span>}
        {place.file in references && (
          <button type="button" onClick={navigation.close}>
            Close this file
          </button>
        )}
        <span class="type-status">
          {status.kind === "loading" && "Loading TypeScript…"}
          {errors?.length === 0 && "No type errors"}
          {errors && errors.length > 0 && (
            <button
              type="button"
              title="Go to the next error (F8)"
              onClick={() => editor.current?.goToNextError()}
            >
              {formatErrorCount(errors)}
            </button>
          )}
        </span>
        <button type="button" onClick={() => editor.current?.openSearch()}>
          {isReadOnly ? "Find" : "Find and replace"}
        </button>
      </div>
    </>
  );
}
