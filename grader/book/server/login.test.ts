import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { release } from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { BookLogin } from "./login.ts";

/** Serves only the login, and returns a function that tries a key on it. */
async function serve(login: BookLogin) {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close().closeAllConnections());
  const middlewares = { use: (handler: () => void) => server.on("request", handler) };
  (login.createPlugin().configureServer as (server: object) => void)({ middlewares });
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return async (key: string) =>
    (await fetch(`http://127.0.0.1:${port}/?key=${key}`, { redirect: "manual" })).status;
}

test("the key on the browser's command line works once, and the printed one until a restart", async () => {
  const root = createTestFolder();
  const { key: oldKey } = new BookLogin(root);
  const login = new BookLogin(root);
  const getStatus = await serve(login);
  const singleUse = login.createSingleUseKey();
  const statuses: number[] = [];
  for (const key of [login.key, singleUse, singleUse, login.key, oldKey]) statuses.push(await getStatus(key));
  expect(statuses).toEqual([303, 303, 401, 303, 401]);
});

test.runIf(process.platform === "linux" && !/microsoft/i.test(release()))(
  "on Linux, another user can neither use the browser's key nor use it up",
  async () => {
    const login = new BookLogin(createTestFolder());
    const getStatus = await serve(login);
    const singleUse = login.createSingleUseKey();
    const uid = process.getuid!();
    const getuid = vi.spyOn(process as { getuid(): number }, "getuid").mockReturnValue(uid + 1);
    onTestFinished(() => getuid.mockRestore());
    expect([await getStatus(singleUse), await getStatus(login.key)]).toEqual([401, 303]);
    getuid.mockRestore();
    expect(await getStatus(singleUse)).toBe(303);
  },
);
