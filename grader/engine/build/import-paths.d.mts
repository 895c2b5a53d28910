export function expandGraderPrefix(specifier: string): string | undefined;
export function resolveFileImport(importer: string, specifier: string): string | undefined;
