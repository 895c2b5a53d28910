import { spawnSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { buildVariantOverlay } from "../../variants/variants.ts";
import { type GradeOptions, Grader } from "../grader.ts";
import { WorkerPool } from "../worker-pool.ts";
import { checkSandbox } from "./doctor.ts";
import { checkSandboxSupport, createSandboxCommand } from "./launch.ts";

const lacks = checkSandboxSupport();
if (lacks) console.log(`The sandboxes were skipped: ${lacks}`);

describe.skipIf(lacks !== undefined)("in a sandbox", () => {
  test("no escape succeeds", async () => {
    expect((await checkSandbox()).filter(({ failure: why }) => why !== "")).toEqual([]);
  });

  test("no escape succeeds where /proc/sys is read-only, as in a container", () => {
    const script = 'mount --bind -o ro /proc/sys /proc/sys && exec "$0" grader/cli.mjs doctor';
    const args = ["--map-root-user", "--mount", "sh", "-c", script, process.execPath];
    const { status, stdout, stderr } = spawnSync("unshare", args, { cwd: projectRoot, encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
  });

  test("the filter alone refuses a new user namespace", async () => {
    const { seccompFilter: filter } = await createSandboxCommand();
    const script = 'exec bwrap --unshare-user --ro-bind / / "$@" unshare --user true 3<"$0"';
    const complaint = (...options: string[]) =>
      spawnSync("sh", ["-c", script, filter, ...options], { encoding: "utf8" }).stderr;
    expect(complaint()).toBe("");
    expect(complaint("--seccomp", "3")).toMatch(/^unshare: /);
  });

  test("each escape is a real one: where no sandbox is, it succeeds", async () => {
    const launch = await createSandboxCommand("probes");
    const program = launch.args[launch.args.indexOf("/work.cjs") - 1] as string;
    const bare = { ...launch, command: process.execPath, args: [program] };
    expect((await checkSandbox(bare)).filter(({ failure: why }) => why !== "the escape succeeded")).toEqual(
      [],
    );
  });

  test("a sandbox that does not start keeps no promise", async () => {
    const launch = { ...(await createSandboxCommand("probes")), command: "/bin/false" };
    expect((await checkSandbox(launch)).filter(({ failure: why }) => why === "")).toEqual([]);
  });

  // Few runs: each event has to cross, and what crosses is the same in all of them.
  const seeds = 3;

  async function isJudgedAlike(options: GradeOptions): Promise<void> {
    const home = await Grader.open();
    const away = await Grader.open({
      pool: await WorkerPool.open(projectRoot, { sandbox: await createSandboxCommand() }),
    });
    try {
      expect(await away.grade(options)).toEqual(await home.grade(options));
    } finally {
      await Promise.all([home.close(), away.close()]);
    }
  }

  test.each(listChapters(projectRoot))(
    "the solution of %s gets the verdict that it gets at home",
    (chapter) => isJudgedAlike({ chapter, overlay: [`${projectRoot}/solutions/${chapter}`], runs: seeds }),
  );

  // Two read too much from a disk, which no effect tells. The third sends to a node that only the fork knows to be missing.
  test.each([
    ["15-htap", "15.3", "reads-all-columns"],
    ["16-nosql-models", "16.6", "no-filter"],
    ["18-from-one-node-to-many", "18.3", "stores-by-the-names-of-phases"],
  ])("the wrong answer %s, %s, %s gets the verdict that it gets at home", (chapter, part, name) =>
    isJudgedAlike({
      chapter,
      parts: [part],
      overlay: buildVariantOverlay(projectRoot, chapter, name),
      runs: seeds,
    }),
  );
});
