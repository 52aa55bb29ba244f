/** The capabilities, devices and paths of its node that a container gets. Only an admin gives a replica more. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { ReplicaFields } from '@hivemind/contracts'
import type { BindMount } from '../paths.ts'

/** All capabilities in the order of their numbers: see capabilities(7). */
const ALL = [
  'CHOWN',
  'DAC_OVERRIDE',
  'DAC_READ_SEARCH',
  'FOWNER',
  'FSETID',
  'KILL',
  'SETGID',
  'SETUID',
  'SETPCAP',
  'LINUX_IMMUTABLE',
  'NET_BIND_SERVICE',
  'NET_BROADCAST',
  'NET_ADMIN',
  'NET_RAW',
  'IPC_LOCK',
  'IPC_OWNER',
  'SYS_MODULE',
  'SYS_RAWIO',
  'SYS_CHROOT',
  'SYS_PTRACE',
  'SYS_PACCT',
  'SYS_ADMIN',
  'SYS_BOOT',
  'SYS_NICE',
  'SYS_RESOURCE',
  'SYS_TIME',
  'SYS_TTY_CONFIG',
  'MKNOD',
  'LEASE',
  'AUDIT_WRITE',
  'AUDIT_CONTROL',
  'SETFCAP',
  'MAC_OVERRIDE',
  'MAC_ADMIN',
  'SYSLOG',
  'WAKE_ALARM',
  'BLOCK_SUSPEND',
  'AUDIT_READ',
  'PERFMON',
  'BPF',
  'CHECKPOINT_RESTORE'
]
/** A container has its own instances of these devices, so it never gets those of the node. */
const OWN_DEVICES = /^\/dev\/(console|ptmx|tty|pts\/.*|shm\/.*|mqueue\/.*)$/

/** A device in the format of runc's configuration. */
export interface Device {
  readonly path: string
  readonly type: 'b' | 'c'
  readonly major: number
  readonly minor: number
  readonly fileMode: number
  readonly uid: number
  readonly gid: number
}

export interface Rights {
  readonly isPrivileged: boolean
  /** Capabilities besides the usual ones, without `CAP_`. */
  readonly added: readonly string[]
  readonly devices: readonly Device[]
  readonly hostPaths: readonly BindMount[]
}

export const NO_RIGHTS: Rights = { isPrivileged: false, added: [], devices: [], hostPaths: [] }

/** A path that the node lacks is made as a directory, as Docker does. @throws for what the node cannot give */
export function findRights(replica: ReplicaFields | undefined): Rights {
  if (replica?.rights === undefined) return NO_RIGHTS
  const { privileged = false, capAdd = [], devices = [], hostPaths = [] } = replica.rights
  const held = heldCapabilities()
  const lacking = capAdd.find(name => name !== 'ALL' && !held.includes(name))
  if (lacking !== undefined) throw new Error(`this node cannot give it the capability ${lacking}`)
  for (const { source } of hostPaths) if (!existsSync(source)) mkdirSync(source, { recursive: true, mode: 0o755 })
  const named = devices.flatMap(({ source, path }) => {
    const found = devicesAt(source, path)
    if (found.length === 0) throw new Error(`this node has no device ${source}`)
    return found
  })
  const others = privileged ? devicesAt('/dev', '/dev').filter(({ path }) => !OWN_DEVICES.test(path)) : []
  return {
    isPrivileged: privileged,
    added: privileged || capAdd.includes('ALL') ? held : capAdd,
    hostPaths,
    devices: [...new Map([...others, ...named].map(device => [device.path, device])).values()]
  }
}

export function mayChangeRoutes(replica: ReplicaFields | undefined): boolean {
  const { privileged = false, capAdd = [] } = replica?.rights ?? {}
  return privileged || capAdd.some(name => ['ALL', 'NET_ADMIN', 'SYS_ADMIN'].includes(name))
}

/** The capabilities that this process can pass on. In a sandbox, even root lacks some. */
function heldCapabilities(): readonly string[] {
  const [, mask = '0'] = /^CapBnd:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? []
  return ALL.filter((_, bit) => ((BigInt(`0x${mask}`) >> BigInt(bit)) & 1n) === 1n)
}

/** A device, or those in a directory. @param path - where the container has it */
function devicesAt(source: string, path: string): readonly Device[] {
  const found = statSync(source, { bigint: true, throwIfNoEntry: false })
  if (found?.isDirectory() === true) {
    return readdirSync(source, { withFileTypes: true })
      .filter(entry => !entry.isSymbolicLink())
      .flatMap(({ name }) => devicesAt(join(source, name), join(path, name)))
  }
  if (found === undefined || !(found.isBlockDevice() || found.isCharacterDevice())) return []
  const { rdev, mode, uid, gid } = found
  return [
    {
      path,
      type: found.isBlockDevice() ? 'b' : 'c',
      fileMode: Number(mode) & 0o777,
      uid: Number(uid),
      gid: Number(gid),
      // See makedev(3).
      major: Number((rdev >> 8n) & 0xfffn),
      minor: Number((rdev & 0xffn) | ((rdev >> 12n) & 0xfff00n))
    }
  ]
}
