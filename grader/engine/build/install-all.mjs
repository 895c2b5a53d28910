/* Runs before the scripts for linting and type checking, whose tools a learner's install leaves out. */

import { ensurePackages } from "./install-packages.mjs";

const problem = await ensurePackages("all");
if (problem !== undefined) {
  console.error(problem);
  process.exit(2);
}
