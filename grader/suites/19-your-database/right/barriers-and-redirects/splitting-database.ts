// This design leaves 19.8 as its stub, since the solution's file would extend classes that it doesn't have.
import type { HostContext } from "#lib/component";
import { todo } from "#lib/exercise";
import type { Node, NodeId } from "#lib/sim";
import type { DatabaseConfig } from "#protocol/19-your-database";

export class SplittingDatabase implements Node<unknown, unknown> {
  constructor(config: DatabaseConfig) {
    todo("19.8");
  }

  onMessage(ctx: HostContext, from: NodeId, message: unknown): void {
    todo("19.8");
  }
}
