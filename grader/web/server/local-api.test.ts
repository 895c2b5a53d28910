import { expect, test, vi } from "vitest";
import { rejectCrossOrigin } from "./local-api.ts";

test.each([
  ["the page itself", { host: "127.0.0.1:4040", origin: "http://127.0.0.1:4040" }, 200],
  ["the address bar", { host: "localhost:4040" }, 200],
  [
    "a link on another site",
    { host: "127.0.0.1:4040", "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" },
    200,
  ],
  ["another site's script", { host: "127.0.0.1:4040", origin: "https://example.com" }, 403],
  ["a page on another local port", { host: "127.0.0.1:4040", origin: "http://127.0.0.1:8080" }, 403],
  [
    "another site's <script>",
    { host: "127.0.0.1:4040", "sec-fetch-site": "cross-site", "sec-fetch-mode": "no-cors" },
    403,
  ],
  ["a foreign host name that resolves to this machine", { host: "example.com:4040" }, 403],
] as const)("checks the origin of a request from %s", (_, headers, status) => {
  const response = { statusCode: 200, end: () => {} };
  const request = { headers, method: "GET" };
  rejectCrossOrigin(request as never, response as never, () => {});
  expect(response.statusCode).toBe(status);
});

test("in a codespace, allows only that codespace's forwarded host", () => {
  const getStatus = (headers: object) => {
    const response = { statusCode: 200, end: () => {} };
    rejectCrossOrigin(
      { headers, method: "PUT", socket: { localPort: 4040 } } as never,
      response as never,
      () => {},
    );
    return response.statusCode;
  };
  const [ours, other] = ["ada-4040.app.github.dev", "eve-4040.app.github.dev"];
  expect(getStatus({ host: ours, origin: `https://${ours}` })).toBe(403);
  vi.stubEnv("CODESPACE_NAME", "ada");
  vi.stubEnv("GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN", "app.github.dev");
  for (const host of [ours, "localhost:4040"])
    expect(getStatus({ host, origin: `https://${ours}` })).toBe(200);
  expect(getStatus({ host: ours, origin: `https://${other}` })).toBe(403);
  expect(getStatus({ host: other })).toBe(403);
  vi.unstubAllEnvs();
});
