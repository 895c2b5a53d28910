/*
 * The entry point of the lab worker. It registers tsx so that the worker can load TypeScript.
 */
import { register } from "tsx/esm/api";

register();
await import("./worker-main.ts");
