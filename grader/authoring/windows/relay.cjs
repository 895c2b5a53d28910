/*
 * Usage: node.exe relay.cjs PORT
 *
 * Runs the command line in the variable COMMAND_LINE through cmd.exe, and connects its input and output to a TCP port.
 * Node for Windows can't use the Unix pipes that it inherits through Wine.
 */
const { spawn } = require("node:child_process");
const { connect } = require("node:net");

const socket = connect(Number(process.argv[2]), "127.0.0.1", () => {
  const child = spawn(process.env.COMMAND_LINE, { shell: true });
  socket.pipe(child.stdin);
  for (const stream of [child.stdout, child.stderr]) stream.pipe(socket, { end: false });
  child.on("close", (status) => socket.end(() => process.exit(status)));
});
