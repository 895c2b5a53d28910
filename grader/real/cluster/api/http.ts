import type { IncomingMessage, ServerResponse } from "node:http";
import type { KvInput } from "#lib/check";
import { type QueryLanguage, type RequestExecutor, sqlOnlyMessage } from "./store-client.ts";

/**
 * Serves one HTTP request to a key-value store. `curl -L localhost:7201/x` reads x, and `curl -L -X PUT -d 7
 * localhost:7201/x` writes it. A node that can't serve the key redirects the client.
 */
export async function serveHttp(
  request: IncomingMessage,
  response: ServerResponse,
  language: QueryLanguage,
  execute: RequestExecutor,
): Promise<void> {
  const respond = (status: number, line: string, headers = {}) => {
    response.writeHead(status, { "content-type": "text/plain; charset=utf-8", ...headers }).end(`${line}\n`);
  };
  let value = "";
  for await (const chunk of request.setEncoding("utf8")) value += chunk;
  // Any web page can send requests to localhost. Browsers set Origin on cross-site writes; command-line tools don't.
  if (request.headers.origin !== undefined)
    return respond(403, "requests from web pages are not allowed: use curl or redis-cli");
  if (language === "SQL") return respond(400, sqlOnlyMessage);
  const input = toKvInput(request.method, parseKey(request.url ?? "/"), value);
  if (!input) return respond(405, "expected GET, PUT or DELETE /key");
  const result = await execute(input);
  if ("unknown" in result) return respond(504, result.unknown);
  if ("output" in result) {
    if (input.type !== "get") return respond(200, "ok");
    return result.output === null ? respond(404, "key not found") : respond(200, String(result.output));
  }
  if (result.port === null) return respond(503, "no leader is known");
  respond(307, `redirecting to port ${result.port}`, {
    location: `http://127.0.0.1:${result.port}${request.url}`,
  });
}

function parseKey(url: string): string {
  try {
    return decodeURIComponent(url.slice(1));
  } catch {
    return "";
  }
}

function toKvInput(method: string | undefined, key: string, value: string): KvInput | undefined {
  if (key === "") return undefined;
  if (method === "GET") return { type: "get", key };
  if (method === "PUT") return { type: "put", key, value };
  return method === "DELETE" ? { type: "delete", key } : undefined;
}
