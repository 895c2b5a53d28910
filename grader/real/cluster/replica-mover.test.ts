import { expect, test } from "vitest";
import { ReplicaMover } from "./replica-mover.ts";

test("admits one move of a group at a time, and only to a node that was never a member", () => {
  const mover = new ReplicaMover({ s1: ["n1", "n2"] });
  expect(() => mover.start("s9", "n1", "n3")).toThrow('Unknown group "s9"');
  expect(() => mover.start("s1", "n4", "n3")).toThrow("n4 has no replica");
  expect(() => mover.start("s1", "n1", "n2")).toThrow("n2 is or was a member");
  mover.start("s1", "n1", "n3");
  expect(() => mover.start("s1", "n2", "n4")).toThrow("already moving");
  const moved = { type: "ReplicaMoved", requestId: mover.pending[0]!.requestId } as const;
  expect([mover.confirm(moved), mover.confirm(moved)]).toEqual(["move s1 n1 n3", undefined]);
  expect(mover.suggestMoves("n2", ["n1", "n2", "n3", "n4"])).toEqual(["move s1 n2 n4"]);
  expect(mover.formatStatus()).toEqual(["s1 on n2 n3"]);
  expect(() => mover.start("s1", "n2", "n1")).toThrow("n1 is or was a member");
});
