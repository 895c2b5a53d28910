import MarkdownIt from "markdown-it";
import ts from "typescript-js";
import { findTraps, trapOptions } from "#engine/compiler/traps/find-traps.ts";
import type { TrapWarning } from "#engine/compiler/traps/warning.ts";
import { removeInstallAdvice } from "#engine/compiler/type-error-text.ts";
import type { FileContents } from "../storage/file-storage.ts";

/** A position in a file. A file of the chapter is named like "server.ts", and any other like "lib/sim/node.ts". */
export interface FileOffset {
  readonly file: string;
  readonly offset: number;
}

/** A range of offsets in a file. */
export interface OffsetRange {
  readonly from: number;
  readonly to: number;
}

/** A syntax or type error. Lines are numbered from 1. */
export interface EditorTypeError extends OffsetRange {
  readonly file: string;
  readonly line: number;
  readonly message: string;
  readonly isSyntaxError: boolean;
}

/** A declaration, split into tokens such as keywords and names, and its doc comment as safe HTML. */
export interface SymbolDescription {
  readonly tokens: readonly { readonly text: string; readonly kind: string }[];
  readonly html: string;
}

/** A name that can be inserted. If it has to be imported first, `origin` says from where. */
export interface CompletionName {
  readonly name: string;
  readonly origin?: ts.CompletionEntryData | undefined;
}

/** The names that can be inserted at a position. They replace the text that starts at `from`, if it is set. */
export interface CompletionList {
  readonly from: number | undefined;
  readonly entries: readonly (CompletionName & { readonly kind: string; readonly rank: number })[];
}

/** The place where a symbol is declared, with the text of that file. */
export interface SymbolDefinition extends FileOffset {
  readonly text: string;
}

// Comments can come from someone else's archive, so they may not contain HTML or anything that makes a request.
const markdown = new MarkdownIt({ html: false }).disable(["image", "link", "autolink", "reference"]);

/** The modules that are loaded even if no file imports them, so that `console` is declared and their names complete. */
const libraryPaths = ["/lib/exercise/index.ts", "/lib/sim/index.ts"];

const completionPreferences: ts.UserPreferences = {
  includeCompletionsForModuleExports: true,
  // The grader accepts only #lib/…, #protocol/…, layers and the chapter's own files, whose index.ts would form a cycle.
  autoImportSpecifierExcludeRegexes: ["^(?!#lib/[a-z]+$|#protocol/|#work/|\\./(?!index\\.|protocol\\.))"],
};

/** Answers the editor's questions about one chapter's code, using TypeScript's language service on files in memory. */
export class ChapterLanguageService {
  readonly #folder: string;
  readonly #files = new Map<string, { readonly text: string; readonly version: number }>();
  readonly #service: ts.LanguageService;
  readonly #trapService: ts.LanguageService;
  #chapterPaths: string[] = [];

