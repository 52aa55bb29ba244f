/**
 * The CPU, memory and disk that this node has used in the last hour. The samples stay in memory, and travel only when
 * somebody asks for them.
 */
import { readFileSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { freemem, totalmem } from 'node:os'
import type { UsageSample } from '@hivemind/api'

const SAMPLE_MS = 10_000
export const SAMPLES_MAX = 3_600_000 / SAMPLE_MS

export interface CpuTicks {
  readonly all: number
  readonly idle: number
}

/** @param stat - the text of /proc/stat. The times of guests come last, and are part of the others (proc_stat(5)). */
export function cpuTicksIn(stat: string): CpuTicks {
  const ticks = stat.split(/\s+/, 9).slice(1).map(Number)
  const [idle = 0, waiting = 0] = ticks.slice(3)
  return { all: ticks.reduce((sum, one) => sum + one, 0), idle: idle + waiting }
}

/** The kernel's count of waiting may go backwards, so the result is kept within its range. */
export function cpuPercentBetween(before: CpuTicks, now: CpuTicks): number | null {
  const busy = 1 - (now.idle - before.idle) / (now.all - before.all)
  return now.all > before.all ? Math.round(100 * Math.min(1, Math.max(0, busy))) : null
}

/** A sandbox may hide the file. */
function readCpuTicks(): CpuTicks {
  try {
    return cpuTicksIn(readFileSync('/proc/stat', 'latin1'))
  } catch {
    return { all: NaN, idle: NaN }
  }
}

export class NodeUsage {
  readonly #dataDirectory: string
  readonly #samples: UsageSample[] = []
  #ticks = readCpuTicks()
  /** Null while it is stopped. */
  #timer: NodeJS.Timeout | null = null

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory
  }

  /** Samples are taken at multiples of ten seconds by the wall clock, so that those of all nodes line up. */
  start(): void {
    const waitMs = SAMPLE_MS * 1.5 - ((Date.now() + SAMPLE_MS / 2) % SAMPLE_MS)
    this.#timer = setTimeout(async () => {
      await this.sample(Date.now())
      if (this.#timer !== null) this.start()
    }, waitMs).unref()
  }

  stop(): void {
    clearTimeout(this.#timer ?? undefined)
    this.#timer = null
  }

  /** Record the ten seconds that end at about this time. */
  async sample(now: number): Promise<void> {
    const before = this.#ticks
    this.#ticks = readCpuTicks()
    const disk = await statfs(this.#dataDirectory).catch(() => null)
    this.#samples.push({
      at: new Date((Math.round(now / SAMPLE_MS) - 1) * SAMPLE_MS).toISOString(),
      cpuPercent: cpuPercentBetween(before, this.#ticks),
      memory: { usedBytes: Math.max(0, totalmem() - freemem()), totalBytes: totalmem() },
      // As in df(1), the blocks that are reserved for root do not count.
      disk: disk && {
        usedBytes: (disk.blocks - disk.bfree) * disk.bsize,
        totalBytes: (disk.blocks - disk.bfree + disk.bavail) * disk.bsize
      }
    })
    if (this.#samples.length > SAMPLES_MAX) this.#samples.shift()
  }

  latest(count: number): readonly UsageSample[] {
    return this.#samples.slice(-count)
  }
}
