/** CPU time and memory of a control group (cgroups(7)). */
import { readFileSync } from 'node:fs'
import type { Usage } from '../../driver.ts'

const CGROUPS = '/sys/fs/cgroup'

/** A guest may end at any time. */
function read (path: string): string {
  try { return readFileSync(path, 'utf8') } catch { return '' }
}

const numberIn = (path: string, pattern = /^(\d+)/): number => Number(pattern.exec(read(path))?.[1])

const usageOf = (cpuSeconds: number, memoryBytes: number): Usage | null =>
  Number.isNaN(cpuSeconds + memoryBytes) ? null : { cpuSeconds, memoryBytes }

/** With version 2 of control groups, or else with version 1. */
export const cgroupUsage = (group: string): Usage | null =>
  usageOf(
    numberIn(`${CGROUPS}${group}/cpu.stat`, /^usage_usec (\d+)/m) / 1e6,
    numberIn(`${CGROUPS}${group}/memory.current`)
  ) ??
  usageOf(
    numberIn(`${CGROUPS}/cpuacct${group}/cpuacct.usage`) / 1e9,
    numberIn(`${CGROUPS}/memory${group}/memory.usage_in_bytes`)
  )
