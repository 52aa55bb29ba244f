/** What `client.vms` takes and returns. */

/** What the cluster knows of a guest. */
export interface VmStatus {
  readonly name: string
  /**
   * `running`, `stopped`, or what happens to it, such as `starting` or `migrating`. `unknown`: its node is unreachable,
   * and the guest may run. `placing`: no node is found yet. `invalid`: its definition cannot be used.
   */
  readonly state: string
  /** Name of its node; empty for none. */
  readonly node: string
  /** Its addresses, with spaces between them; empty for none. */
  readonly address: string
  /** Why it is not as it was ordered; empty if it is. */
  readonly problem: string
}

/** What its node has observed. None of it is in the log. */
export interface VmMetadata extends Omit<VmStatus, 'name'> {
  /** Since when it has the state. */
  readonly since: string | null
  /** Whether its definition has changed since it was started. */
  readonly changed: boolean
  /** Absent without a health check. */
  readonly health?: 'starting' | 'healthy' | 'unhealthy'
  /** 100 percent are one CPU. */
  readonly usage?: { readonly cpuPercent?: number, readonly memoryMiB: number }
  /** The last end of the program of a container. */
  readonly exit?: { readonly code: number, readonly outcome: 'finished' | 'failed' | 'out-of-memory' | 'asked' }
}

/** What was ordered. docs/reference/kinds.md describes all fields. */
export interface VmDefinition {
  readonly driver: string
  readonly image: string
  readonly cpus: number
  readonly memoryMiB: number
  readonly disks: ReadonlyArray<{ readonly name: string, readonly sizeMiB: number }>
  readonly networks: ReadonlyArray<{ readonly network: string, readonly address: string, readonly mac: string }>
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly [field: string]: unknown
}

/** The options of `hivemind vm define`. Those that are left out stay as they are. */
export interface VmOptions {
  readonly driver?: string
  readonly image?: string
  readonly cpus?: number
  /** Sizes, such as `2G`. */
  readonly memory?: string
  readonly disk?: string
  /** More disks, each as for `--data-disk`. */
  readonly dataDisk?: readonly string[]
  /** Names of networks, or `NETWORK:ADDRESS`. */
  readonly network?: readonly string[]
  readonly command?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  readonly tags?: Readonly<Record<string, string>>
  /** The text, not a file. */
  readonly userData?: string
  readonly nodeTags?: string
  readonly whenLost?: 'wait' | 'restart'
  /** All others, as `hivemind vm define --help` lists them, in camel case. A time is a number: `stopTimeoutSeconds`. */
  readonly [option: string]: unknown
}

/** A node that runs guests. Its sizes are null until it has reported them. */
export interface Hypervisor {
  readonly id: string
  readonly name: string
  readonly state: 'ready' | 'drained' | 'unreachable' | 'unknown'
  readonly guests: number
  readonly cpus: number | null
  readonly memoryMiB: number | null
  readonly freeMemoryMiB: number | null
  readonly drivers: readonly string[]
  /** How it runs virtual machines; null if it runs none, or does not say. */
  readonly virtualization?: 'kvm' | 'emulated' | null
}

export interface VmSnapshot { readonly name: string, readonly createdAt: string, readonly sizeMiB: number }

export interface VmFilter {
  /** A name, in which * stands for any characters. */
  readonly name?: string
  readonly state?: string
  /** Name or id of a node. */
  readonly node?: string
  /** A selector, such as `service=web`. */
  readonly tags?: string
}

export interface OrderOptions {
  /** Maximum time to wait until the guest is as ordered; 10 minutes by default. The order stays after that. */
  readonly waitMs?: number
  /** Stop waiting. The order stays. */
  readonly signal?: AbortSignal
}

export interface VmLogOptions {
  /** Only so many of the last lines. */
  readonly tail?: number
  /** Go on with new lines until `signal` aborts. */
  readonly follow?: boolean
  readonly signal?: AbortSignal
}
