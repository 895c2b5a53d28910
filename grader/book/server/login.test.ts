import { expect, test, vi } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { BookLogin } from "./login.ts";

test("the key on the browser's command line works once, and the printed one until a restart", () => {
  const root = createTestFolder();
  const { key: oldKey } = new BookLogin(root);
  const login = new BookLogin(root);
  const use = vi.fn();
  (login.createPlugin().configureServer as (server: object) => void)({ middlewares: { use } });
  const getStatus = (guess: string) => {
    const writeHead = vi.fn().mockReturnThis();
    use.mock.calls[0]![0]({ url: `/?key=${guess}`, headers: {} }, { writeHead, end() {} });
    return writeHead.mock.calls[0]![0];
  };
  const singleUse = login.createSingleUseKey();
  expect([login.key, singleUse, singleUse, login.key, oldKey].map(getStatus)).toEqual([
    303, 303, 401, 303, 401,
  ]);
});
