import { checkSandbox } from "#engine/runner/sandbox/doctor.ts";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import { parseArguments } from "../args.ts";

/** Checks each of the sandbox's guarantees on this machine. */
export async function command(args: string[]): Promise<number> {
  parseArguments("class doctor", args, {}, 0);
  const unsupportedReason = checkSandboxSupport();
  if (unsupportedReason) {
    console.log(unsupportedReason);
    return 2;
  }
  const checks = await checkSandbox();
  for (const { guarantee, failure } of checks)
    console.log(failure === "" ? `✓ ${guarantee}.` : `✗ ${guarantee}: ${failure}.`);
  const failureCount = checks.filter(({ failure }) => failure !== "").length;
  if (failureCount === 0)
    console.log("The sandbox is secure, so `npm run class grade` can run untrusted code here.");
  else console.log("The sandbox is not secure, so `npm run class grade` won't run on this machine.");
  return failureCount === 0 ? 0 : 2;
}
