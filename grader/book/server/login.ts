/*
 * Keeps the other users of this machine out of the book's server, which writes code that the learner will run. As in Jupyter,
 * the printed address carries a key, and the browser that opens it gets a cookie.
 */

import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { release } from "node:os";
import type { Connect, Plugin } from "vite";
import { createSecret, isSameSecret } from "#support/secrets.ts";

/** Browsers keep no cookie for longer than 400 days. */
const cookieSeconds = 400 * 24 * 60 * 60;

/** The login of one run of the server. The key ends with the run, since an open page sends it to whoever takes the port next. */
export class BookLogin {
  readonly key: string = createSecret();
  /** The name and value of the cookie. Every port of a host gets the same cookies, so each workbook has its own name. */
  readonly cookie: string;
  #singleUseKey: string | undefined;

  constructor(root: string) {
    this.cookie = `workbook-${hash("sha256", root).slice(0, 8)}=${this.key}`;
  }

  /** Returns a key for the browser's command line, which other users can list for as long as the browser runs. */
  createSingleUseKey(): string {
    this.#singleUseKey = createSecret();
    return this.#singleUseKey;
  }

  /** Creates the plugin that refuses strangers. It must come before those that serve anything. */
  createPlugin(): Plugin {
    return {
      name: "workbook:login",
      configureServer: ({ middlewares, httpServer }) => {
        middlewares.use(this.#requireLogin);
        httpServer?.prependListener("upgrade", (request, socket) => {
          if (!this.#hasCookie(request)) socket.destroy();
        });
      },
    };
  }

  readonly #requireLogin: Connect.NextHandleFunction = (request, response, next) => {
    const [, key] = /^\/\?key=(\w+)$/.exec(request.url ?? "") ?? [];
    const isAllowed = (key !== undefined && this.#redeem(key, request.socket)) || this.#hasCookie(request);
    if (!isAllowed) {
      response.writeHead(401, { "content-type": "text/plain; charset=utf-8" });
      return void response.end("Open the whole address that npm start printed, including its key.\n");
    }
    if (key === undefined) return next();
    const cookie = `${this.cookie}; Max-Age=${cookieSeconds}; Path=/; HttpOnly; SameSite=Lax`;
    // The redirect takes the key out of the address bar.
    response.writeHead(303, { "set-cookie": cookie, location: "/" }).end();
  };

  #redeem(key: string, socket: Socket): boolean {
    if (this.#singleUseKey === undefined || !isSameSecret(key, this.#singleUseKey))
      return isSameSecret(key, this.key);
    if (!mayBeOurBrowser(socket)) return false;
    this.#singleUseKey = undefined;
    return true;
  }

  #hasCookie({ headers }: IncomingMessage): boolean {
    return (headers.cookie ?? "").split(/; */).some((cookie) => isSameSecret(cookie, this.cookie));
  }
}

/**
 * On Linux, every user can read the browser's command line, so this checks that the other end of a connection is ours.
 * Under WSL, the browser runs in Windows, so its end isn't in the table.
 */
function mayBeOurBrowser({ remoteAddress, remotePort = 0, localPort = 0 }: Socket): boolean {
  if (process.platform !== "linux" || /microsoft/i.test(release())) return true;
  if (remoteAddress !== "127.0.0.1") return false;
  const toAddress = (port: number) => `0100007F:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  return readSocketTable()
    .split("\n")
    .some((line) => {
      const [, from, to, , , , , uid] = line.trim().split(/\s+/);
      return (
        from === toAddress(remotePort) && to === toAddress(localPort) && Number(uid) === process.getuid?.()
      );
    });
}

/** Some sandboxes hide the table. The reader is then asked to open the printed address. */
function readSocketTable(): string {
  try {
    return readFileSync("/proc/net/tcp", "utf8");
  } catch {
    return "";
  }
}
