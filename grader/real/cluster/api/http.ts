import type { IncomingMessage, ServerResponse } from "node:http";
import type { KvInput } from "#lib/check";
import { type AskStore, type Language, notKeys } from "./listener.ts";

/** `curl -L localhost:7201/x` reads x, and `curl -L -X PUT -d 7 localhost:7201/x` writes it. */
export async function serveHttp(
  request: IncomingMessage,
  response: ServerResponse,
  language: Language,
  ask: AskStore,
): Promise<void> {
  const end = (status: number, line: string, headers = {}) => {
    response.writeHead(status, { "content-type": "text/plain; charset=utf-8", ...headers }).end(`${line}\n`);
  };
  let value = "";
  for await (const chunk of request.setEncoding("utf8")) value += chunk;
  // A page of another site may send requests here, too. Only browsers say so, and tools don't.
  if (request.headers.origin !== undefined) return end(403, "this door is for tools, not for web pages");
  if (language === "SQL") return end(400, notKeys);
  const input = inputFor(request.method, keyIn(request.url ?? "/"), value);
  if (!input) return end(405, "GET, PUT or DELETE /key");
  const answer = await ask(input);
  if ("unknown" in answer) return end(504, answer.unknown);
  if ("output" in answer) {
    if (input.type !== "get") return end(200, "ok");
    return answer.output === null ? end(404, "nothing is stored there") : end(200, String(answer.output));
  }
  if (answer.port === null) return end(503, "no leader is known");
  end(307, `ask port ${answer.port}`, { location: `http://127.0.0.1:${answer.port}${request.url}` });
}

function keyIn(url: string): string {
  try {
    return decodeURIComponent(url.slice(1));
  } catch {
    return "";
  }
}

function inputFor(method: string | undefined, key: string, value: string): KvInput | undefined {
  if (key === "") return undefined;
  if (method === "GET") return { type: "get", key };
  if (method === "PUT") return { type: "put", key, value };
  return method === "DELETE" ? { type: "delete", key } : undefined;
}
