/**
 * The AppArmor profiles of containers. The usual one permits what Docker's default profile does. See apparmor.d(5).
 *
 * A profile also shields a container from the profiles of its node. Those attach by path, so the node's rules for
 * /usr/sbin/named would otherwise apply to that program in every container.
 */

import { existsSync, readFileSync } from 'node:fs'
import type { ReplicaFields } from '@hivemind/contracts'
import { findProgram, run } from '@hivemind/system'
import { hasExtraRights } from '../../../../shared/vm.ts'

export const PROFILE = 'hivemind-container'
/** It only shields. The usual profile would take away what an admin has granted, such as the right to mount. */
export const PERMISSIVE_PROFILE = `${PROFILE}-permissive`

/** Under no_new_privs, and on some kernels of Ubuntu, a process keeps its earlier label in a stack with ours. */
const PEERS = `"{,*//&}${PROFILE}{,//&*}"`

/**
 * It includes no rules of the node, so that it means the same everywhere.
 *
 * @param hasAbi - false for AppArmor 2. A fixed ABI keeps later versions from denying what these rules do not name
 */
export const profileText = (hasAbi: boolean): string => `${hasAbi ? 'abi <abi/3.0>,' : ''}
profile ${PROFILE} flags=(attach_disconnected, mediate_deleted) {
  # Namespaces, capabilities and the filter of system calls limit these. Every program inherits this profile.
  file,
  capability,
  network,
  unix,
  umount,
  deny mount,

  # The sender's own profile decides. Since AppArmor 4 runc has one, whose name depends on the node.
  signal (receive),
  ptrace (readby, tracedby),
  signal (send) set=(exists),
  signal (send) peer=${PEERS},
  ptrace (read, trace) peer=${PEERS},

  # Of the kernel's files, only those of processes and of control groups may be changed.
  deny /proc/[^0-9]** w,
  deny /sys/{[^f],f[^s],fs/[^c],fs/c[^g]}** wlkx,
  deny /proc/{kcore,sysrq-trigger} rlkx,
  deny /sys/{devices/virtual/powercap,firmware,kernel/security}/** r,
}

profile ${PERMISSIVE_PROFILE} flags=(attach_disconnected, mediate_deleted) {
  file,
  capability,
  network,
  unix,
  dbus,
  mount,
  remount,
  umount,
  pivot_root,
  signal,
  ptrace,
  change_profile,
}
`

/**
 * As under Docker, `privileged` and `apparmor:unconfined` leave a container without a profile. A container of
 * `vm define` has neither revisions nor extra rights.
 */
export function profileOf(replica: ReplicaFields | undefined): string | undefined {
  if (replica === undefined) return PROFILE
  const { appArmor, rights, runtime } = replica
  if (appArmor !== true || rights?.privileged === true || runtime?.noAppArmor === true) return undefined
  return hasExtraRights(replica) ? PERMISSIVE_PROFILE : PROFILE
}

const PROFILES = 'sys/kernel/security/apparmor/profiles'

export class AppArmor {
  readonly #root: string
  /** Whether this process has loaded the profile. An earlier release may have loaded other rules. */
  #isCurrent = false
  #loading: Promise<string> | undefined

  /** @param root - where the node's /sys, /proc and /etc are */
  constructor(root = '') {
    this.#root = root
  }

  /** A node that is itself a container sees the module of its host, but usually has no securityfs. */
  get isEnabled(): boolean {
    return existsSync(`${this.#root}/${PROFILES}`) && this.#read('sys/module/apparmor/parameters/enabled') === 'Y\n'
  }

  /** Load the profile unless the kernel has it. @returns why that fails; empty if it is loaded */
  async load(): Promise<string> {
    if (this.#isCurrent && this.#isLoaded()) return ''
    this.#loading ??= this.#replace()
      .then(
        () => '',
        (error: Error) => error.message
      )
      .finally(() => {
        this.#loading = undefined
      })
    const failure = await this.#loading
    return this.#isLoaded() ? '' : failure || 'the kernel does not list the profile that apparmor_parser has loaded'
  }

  /** A process loses the profile for good when that is unloaded. False for a process that has ended. */
  isUnconfined(pid: number): boolean {
    const label = this.#read(`proc/${pid}/attr/apparmor/current`) || this.#read(`proc/${pid}/attr/current`)
    return label !== '' && !label.includes(PROFILE)
  }

  async #replace(): Promise<void> {
    if (findProgram('apparmor_parser') === undefined) throw new Error('apparmor_parser is missing')
    const input = profileText(existsSync(`${this.#root}/etc/apparmor.d/abi/3.0`))
    await run('apparmor_parser', ['--replace', '--skip-cache'], { input })
    this.#isCurrent = true
  }

  #isLoaded(): boolean {
    const lines = this.#read(PROFILES).split('\n')
    return [PROFILE, PERMISSIVE_PROFILE].every(name => lines.some(line => line.startsWith(`${name} (`)))
  }

  #read(path: string): string {
    try {
      return readFileSync(`${this.#root}/${path}`, 'utf8')
    } catch {
      return ''
    }
  }
}

export const appArmor = new AppArmor()
