import { checkSandbox } from "../../runner/sandbox/doctor.ts";
import { checkSandboxSupport } from "../../runner/sandbox/launch.ts";
import { parseArguments } from "../args.ts";

/** For instructors: says of each promise of the sandbox whether it is kept here. */
export async function command(args: string[]): Promise<number> {
  parseArguments("doctor", args, {}, 0);
  const lacks = checkSandboxSupport();
  if (lacks) {
    console.log(lacks);
    return 2;
  }
  const findings = await checkSandbox();
  for (const { guarantee: promise, failure: why } of findings)
    console.log(why === "" ? `✓ ${promise}.` : `✗ ${promise}: ${why}.`);
  const escaped = findings.filter(({ failure: why }) => why !== "").length;
  if (escaped === 0) console.log("The sandbox holds: `npm run grade:class` can grade strangers' work here.");
  else console.log("The sandbox doesn't hold, so `npm run grade:class` gives no grades here.");
  return escaped === 0 ? 0 : 2;
}
