/**
 * System calls that containers may not use: those that Docker's default profile blocks, and that are not already
 * refused without their capability, or were so only in some versions of Linux. All others are allowed, so that programs
 * can use new ones. See https://docs.docker.com/engine/security/seccomp/
 */
const BLOCKED = [
  'acct',
  'add_key',
  'bpf',
  'clock_adjtime',
  'clock_settime',
  'create_module',
  'delete_module',
  'finit_module',
  'fsconfig',
  'fsmount',
  'fsopen',
  'fspick',
  'get_kernel_syms',
  'get_mempolicy',
  'init_module',
  'io_uring_enter',
  'io_uring_register',
  'io_uring_setup',
  'ioperm',
  'iopl',
  'kcmp',
  'kexec_file_load',
  'kexec_load',
  'keyctl',
  'lookup_dcookie',
  'mbind',
  'mount',
  'mount_setattr',
  'move_mount',
  'move_pages',
  'nfsservctl',
  'open_by_handle_at',
  'open_tree',
  'perf_event_open',
  'pivot_root',
  'query_module',
  'quotactl',
  'request_key',
  'set_mempolicy',
  'setns',
  'settimeofday',
  'stime',
  'swapoff',
  'swapon',
  'sysfs',
  'umount',
  'umount2',
  'uselib',
  'userfaultfd',
  'ustat',
  'vm86',
  'vm86old'
]

/**
 * The blocked calls that a capability allows again. CAP_SYS_ADMIN would allow nearly all, so it turns the filter off.
 */
const BY_CAPABILITY: Readonly<Record<string, readonly string[]>> = {
  BPF: ['bpf'],
  DAC_READ_SEARCH: ['open_by_handle_at'],
  PERFMON: ['perf_event_open'],
  SYS_MODULE: ['delete_module', 'finit_module', 'init_module'],
  SYS_NICE: ['get_mempolicy', 'mbind', 'set_mempolicy'],
  SYS_PACCT: ['acct'],
  SYS_PTRACE: ['kcmp'],
  SYS_RAWIO: ['ioperm', 'iopl'],
  SYS_TIME: ['clock_adjtime', 'clock_settime', 'settimeofday', 'stime']
}

/** AF_ALG leads to much code of the kernel, and AF_VSOCK out of the network namespace, to the host of the node. */
const BLOCKED_SOCKETS = [38, 40]
/** The kernel ignores the other bits of an argument of type int. */
const INT_BITS = 0xffff_ffff

const NEW_USER_NAMESPACE = 0x1000_0000
const EPERM = 1
const ENOSYS = 38

const ARCHITECTURES: Readonly<Record<string, readonly string[]>> = {
  x64: ['SCMP_ARCH_X86_64', 'SCMP_ARCH_X86', 'SCMP_ARCH_X32'],
  arm64: ['SCMP_ARCH_AARCH64', 'SCMP_ARCH_ARM']
}

/**
 * @param architecture - as in `process.arch`
 * @param added - capabilities besides the usual ones
 */
export const seccompProfile = (architecture: string, added: readonly string[] = []): object => ({
  defaultAction: 'SCMP_ACT_ALLOW',
  ...(ARCHITECTURES[architecture] === undefined ? {} : { architectures: ARCHITECTURES[architecture] }),
  syscalls: [
    {
      names: BLOCKED.filter(call => !added.some(capability => BY_CAPABILITY[capability]?.includes(call))),
      action: 'SCMP_ACT_ERRNO',
      errnoRet: EPERM
    },
    {
      names: ['clone', 'unshare'],
      action: 'SCMP_ACT_ERRNO',
      errnoRet: EPERM,
      args: [{ index: 0, value: NEW_USER_NAMESPACE, valueTwo: NEW_USER_NAMESPACE, op: 'SCMP_CMP_MASKED_EQ' }]
    },
    ...BLOCKED_SOCKETS.map(family => ({
      names: ['socket'],
      action: 'SCMP_ACT_ERRNO',
      errnoRet: EPERM,
      args: [{ index: 0, value: INT_BITS, valueTwo: family, op: 'SCMP_CMP_MASKED_EQ' }]
    })),
    // seccomp cannot read the flags of `clone3`. After ENOSYS, programs fall back to `clone`.
    { names: ['clone3'], action: 'SCMP_ACT_ERRNO', errnoRet: ENOSYS }
  ]
})
