declare module "virtual:project-files" {
  export const projectFiles: { readonly [path: string]: string };
}

declare module "virtual:postgres-files" {
  /** The addresses of PGlite's binary files. site/postgres-plugin.ts provides them. */
  export const urls: Readonly<Record<"pglite.wasm" | "initdb.wasm" | "pglite.data", string>>;
  export const totalBytes: number;
}
