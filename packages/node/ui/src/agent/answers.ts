/** The answers of shipped roles, as far as the console reads them. Those of applications are in `contracts`. */
import type { AppStatus, ShadowReport } from '@hivemind/contracts'

export interface AppRow extends Pick<AppStatus, 'app' | 'state' | 'serving' | 'wanted'> {
  readonly services: number
  /** Such as `2/3`; null while no holder answers. */
  readonly replicas: string | null
  readonly exposed: string
}

export interface GuestRow {
  readonly name: string
  readonly state: string
  readonly node: string
  readonly address: string
  readonly problem: string
  readonly health?: string
  /** Such as `12%`. */
  readonly cpu?: string
  /** Such as `1.5 GiB`. */
  readonly memory?: string
}

export interface Guest extends GuestRow {
  readonly since: string | null
  readonly driver: string
  readonly image: string
  readonly cpus: number
  readonly memoryMiB: number
  /** Present if it has no limit, and `memoryMiB` is only an estimate. */
  readonly memoryLimit?: string
  readonly volumes?: readonly string[]
  readonly tags: Readonly<Record<string, string>>
  readonly usage?: { readonly cpuPercent?: number; readonly memoryMiB: number }
  readonly exit?: { readonly code: number; readonly outcome: string }
}

export interface GuestSample {
  readonly at: string
  readonly cpuPercent: number | null
  readonly memoryBytes: number
}

export interface GuestUsage {
  readonly name: string
  readonly reservedMiB: number
  /** Without its image and its volumes; null if it is not known. */
  readonly diskBytes: number | null
  readonly samples: readonly GuestSample[]
}

export interface VolumeRow {
  readonly name: string
  readonly node: string
  readonly size: string
  readonly sizeMiB: number
  readonly used: string
  readonly usedPercent: number | null
  readonly containers: readonly string[]
  readonly application?: string
  readonly standby?: { readonly receivedAt: number | null; readonly isBehind: boolean }
  /** The node and the age of its standby, such as `b, 12 s old`. */
  readonly copy?: string
}

export interface OutputLine {
  readonly time?: string
  readonly replica?: string
  readonly text: string
  readonly partial?: boolean
}

export interface HypervisorRow {
  readonly name: string
  readonly state: string
  readonly guests: number
  readonly memoryMiB: number | null
  readonly freeMemoryMiB: number | null
}

export interface RouteRow {
  readonly name: string
  readonly match: string
  readonly to: string
  readonly instances: number | null
  readonly problem: string
}

export interface Instance {
  readonly id: string
  readonly node: string
  readonly group?: string
}
export interface InstanceTest {
  readonly instance: string
  readonly ms: number | null
  readonly problem: string
}

export interface Route extends Omit<RouteRow, 'instances'> {
  readonly instances: readonly Instance[] | null
  readonly tests?: readonly InstanceTest[] | null
  readonly test?: string
  readonly rate?: string
  readonly cache?: string
  readonly maintenance?: string
  readonly groups?: ReadonlyArray<{ readonly name: string; readonly weight: number }>
}

export interface CertificateRow {
  readonly name: string
  readonly names: readonly string[]
  readonly state: string
  readonly issuer: string
  /** Empty until it is issued. */
  readonly expires: string
  readonly problem: string
}

export interface ShadowRow extends Pick<ShadowReport, 'verdict' | 'reason'> {
  readonly name: string
  readonly route: string
  readonly to: string
  readonly state: string
}

/** One whose definition is invalid has only a name and a state. */
export interface PoolRow {
  readonly name: string
  readonly state: string
  readonly provider?: string
  readonly region?: string
  readonly size?: string
  readonly machines?: number
  readonly minimum?: number
  readonly maximum?: number
  /** Empty for a pool that follows connections. */
  readonly service?: string
}

export interface PoolDecision {
  readonly pool: string
  readonly change: string
  readonly reason: string
}

export interface PastDecision extends Omit<PoolDecision, 'pool'> {
  readonly at: string
  readonly index: number
}

export interface LoadSlot {
  readonly at: string
  readonly load: number | null
  readonly forecast: number | null
  readonly capacity: number | null
  readonly machines: number | null
  readonly decisions: readonly PastDecision[]
}

export interface MachineRow {
  readonly name: string
  readonly state: string
  readonly connections: number | null
  readonly since: string
  readonly reason: string
  readonly problem: string
}

/** Amounts such as `12.50`, in the currency of the provider. */
export interface BudgetRow {
  /** `all` for the budget of the fleet. */
  readonly pool: string
  readonly budget: string
  readonly spent: string
  readonly forecast: string
}

export interface UserRow {
  readonly name: string
  /** `allowed`, or why not. */
  readonly access: string
  readonly groups: readonly string[]
  readonly expires: string
  readonly quota: string
}

export interface User extends UserRow {
  readonly keys: readonly string[]
  readonly targets: readonly string[]
  readonly problems: readonly string[]
}

export interface UsageRow {
  readonly name: string
  readonly used: string
  readonly bytes: number
  /** Null without a quota. */
  readonly quotaBytes: number | null
  /** The day on which the next period begins. */
  readonly until: string
}

export interface Session {
  readonly user: string
  readonly from: string
  readonly since: string
}
