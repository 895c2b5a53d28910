import { runConsole } from "./19/console-run.ts";

export const computations = { console: runConsole };
