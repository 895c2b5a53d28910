import type { IncomingMessage, ServerResponse } from "node:http";
import { isSameSecret } from "#support/secrets.ts";
import { type KeyValueClient, StoreUnavailableError } from "./key-value-client.ts";
import { maxValueBytes } from "./resp.ts";
import { passwordAdvice, sqlOnlyMessage } from "./store-client.ts";

/** The headers that would change the meaning of a request, and that we therefore can't ignore. */
const unsupportedHeaders = /^(if-.*|range|content-range|content-encoding)$/;

/**
 * Serves one HTTP request to a key-value store, with Basic authentication. `GET /x` reads x, and `PUT /x` writes it. A node
 * that can't serve the key redirects the client. Without a client, the store speaks SQL.
 */
export async function serveHttp(
  request: IncomingMessage,
  response: ServerResponse,
  password: string,
  client: KeyValueClient | undefined,
): Promise<void> {
  const respond = (status: number, line: string, headers = {}) =>
    void response
      .writeHead(status, { "content-type": "text/plain; charset=utf-8", ...headers })
      .end(`${line}\n`);
  const value = await readBody(request);
  if (value === undefined)
    return respond(413, `the body must be complete, and at most ${maxValueBytes} bytes`);
  const rejection = findRejection(request, value);
  if (rejection) return respond(...rejection);
  if (!client) return respond(400, sqlOnlyMessage);
  if (!isSameSecret(readPassword(request), password))
    return respond(401, `wrong or missing password: ${passwordAdvice}`, {
      "www-authenticate": 'Basic realm="cluster"',
    });
  if (request.method === "DELETE" && client.deleteRefusal) return respond(501, client.deleteRefusal);
  const key = request
    .url!.slice(1)
    .replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  try {
    if (request.method !== "GET") {
      await (request.method === "PUT" ? client.put(key, value) : client.delete(key));
      return respond(200, "ok");
    }
    const found = await client.get(key);
    if (found === null) return respond(404, "key not found");
    response.writeHead(200, { "content-type": "application/octet-stream" }).end(found, "latin1");
  } catch (error) {
    if (!(error instanceof StoreUnavailableError)) throw error;
    if ("unknown" in error.response) return respond(504, error.response.unknown);
    const { port } = error.response;
    if (port === null) return respond(503, "no leader is known");
    respond(307, `redirecting to port ${port}`, { location: `http://127.0.0.1:${port}${request.url}` });
  }
}

function readPassword({ headers }: IncomingMessage): string {
  const [, credentials = ""] = /^Basic +(.*)/i.exec(headers.authorization ?? "") ?? [];
  return Buffer.from(credentials, "base64")
    .toString()
    .replace(/^[^:]*:/, "");
}

/** Returns the body as a byte string, or undefined if it is too large or the client hangs up. */
async function readBody(request: IncomingMessage): Promise<string | undefined> {
  let body = "";
  try {
    for await (const chunk of request.setEncoding("latin1")) if (body.length <= maxValueBytes) body += chunk;
  } catch {
    return undefined;
  }
  return body.length > maxValueBytes ? undefined : body;
}

function findRejection(
  { headers, method, url = "" }: IncomingMessage,
  body: string,
): [number, string] | undefined {
  // Any web page can send requests to localhost. Browsers mark them with these headers, which command-line tools don't
  // send. A page that points its own domain at this machine (DNS rebinding) gives itself away in Host.
  const isFromPage = headers.origin !== undefined || (headers["sec-fetch-site"] ?? "none") !== "none";
  if (isFromPage || !/^(localhost|127\.0\.0\.1)(:\d+)?$/i.test(headers.host ?? "localhost"))
    return [403, "requests from web pages are not allowed: use curl or redis-cli on localhost"];
  if (!["GET", "PUT", "DELETE"].includes(method ?? "")) return [405, "expected GET, PUT or DELETE /key"];
  if (!/^\/./.test(url)) return [400, "expected a key in the path, as in /x"];
  if (url.includes("?")) return [400, "query parameters are not supported; write a ? in a key as %3F"];
  if (/%(?![0-9a-f]{2})/i.test(url)) return [400, "invalid percent-encoding; write a % in a key as %25"];
  const header = Object.keys(headers).find((name) => unsupportedHeaders.test(name));
  if (header) return [501, `the header ${header} is not supported`];
  return method !== "PUT" && body !== ""
    ? [400, `${method} takes no body; to write a value, use PUT`]
    : undefined;
}