  constructor(projectFiles: FileContents, slug: string) {
    this.#folder = `/exercises/${slug}/`;
    for (const [path, text] of Object.entries(projectFiles)) this.#write(`/${path}`, text);
    const readFile = (path: string) => this.#files.get(path)?.text;
    const { compilerOptions } = JSON.parse(readFile("/tsconfig.json") ?? "");
    const { options, errors } = ts.convertCompilerOptionsFromJson(compilerOptions, "/");
    if (errors[0]) throw new Error(`tsconfig.json: ${formatMessage(errors[0])}`);
    const host: ts.LanguageServiceHost = {
      getCompilationSettings: () => options,
      getCurrentDirectory: () => "/",
      getDefaultLibFileName: () => "/typescript/lib.d.ts",
      getScriptFileNames: () => [...this.#chapterPaths, ...libraryPaths, `${this.#folder}protocol.ts`],
      getScriptVersion: (path) => String(this.#files.get(path)?.version),
      getScriptSnapshot: (path) => {
        const text = readFile(path);
        return text === undefined ? undefined : ts.ScriptSnapshot.fromString(text);
      },
      useCaseSensitiveFileNames: () => true,
      fileExists: (path) => this.#files.has(path),
      readFile,
    };
    // With one registry, the two services parse each file only once.
    const registry = ts.createDocumentRegistry(true, "/");
    this.#service = ts.createLanguageService(host, registry);
    const getCompilationSettings = () => ({ ...options, ...trapOptions });
    this.#trapService = ts.createLanguageService({ ...host, getCompilationSettings }, registry);
  }

  /** Sets the chapter's files. Only those that have changed are parsed again. */
  update(files: FileContents): void {
    this.#chapterPaths = Object.keys(files).map((file) => this.#toPath(file));
    for (const [file, text] of Object.entries(files)) this.#write(this.#toPath(file), text);
  }

  /** Returns the errors in the given files. Like tsc, it omits a file's type errors if the file doesn't parse. */
  listErrors(files: readonly string[]): EditorTypeError[] {
    return files.flatMap((file) => {
      const path = this.#toPath(file);
      const syntaxErrors = this.#service.getSyntacticDiagnostics(path);
      const errors = syntaxErrors.length > 0 ? syntaxErrors : this.#service.getSemanticDiagnostics(path);
      return errors.map((error) => {
        const { start: from = 0, length = 0 } = error;
        const line = (error.file?.getLineAndCharacterOfPosition(from).line ?? 0) + 1;
        return {
          file,
          line,
          from,
          to: from + length,
          message: formatMessage(error),
          isSyntaxError: errors === syntaxErrors,
        };
      });
    });
  }

  /** Returns the language traps in the given files of the chapter, and in those that they import. */
  listWarnings(files: readonly string[]): TrapWarning[] {
    const program = this.#trapService.getProgram();
    const warnings = program
      ? findTraps(
          program,
          files.map((file) => this.#toPath(file)),
        )
      : [];
    return warnings.map((warning) => ({ ...warning, file: warning.file.slice(this.#folder.length) }));
  }

  listCompletions({ file, offset }: FileOffset): CompletionList {
    const info = this.#service.getCompletionsAtPosition(this.#toPath(file), offset, completionPreferences);
    const entries = (info?.entries ?? []).map(({ name, kind, sortText, data }) => {
      return { name, origin: data, kind, rank: Number.parseInt(sortText, 10) || 0 };
    });
    return { from: info?.optionalReplacementSpan?.start, entries };
  }

  describeCompletion(completion: FileOffset & CompletionName): SymbolDescription | undefined {
    const details = this.#getCompletionDetails(completion);
    return details && { tokens: details.displayParts, html: renderDocComment(details) };
  }

  /** Returns the edits that import a completed name, by extending an import or by adding one. */
  listImportEdits(completion: FileOffset & CompletionName): (OffsetRange & { readonly insert: string })[] {
    const changes = this.#getCompletionDetails(completion)?.codeActions?.[0]?.changes[0]?.textChanges ?? [];
    return changes.map(({ span, newText }) => ({
      from: span.start,
      to: ts.textSpanEnd(span),
      insert: newText,
    }));
  }

  describeSymbol({ file, offset }: FileOffset): (SymbolDescription & OffsetRange) | undefined {
    const info = this.#service.getQuickInfoAtPosition(this.#toPath(file), offset);
    if (!info) return undefined;
    const { start, length } = info.textSpan;
    return { from: start, to: start + length, tokens: info.displayParts ?? [], html: renderDocComment(info) };
  }

  /** Describes the call that surrounds a position. The current parameter's tokens have the kind "active". */
  describeCall({ file, offset }: FileOffset): SymbolDescription | undefined {
    const help = this.#service.getSignatureHelpItems(this.#toPath(file), offset, {});
    const item = help?.items[help.selectedItemIndex];
    if (!help || !item) return undefined;
    const active = item.isVariadic
      ? Math.min(help.argumentIndex, item.parameters.length - 1)
      : help.argumentIndex;
    const parameters = item.parameters.flatMap(({ displayParts }, i) => [
      ...(i > 0 ? item.separatorDisplayParts : []),
      ...(i === active ? [{ text: ts.displayPartsToString(displayParts), kind: "active" }] : displayParts),
    ]);
    return { tokens: [...item.prefixDisplayParts, ...parameters, ...item.suffixDisplayParts], html: "" };
  }

  findDefinition({ file, offset }: FileOffset): SymbolDefinition | undefined {
    const [definition] = this.#service.getDefinitionAtPosition(this.#toPath(file), offset) ?? [];
    const text = definition && this.#files.get(definition.fileName)?.text;
    if (!definition || text === undefined) return undefined;
    const { fileName, textSpan } = definition;
    const prefix = fileName.startsWith(this.#folder) ? this.#folder : "/";
    return { file: fileName.slice(prefix.length), offset: textSpan.start, text };
  }

  #getCompletionDetails({ file, offset, name, origin }: FileOffset & CompletionName) {
    return this.#service.getCompletionEntryDetails(
      this.#toPath(file),
      offset,
      name,
      { ...ts.getDefaultFormatCodeSettings("\n"), indentSize: 2 },
      origin?.moduleSpecifier,
      completionPreferences,
      origin,
    );
  }

  #toPath(file: string): string {
    return (file.includes("/") ? "/" : this.#folder) + file;
  }

  #write(path: string, content: string): void {
    // CodeMirror counts every line break as one character, and both sides must agree on offsets.
    const text = content.replace(/\r\n?/g, "\n");
    const old = this.#files.get(path);
    if (text !== old?.text) this.#files.set(path, { text, version: (old?.version ?? 0) + 1 });
  }
}

function formatMessage({ messageText }: ts.Diagnostic): string {
  return removeInstallAdvice(ts.flattenDiagnosticMessageText(messageText, "\n"));
}

function renderDocComment({
  documentation,
  tags = [],
}: Pick<ts.QuickInfo, "documentation" | "tags">): string {
  const paragraphs = tags.map(({ name, text }) => {
    const body = ts.displayPartsToString(text);
    if (name !== "example") return `*@${name}* ${body}`;
    return body.includes("```") ? body : `\`\`\`\n${body}\n\`\`\``;
  });
  const text = [ts.displayPartsToString(documentation), ...paragraphs].join("\n\n");
  return markdown.render(text.replace(/\{@link ([^}]+?) ?\}/g, "`$1`"));
}
