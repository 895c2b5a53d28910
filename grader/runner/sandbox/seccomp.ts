/*
 * A filter of system calls for bubblewrap's `--seccomp`, as the kernel reads it: classic BPF over `struct seccomp_data`. What a sandbox has
 * no use for is refused, so that a hole in that part of the kernel is out of reach.
 */

interface Machine {
  /** AUDIT_ARCH_… in linux/audit.h */
  readonly arch: number;
  readonly clone: number;
  readonly clone3: number;
  readonly refused: readonly number[];
}

// In this order: socket, socketpair, bind, listen, accept, accept4, connect; kill, ptrace, process_vm_readv, process_vm_writev, kcmp,
// pidfd_open, pidfd_getfd, pidfd_send_signal; unshare, setns, mount, umount2, pivot_root, chroot, open_by_handle_at; bpf, perf_event_open, add_key,
// request_key, keyctl, userfaultfd, kexec_load, execveat; io_uring_setup, io_uring_enter, io_uring_register.
const machines: { readonly [arch: string]: Machine } = {
  x64: {
    arch: 0xc000003e,
    clone: 56,
    clone3: 435,
    refused: [
      41, 53, 49, 50, 43, 288, 42, 62, 101, 310, 311, 312, 434, 438, 424, 272, 308, 165, 166, 155, 161, 304,
      321, 298, 248, 249, 250, 323, 246, 322, 425, 426, 427,
      // fork and vfork, which only this machine has.
      57, 58,
    ],
  },
  arm64: {
    arch: 0xc00000b7,
    clone: 220,
    clone3: 435,
    refused: [
      198, 199, 200, 201, 202, 242, 203, 129, 117, 270, 271, 272, 434, 438, 424, 97, 268, 40, 39, 41, 51, 265,
      280, 241, 217, 218, 219, 282, 104, 281, 425, 426, 427,
    ],
  },
};

const [load, jumpIfEqual, jumpIfLeast, jumpIfSet, give] = [0x20, 0x15, 0x35, 0x45, 0x06];
const [allow, kill] = [0x7fff0000, 0x80000000];
const error = (number: number) => 0x00050000 | number;
const [notPermitted, noSuchCall] = [1, 38];
/** A process with threads of its own is no other process. */
const cloneThread = 0x10000;

/** The filter for this machine; undefined if we know none for it. */
export function filterFor(arch: string = process.arch): Uint8Array | undefined {
  const machine = machines[arch];
  if (!machine) return undefined;
  const lines: [code: number, yes: number, no: number, value: number][] = [
    [load, 0, 0, 4],
    [jumpIfEqual, 1, 0, machine.arch],
    [give, 0, 0, kill],
    [load, 0, 0, 0],
    // The numbers of x32, by which the same calls could be had.
    [jumpIfLeast, 0, 1, 0x40000000],
    [give, 0, 0, error(notPermitted)],
    // The C library then asks for the older one, whose flags a filter can read.
    [jumpIfEqual, 0, 1, machine.clone3],
    [give, 0, 0, error(noSuchCall)],
  ];
  for (const number of machine.refused)
    lines.push([jumpIfEqual, 0, 1, number], [give, 0, 0, error(notPermitted)]);
  lines.push(
    [jumpIfEqual, 0, 3, machine.clone],
    [load, 0, 0, 16],
    [jumpIfSet, 1, 0, cloneThread],
    [give, 0, 0, error(notPermitted)],
    [give, 0, 0, allow],
  );
  const bytes = new DataView(new ArrayBuffer(lines.length * 8));
  for (const [i, [code, yes, no, value]] of lines.entries()) {
    bytes.setUint16(i * 8, code, true);
    bytes.setUint8(i * 8 + 2, yes);
    bytes.setUint8(i * 8 + 3, no);
    bytes.setUint32(i * 8 + 4, value, true);
  }
  return new Uint8Array(bytes.buffer);
}
