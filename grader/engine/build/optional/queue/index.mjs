// BullMQ loads its Redis client lazily. Importing it here reports a missing install before any job starts.
import "ioredis";

export { Queue, Worker } from "bullmq";
