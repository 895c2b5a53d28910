import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { store as raftStore } from "#suites/12-raft/store/index.ts";
import { loopback } from "../peer-links.ts";
import { WorkloadRunner } from "./generator.ts";
import { createWorkload } from "./workloads.ts";

/** Starts three nodes that refuse every request. `contacted` lists the node that received each one. */
async function startRefusingNodes() {
  const contacted: string[] = [];
  const ports: { [id: string]: number } = {};
  for (const id of ["n1", "n2", "n3"]) {
    const server = createServer((socket) => {
      socket.on("error", () => {});
      socket.on("data", (bytes) => {
        if (bytes.includes("AUTH")) return void socket.write("+OK\r\n");
        contacted.push(id);
        socket.write("-CLUSTERDOWN\r\n");
      });
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, loopback), "listening");
    ports[id] = (server.address() as AddressInfo).port;
  }
  return {
    contacted,
    workload: await createWorkload(raftStore, { clientPorts: ports, password: "secret" }, () => {}),
  };
}

test("clients are spread evenly over the nodes", async () => {
  const { contacted, workload } = await startRefusingNodes();
  const load = new WorkloadRunner(workload);
  load.setClientCount(9);
  // Each client has begun its first request, and makes no other.
  await load.stop();
  expect(contacted.sort().join(" ")).toBe("n1 n1 n1 n2 n2 n2 n3 n3 n3");
});

test("a client tries every other node before it returns to one that failed", async () => {
  const { contacted, workload } = await startRefusingNodes();
  const connection = workload.connect(1);
  for (let i = 0; i < 6; i++) await connection.request(workload.next("v"));
  expect(contacted.join(" ")).toBe("n2 n3 n1 n2 n3 n1");
});
