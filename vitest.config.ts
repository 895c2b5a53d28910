import { defineConfig } from "vitest/config";

/**
 * Makes `npx vitest` run the tests that you write next to your exercises. The course's own tests are run by
 * `npm run grade` and, in a clone, by `npm test`.
 */
export default defineConfig({
  test: { root: import.meta.dirname, include: ["exercises/**/*.test.ts"] },
});
