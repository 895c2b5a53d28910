import { describe, expect, inject, test } from "vitest";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { type GradeOptions, Grader } from "../grader.ts";
import { WorkerPool } from "../worker-pool.ts";
import { checkSandbox } from "./doctor.ts";
import { checkSandboxSupport, createSandboxCommand } from "./launch.ts";

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the sandbox tests: ${unsupportedReason}`);

describe.skipIf(unsupportedReason !== undefined)("in a sandbox", () => {
  test("no escape succeeds", async () => {
    expect((await checkSandbox()).filter(({ failure }) => failure !== "")).toEqual([]);
  });

  test("no escape succeeds where /proc/sys is read-only, as in a container", () => {
    const script = 'mount --bind -o ro /proc/sys /proc/sys && exec "$0" grader/cli.mjs class doctor';
    const args = ["--map-root-user", "--mount", "sh", "-c", script, process.execPath];
    const { status, stdout, stderr } = runProcessSync("unshare", args, { cwd: projectRoot });
    expect(status, stdout + stderr).toBe(0);
  });

  test("the seccomp filter alone blocks a new user namespace", async () => {
    const { seccompFilter: filter } = await createSandboxCommand();
    const script = 'exec bwrap --unshare-user --ro-bind / / "$@" unshare --user true 3<"$0"';
    const getStderr = (...options: string[]) =>
      runProcessSync("sh", ["-c", script, filter, ...options]).stderr;
    expect(getStderr()).toBe("");
    expect(getStderr("--seccomp", "3")).toMatch(/^unshare: /);
  });

  // The filter blocks sockets too, and would hide a mistake in the namespaces.
  test("no escape to the network succeeds without the seccomp filter", async () => {
    const command = await createSandboxCommand("escapes");
    const args = command.args.toSpliced(command.args.indexOf("--seccomp"), 2);
    const results = await checkSandbox({ ...command, args });
    const network = results.filter(({ guarantee }) => /network|socket/.test(guarantee));
    expect(network.map(({ failure }) => failure)).toEqual(["", ""]);
  });

  test("every attempt escapes when there is no sandbox", async () => {
    const command = await createSandboxCommand("escapes");
    const program = command.args[command.args.indexOf("/main.cjs") - 1] as string;
    const unsandboxedCommand = { ...command, command: process.execPath, args: [program] };
    expect(
      (await checkSandbox(unsandboxedCommand)).filter(({ failure }) => failure !== "the escape succeeded"),
    ).toEqual([]);
  });

  test("every check fails if the sandbox doesn't start", async () => {
    const command = { ...(await createSandboxCommand("escapes")), command: "/bin/false" };
    expect((await checkSandbox(command)).filter(({ failure }) => failure === "")).toEqual([]);
  });

  // A few runs are enough: sandboxed runs are slow, and they all exercise the same protocol.
  const runs = 3;

  async function expectSameVerdict(options: GradeOptions): Promise<void> {
    const unsandboxed = await Grader.open();
    const sandboxed = await Grader.open({
      pool: await WorkerPool.open(projectRoot, { sandbox: await createSandboxCommand() }),
    });
    try {
      expect(await sandboxed.grade(options)).toEqual(await unsandboxed.grade(options));
    } finally {
      await Promise.all([unsandboxed.close(), sandboxed.close()]);
    }
  }

  const sample = ["11-paxos"];
  test.each(inject("tier") === "full" ? listChapters(projectRoot) : sample)(
    "the solution of %s gets the same verdict as without a sandbox",
    (chapter) => expectSameVerdict({ chapter, overlay: [`${projectRoot}/solutions/${chapter}`], runs }),
  );

  // The first reads too much from disk, which isn't visible as an effect; the exploit corpus has a second such case.
  // The second sends to a node that doesn't exist, which only the worker can detect. The third is called thousands of times.
  test.each([
    ["15-htap", "15.3", "reads-all-columns"],
    ["18-from-one-node-to-many", "18.1", "hard-coded-store-ids"],
    ["16-nosql-models", "16.1", "two-suffixes"],
  ])("the wrong answer %s, %s, %s gets the same verdict as without a sandbox", (chapter, part, name) =>
    expectSameVerdict({
      chapter,
      parts: [part],
      overlay: buildVariantOverlay(projectRoot, chapter, name),
      runs,
    }),
  );
});
