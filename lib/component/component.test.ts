import { expect, test } from "vitest";
import { Stream } from "#lib/random";
import { type AnyNode, type Disk, DiskImage, DiskView, Simulation } from "#lib/sim";
import { formatTrace, Trace } from "#lib/trace";
import { Component, type ComponentTimeout, type HostContext } from "./index.ts";

const ignore = () => {};

function runHost(host: Partial<AnyNode>): string | undefined {
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: { n1: () => ({ onMessage: ignore, ...host }) },
  });
  sim.runUntil(100);
  return sim.failure?.message;
}

/** Starts a new incarnation of a component, and returns its disk. */
function openDisk(name: string, host: Disk): Disk {
  const disks: Disk[] = [];
  const node: AnyNode = { onStart: ({ disk }) => disks.push(disk), onMessage: ignore };
  new Component(name, node, ignore).start({ self: "n1", disk: host } as HostContext);
  return disks[0]!;
}

function readContents(disk: Disk) {
  const { first, end } = disk.log;
  const entries = Array.from({ length: end - first }, (_, i) => disk.log.get(first + i));
  return { first, entries, records: Object.fromEntries(disk.keys().map((key) => [key, disk.get(key)])) };
}

test("each component recovers exactly what it last synced, and leaves no dead keys on its host", () => {
  const random = new Stream(1, "writes");
  const host = new DiskView("n1", new DiskImage(), ignore);
  const components = ["s1", "s10"].map((name) => {
    const disk = openDisk(name, host);
    return { name, disk, synced: readContents(disk) };
  });
  for (let step = 0; step < 2_000; step++) {
    const component = random.pick(components);
    const { name, disk } = component;
    const key = random.pick(["a", "first", "log/0"]);
    const index = disk.log.first + random.int(8) - 1;
    random.pick([
      () => disk.set(key, step),
      () => disk.set({ [key]: undefined, b: null }),
      () => disk.log.append(null),
      () => disk.log.append(step),
      () => disk.log.append([step]),
      () => disk.log.truncate(index),
      () => disk.log.dropHead(index),
    ])();
    if (random.next() < 0.4) {
      disk.sync();
      component.synced = readContents(disk);
    }
    if (random.next() < 0.8) continue;
    component.disk = openDisk(name, host);
    expect(readContents(component.disk)).toEqual(component.synced);
    expect(host.keys(`${name}/log/`)).toHaveLength(component.synced.entries.length);
  }
});

test("messages reach the host as they were sent, and one at a time even if it calls back", () => {
  const seen: number[][] = [];
  const node: AnyNode = {
    onMessage(ctx, _from, message) {
      const numbers = message as number[];
      for (; numbers.length > 0; numbers.shift()) ctx.send("app", numbers);
    },
  };
  const component = new Component<unknown>("a", node, (ctx, _to, message) => {
    if (seen.length === 0) component.receive(ctx, "app", [3]);
    seen.push(message as number[]);
  });
  runHost({
    onStart(ctx) {
      component.start(ctx);
      component.receive(ctx, "app", [1, 2]);
    },
  });
  expect(seen).toEqual([[1, 2], [2], [3]]);
});

test("a message that isn't JSON is rejected, as it is without a component", () => {
  const node: AnyNode = { onStart: (ctx) => ctx.send("n1", { votes: new Set([1]) }), onMessage: ignore };
  const component = new Component<unknown>("a", node, (ctx, to, message) => ctx.send(to, message));
  expect(runHost({ onStart: (ctx) => component.start(ctx) })).toContain("sent a Set");
});

test("equal timers of two components are independent", () => {
  const fired: string[] = [];
  const node: AnyNode = {
    onStart: (ctx) => ctx.setTimer("tick", 5),
    onMessage: (ctx) => ctx.cancelTimer("tick"),
    onTimer: (ctx, timer) => ctx.send("app", timer),
  };
  const components = ["a", "b", "c"].map(
    (name) => new Component<unknown>(name, node, (_ctx, _to, timer) => fired.push(`${name} ${timer}`)),
  );
  runHost({
    onStart(ctx) {
      for (const component of components) component.start(ctx);
      components[1]!.receive(ctx, "app", "cancel");
    },
    onTimer: (ctx, timeout: ComponentTimeout) =>
      components.find(({ name }) => name === timeout.component)!.fireTimer(ctx, timeout),
  });
  expect(fired).toEqual(["a tick", "c tick"]);
});

test("a host's mistakes are explained", () => {
  const create = (name: string) => new Component<unknown>(name, { onMessage: ignore }, ignore);
  expect(runHost({ onStart: () => create("a/b") })).toContain("without a slash");
  expect(runHost({ onStart: (ctx) => create("a").receive(ctx, "app", 1) })).toContain(
    "call its start method",
  );
  expect(runHost({ onStart: (ctx) => create("a").fireTimer(ctx, "tick" as never) })).toContain("didn't set");
});

test("a trace shows what a component received and emitted, without changing the run", () => {
  const runEcho = (recorder?: Trace) => {
    const node: AnyNode = { onMessage: (ctx, from) => ctx.send(from, { type: "Pong" }) };
    const echo = new Component("echo", node, (ctx) => ctx.disk.sync());
    const host: AnyNode = {
      onStart: (ctx) => ctx.setTimer("go", 1),
      onMessage: ignore,
      onTimer(ctx) {
        const ping = { type: "Ping", n: 1, self: {} };
        ping.self = ping;
        echo.start(ctx);
        echo.receive(ctx, "app", ping);
        ping.n++;
      },
    };
    const effectCounts: number[] = [];
    const sim = new Simulation({
      seed: 1,
      throwsOnFailure: false,
      nodes: { n1: () => host },
      script: (_, { effects }) => void effectCounts.push(effects.length),
      ...(recorder && { recorder }),
    });
    sim.runUntil(10);
    return [sim.hash, sim.failure, effectCounts];
  };
  const trace = new Trace();
  expect(runEcho(trace)).toEqual(runEcho());
  expect(formatTrace(trace).join()).toContain(
    'echo starts  echo receives Ping n = 1, self = "(circular)"  echo emits Pong  n1 syncs',
  );
});

test("a message is copied when it is sent, even if its outer object is frozen", () => {
  const entries = [1];
  const sent: unknown[] = [];
  const node: AnyNode = { onStart: (ctx) => ctx.send("n2", Object.freeze({ entries })), onMessage: ignore };
  runHost({ onStart: (ctx) => new Component("c", node, (_, __, message) => sent.push(message)).start(ctx) });
  entries.push(2);
  expect(sent).toEqual([{ entries: [1] }]);
});
