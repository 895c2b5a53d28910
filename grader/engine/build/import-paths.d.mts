export function locateImport(specifier: string, importer: string, root: string): string;
export function resolveFileImport(importer: string, specifier: string): string | undefined;
