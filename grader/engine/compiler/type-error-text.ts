/** Removes TypeScript's suggestion to install @types/node, since exercises are meant to have no access to Node. */
export function removeInstallAdvice(text: string): string {
  return text.replace(/ Do you need to .*$/, "");
}
