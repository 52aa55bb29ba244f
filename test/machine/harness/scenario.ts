/** What `npm run test:machine` runs. */
import type { Suite } from '../../rig/hosts/container.ts'
import type { Emulator } from './emulators.ts'
import type { Machine } from './machine.ts'

export interface Given {
  /** The path of the Debian package, which is built at the first call. */
  readonly debianPackage: () => string
  readonly seed: number
  readonly cuts: number
}

/** It gets a machine that is turned on, and throws if it finds a fault. */
export type Part = (machine: Machine, given: Given) => Promise<void>

export interface Scenario {
  readonly suite: Suite
  readonly emulator: Emulator
  /** The first gets a new machine without our package, and each other goes on with what the earlier ones left. */
  readonly parts: Readonly<Record<string, Part>>
}
