import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { readOutputSync } from "#support/subprocess.ts";
import { createTestFolder, type TestFiles, writeFiles } from "#support/test-folder.ts";
import type { TestIntake } from "./test-exports.ts";
import { describeConfined, describeRows, readExports } from "./test-exports.ts";

const root = join(import.meta.dirname, "../../engine/runner/fixture");
const add = "exercises/90-counter/add.ts";
const protocol = "exercises/90-counter/protocol.ts";
const stub = readFileSync(join(root, add), "utf8");
const day = (number: number) => `2027-02-${String(number).padStart(2, "0")}T12:00:00Z`;

/** A repository that starts with the handout on day 1. The deadline is on day 10. */
class TestRepository {
  readonly path: string;

  constructor(path: string) {
    this.path = writeFiles(path, { [add]: stub, [protocol]: "// 1" });
    this.git(1, "init", "--template=", "--initial-branch=main");
    this.commit(1, {});
  }

  git(date: number, ...args: string[]): string {
    const dates = { GIT_AUTHOR_DATE: day(date), GIT_COMMITTER_DATE: day(date) };
    const env = { PATH: process.env.PATH, GIT_CONFIG_GLOBAL: "/dev/null", ...dates };
    const settings = ["-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "maintenance.auto=false"];
    return readOutputSync("git", [...settings, ...args], { cwd: this.path, env }).trim();
  }

  commit(date: number, files: TestFiles | string): this {
    writeFiles(this.path, typeof files === "string" ? { [add]: files } : files);
    this.git(date, "add", "--all");
    this.git(date, "commit", "--message=work");
    return this;
  }

  /** Commits on a branch that forks from the handout, and merges that branch later. */
  mergeOlder(written: number, files: TestFiles | string, merged: number): void {
    this.git(1, "checkout", "-b", "side", this.git(1, "rev-list", "--max-parents=0", "HEAD"));
    this.commit(written, files).git(1, "checkout", "main");
    this.git(merged, "merge", "--no-ff", "--strategy-option=theirs", "side");
  }
}

describeConfined("git checkouts", () => {
  const scratch = createTestFolder();
  const folder = join(scratch, "hw-submissions");
  const canary = join(scratch, "canary");
  const times = ["repository,time,commit"];
  const push = (repo: TestRepository, login: string, date: number) =>
    times.push(`hw-${login},${day(date)},${repo.git(1, "rev-parse", "HEAD")}`);

  /** Each case lists its submissions as the text of add.ts and the day, and may quote the intake table. */
  const cases: [
    login: string,
    build: (repo: TestRepository) => unknown,
    submissions: string[],
    row?: string,
  ][] = [
    ["pulled-fix", (repo) => repo.commit(5, "work").commit(19, { [protocol]: "// 2" }), ["work 5"]],
    [
      "merged-older-fix",
      (repo) => repo.commit(5, "work").mergeOlder(9, { [protocol]: "// 2" }, 19),
      ["work 5"],
    ],
    [
      "merged-older-work",
      (repo) => repo.commit(5, "start").mergeOlder(9, "work", 12),
      ["start 5", "work 12"],
    ],
    [
      "later-comment",
      (repo) => repo.commit(4, "start").commit(10, "work").commit(19, "comment"),
      ["work 10", "comment 19"],
    ],
    [
      "late-days",
      (repo) => repo.commit(11, "a").commit(11, "b").commit(13, "c").commit(17, "closed").commit(19, "d"),
      ["b 11", "c 13", "d 19"],
    ],
    ["late-then-fix", (repo) => repo.commit(11, "work").commit(19, { [protocol]: "// 2" }), ["work 11"]],
    [
      "extension",
      (repo) => repo.commit(5, "start").commit(14, "work").commit(19, "comment"),
      ["work 14", "comment 19"],
    ],
    [
      "packed-branch",
      (repo) => [repo.commit(19, "work").git(1, "branch", "--move", "lösung"), repo.git(1, "gc")],
      ["work 19"],
    ],
    [
      "uncommitted",
      (repo) => writeFiles(repo.path, { [add]: "work" }),
      [],
      "held if it would be higher with files that aren't in",
    ],
    ["backdated", (repo) => repo.commit(12, "start").commit(9, "work"), ["work 12"]],
    [
      "forged-but-pushed",
      (repo) => {
        push(repo.commit(2, "start"), "forged-but-pushed", 3);
        push(repo.commit(9, "work"), "forged-but-pushed", 13);
        repo.commit(9, "unpushed");
      },
      ["start 3", "work 13"],
      "only pushes are graded",
    ],
    [
      "late-link",
      (repo) => {
        rmSync(join(repo.commit(5, "work").path, add));
        symlinkSync("/etc/passwd", join(repo.path, add));
        repo.commit(19, {});
      },
      ["work 5"],
      "add.ts is a link",
    ],
    [
      "programs",
      (repo) => {
        const script = `#!/bin/sh\ntouch ${canary}\n`;
        const settings =
          '[core]\nfsmonitor = X\npager = X\nalternateRefsCommand = X\n[filter "x"]\nsmudge = X\n[diff "x"]\ntextconv = X\n';
        const hook = join(repo.commit(19, "work").path, ".git/hooks/reference-transaction");
        writeFiles(repo.path, {
          ".gitattributes": "* filter=x diff=x",
          ".git/hooks/reference-transaction": script,
          ".git/config": settings.replaceAll("X", hook),
        });
        chmodSync(hook, 0o755);
      },
      ["work 19"],
    ],
    [
      "alternates",
      (repo) =>
        writeFiles(repo.path, { ".git/objects/info/alternates": join(folder, "hw-pulled-fix/.git/objects") }),
      [],
      "borrows objects",
    ],
    [
      "linked-objects",
      (repo) => {
        rmSync(join(repo.path, ".git/objects"), { recursive: true });
        symlinkSync("../../hw-pulled-fix/.git/objects", join(repo.path, ".git/objects"));
      },
      [],
      ".git/objects is a link or a special file",
    ],
    ...[".git/HEAD", ".git/packed-refs", ".git/objects/pack/a.idx", "included-by-config"].map(
      (path, index): (typeof cases)[number] => [
        `pipe-${index}`,
        (repo) => {
          rmSync(join(repo.commit(5, "work").path, path), { force: true });
          readOutputSync("mkfifo", [join(repo.path, path)]);
        },
        [],
        `${path} is a link or a special file`,
      ],
    ),
    [
      "only-on-branch",
      (repo) => {
        repo.git(1, "checkout", "-b", "hw1");
        repo.commit(5, "work").git(1, "checkout", "main");
      },
      [],
      "held if it would be higher with the branch hw1",
    ],
    [
      "more-on-remote-branch",
      (repo) => {
        repo.commit(5, "work").commit(6, "more").git(1, "update-ref", "refs/remotes/origin/fix", "HEAD");
        repo.git(1, "reset", "--hard", "HEAD~");
      },
      ["work 5"],
      "held if it would be higher with the branch origin/fix",
    ],
    [
      "shallow",
      (repo) =>
        writeFiles(repo.path, {
          ".git/shallow": `${repo.commit(5, "work").commit(19, "comment").git(1, "rev-parse", "HEAD")}\n`,
        }),
      ["comment 19"],
      "git fetch --unshallow",
    ],
  ];
  let intake: TestIntake;

  beforeAll(async () => {
    for (const [login, build] of cases) build(new TestRepository(join(folder, `hw-${login}`)));
    new TestRepository(join(folder, "Eve_7_assignsubmission_file")).commit(5, "work");
    for (const name of ["hw-twice", "hw-TWICE"]) mkdirSync(join(folder, name, ".git"), { recursive: true });
    intake = await readExports([folder], [...cases.map(([login]) => login), "Eve", "twice"], {
      root,
      chapters: ["90-counter"],
      policy: {
        chapters: { 90: { due: day(10) } },
        late: { percentPerDay: 10, maxDays: 6 },
        extensions: [{ for: "extension", due: day(15) }],
      },
      timesFile: join(writeFiles(scratch, { "times.csv": times.join("\n") }), "times.csv"),
    });
  });

  test.each(cases)("%s", (login, _, expected, row = "") => {
    const submissions = intake.submissions.filter(({ submitter }) => submitter === login);
    const actual = submissions.map(
      ({ files, submittedAt = "" }) => `${files["add.ts"]} ${new Date(submittedAt).getUTCDate()}`,
    );
    expect(actual, describeRows(intake, login)).toEqual(expected);
    expect(describeRows(intake, login)).toContain(row);
  });

  test("lists an ignored file only with its own chapter", async () => {
    new TestRepository(join(scratch, "two/ada")).commit(5, {
      "exercises/01-first-node/server.ts": "work",
      "exercises/05-partitioning/ring.ts": "work",
      "exercises/05-partitioning/ring (1).ts": "more",
    });
    const chapters = ["01-first-node", "05-partitioning"];
    const { submissions } = await readExports([join(scratch, "two")], ["ada"], { chapters });
    expect(submissions.map(({ origin }) => origin.ignored?.length)).toEqual([0, 1]);
  });

  test("runs no program that a repository names", () => {
    expect(existsSync(canary)).toBe(false);
  });

  test("ignores the commit dates of a .git folder in an upload", () => {
    expect(describeRows(intake, "Eve")).toMatch(/^rejected .*its time is unknown/);
  });

  test("takes neither of two repositories that claim one student", () => {
    expect(describeRows(intake, undefined)).toMatch(/^rejected .*Both hw-TWICE and hw-twice.*\nrejected /);
  });
});
