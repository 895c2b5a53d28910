export { Raft } from "./ticking.ts";
