import { diffComm } from "node-diff3";
import { useLayoutEffect, useState } from "preact/hooks";
import { readStoredJson } from "#book/client/storage.ts";
import { mergeWork } from "#engine/compiler/merge-work.ts";
import type { WorkbenchModel } from "../use-workbench.ts";
import { exportWork } from "./transfer.ts";
import type { StubUpdate, WorkspaceFiles } from "./workspace-files.ts";

interface NoticeProps {
  readonly workspace: WorkspaceFiles;
  readonly file: string;
}

/** Renders the notices about the reader's files: failed saves, changes from elsewhere, invalid text, and changed stubs. */
export function StorageNotices(model: WorkbenchModel) {
  const { workspace } = model;
  const [, rerender] = useState({});
  useLayoutEffect(() => workspace.onStatusChange(() => rerender({})), []);
  return (
    <div class="notices">
      {(workspace.saver.failure || workspace.isPassUnsaved) && (
        <div role="alert" class="failed">
          {workspace.saver.failure ? (
            <p>
              <b>Not saved.</b> {workspace.saver.failure} Keep this tab open, or download your work.
            </p>
          ) : (
            <p>
              Your browser has no room for a backup of the code that has just passed, so download your work.
            </p>
          )}
          <button type="button" onClick={exportWork}>
            Download
          </button>
        </div>
      )}
      <OldFormatNotice slug={workspace.slug} />
      {[...workspace.saver.conflicts.keys()].map((file) => (
        <OutsideChangeNotice key={file} {...model} file={file} />
      ))}
      {model.file in workspace.saver.invalid && (
        <div role="alert">
          <p>
            <b>{model.file} can't be edited here,</b> because it has bytes that aren't valid UTF-8, which
            saving would destroy. They show as �. Open it in the editor that wrote it, and save it as UTF-8.
          </p>
        </div>
      )}
      {workspace.files.map((file) => {
        const update = workspace.findStubUpdate(file);
        return update && <StubUpdateNotice key={file} workspace={workspace} file={file} update={update} />;
      })}
    </div>
  );
}

/** Editions before 1.0 kept a chapter in one entry. A reader can't choose a host's release, so this also shows the code. */
function OldFormatNotice({ slug }: { readonly slug: string }) {
  const files = Object.entries(readStoredJson(`work/${slug}`) ?? {});
  if (files.length === 0) return null;
  return (
    <div role="status">
      <details>
        <summary>
          <b>Some of your work is in an old format,</b> so copy it from here.
        </summary>
        <pre tabIndex={0}>{files.map(([file, text]) => `// ${file}\n${text}\n`)}</pre>
      </details>
    </div>
  );
}

function OutsideChangeNotice({ workspace, file, navigation, showPanel }: WorkbenchModel) {
  const showDifference = () => {
    navigation.open(file);
    showPanel("outside-change");
  };
  return (
    <div role="status">
      <p>
        <b>{file} was changed elsewhere.</b>
      </p>
      <button type="button" onClick={showDifference}>
        See the difference
      </button>
      <button type="button" onClick={() => workspace.saver.settle(file)}>
        Dismiss
      </button>
    </div>
  );
}

function StubUpdateNotice({ workspace, file, update }: NoticeProps & { readonly update: StubUpdate }) {
  const oldLines = update.oldStub.split("\n");
  const newLines = update.newStub.split("\n");
  const merge = () => mergeWork(workspace.text(file), update.oldStub, update.newStub);
  const apply = async () => {
    const { text, skipped } = merge();
    // The reader may have edited the changed lines since the button was rendered.
    if (skipped.length > 0)
      return alert(`The changes overlap your code in ${file}, so apply any that you need by hand.`);
    if (await workspace.replace(file, text, "before the new edition's changes")) workspace.adoptStub(file);
  };
  const isRemoved = update.newStub === "";
  const canMerge = !isRemoved && merge().skipped.length === 0;
  return (
    <div role="status">
      {isRemoved ? (
        <p>
          <b>This edition of the book has no {file}.</b> Your code is still in the ⋯ menu, so that you can
          move it.
        </p>
      ) : (
        <details>
          <summary>
            <b>This edition of the book changes the stub of {file}.</b>{" "}
            {canMerge
              ? "Your code is unchanged."
              : "The changes overlap your code, so apply any that you need by hand."}
          </summary>
          <pre tabIndex={0}>
            {diffComm(oldLines, newLines).flatMap(({ buffer1 = [], buffer2 = [] }) => [
              ...buffer1.map((line) => <del>{`- ${line}\n`}</del>),
              ...buffer2.map((line) => <ins>{`+ ${line}\n`}</ins>),
            ])}
          </pre>
        </details>
      )}
      {canMerge && (
        <button type="button" onClick={apply}>
          Apply the changes
        </button>
      )}
      <button type="button" onClick={() => workspace.adoptStub(file)}>
        Dismiss
      </button>
    </div>
  );
}
