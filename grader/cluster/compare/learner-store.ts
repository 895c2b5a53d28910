import { type ClusterPlan, Supervisor } from "../supervisor.ts";
import type { StoreConnection } from "../workload/generator.ts";
import { createClusterCodec, HttpConnection } from "../workload/http-client.ts";
import type { StoreUnderTest } from "./failover-trial.ts";

/** Runs the learner's store as real processes for a failover trial. */
export class LearnerStore extends Supervisor implements StoreUnderTest {
  readonly title: string;
  /** The first error that brought a node down, if any. */
  fatalError: string | undefined;

  constructor(options: ClusterPlan) {
    super({
      ...options,
      onEvent: (event) => {
        if (event.type === "killed") this.fatalError ??= `${event.id} was killed from outside`;
        if (event.type === "crashed" || event.type === "disk failed" || event.type === "disk full")
          this.fatalError ??= `${event.id}: ${event.text}`;
      },
    });
    this.title = `chapter ${options.slug.slice(0, 2)}`;
  }

  connect(clientIndex: number): StoreConnection {
    return new HttpConnection(
      createClusterCodec(this.password),
      Object.values(this.clientPorts),
      clientIndex,
    );
  }

  async findLeader(): Promise<string | undefined> {
    return this.leader;
  }
}
