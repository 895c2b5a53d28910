export { Raft } from "./eager.ts";
