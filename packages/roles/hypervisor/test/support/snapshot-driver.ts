/** The driver of `sleeper-driver.ts` with guests that move while they run, and snapshots that a test completes. */
import type { Driver, GuestPlace } from '../../src/hypervisor/driver.ts'
import { driver as sleeper } from './sleeper-driver.ts'

export const snapshot = Promise.withResolvers<void>()
/** Disks of the guests of which a snapshot was begun. */
export const begun: Array<GuestPlace['vm']['disks']> = []

export const driver: Driver = {
  ...sleeper,
  migration: { receive: async () => ({}), send: async () => {} },
  snapshots: {
    async create({ vm }) {
      begun.push(vm.disks)
      await snapshot.promise
    },
    restore: async () => {},
    remove: async () => {},
    list: async () => []
  }
}
