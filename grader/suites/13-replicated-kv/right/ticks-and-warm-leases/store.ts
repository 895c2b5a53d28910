export { newStore } from "./server.ts";
