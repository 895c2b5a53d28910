import { Component, type HostContext } from "#lib/component";
import { app } from "#lib/sim";
import type { Executed, GatewayMessage, SerializationFailure } from "#protocol/14-distributed-sql";
import type { DatabaseConfig } from "#protocol/19-your-database";
import { Gateway } from "#work/14-distributed-sql";
import type { GroupRequest } from "./messages.ts";
import type { Router } from "./router.ts";

export type Outcome = Executed | SerializationFailure;

/** Embeds chapter 14's gateway, to which each group looks like one node on a lossy network. */
export function createGateway(
  config: DatabaseConfig,
  router: Router,
  onOutcome: (ctx: HostContext, outcome: Outcome) => void,
): Component<GatewayMessage> {
  // No group can have this name.
  return new Component<GatewayMessage>("$gateway", new Gateway(config), (ctx, to, message) => {
    if (to === app) onOutcome(ctx, message as Outcome);
    else router.send(ctx, { caller: "gateway", body: message as GroupRequest });
  });
}
