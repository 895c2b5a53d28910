/** The name of the package that `npm run build:testing` builds. */
export const packageName = "workbook-testing";

/** The names by which a node's module may import this library, from the package or inside the workbook. */
export const libraryNames: readonly string[] = [
  packageName,
  `${packageName}/async`,
  "#lib/testing",
  "#testing/async.ts",
];
