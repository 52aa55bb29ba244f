/**
 * Time since the system started, suspension included (CLOCK_BOOTTIME): leases are counted by it. All processes of a
 * node agree on it, and no correction of the wall clock changes it. Resolution: 10 ms on Linux.
 */
import { uptime } from 'node:os'

export const bootMs = (): number => Math.round(uptime() * 1_000)
