import { askNode, type ConsoleExtension, type ConsoleHost } from "#cluster/prompt/extension.ts";
import type { Done, Operation } from "#protocol/01-first-node";
import { type BoxOfficeCall, clientNode, serverNames } from "./index.ts";

const counter = "sold";

/** Adds `sell` and `sold`, each of which calls both servers. */
export function extendConsole({ supervisor, print }: ConsoleHost): ConsoleExtension {
  const callBoth = async (operation: Operation) => {
    const lines = serverNames.map(async (name) => {
      const { outcome, value } = await askNode<Done>(supervisor, clientNode, {
        name,
        operation,
      } satisfies BoxOfficeCall);
      return `${`${name}:`.padEnd(18)}${outcome}${outcome === "ok" ? `, ${value} sold` : ""}`;
    });
    for (const line of await Promise.all(lines)) print(line);
  };
  return {
    commands: [
      {
        help: [["sell 2", "sell two seats at each server"]],
        pattern: /^(\d{1,6})$/,
        run: (amount) => callBoth({ type: "Add", counter, amount: Number(amount) }),
      },
      {
        help: [["sold", "ask each server how many seats it has sold"]],
        pattern: /^$/,
        run: () => callBoth({ type: "Read", counter }),
      },
    ],
  };
}
