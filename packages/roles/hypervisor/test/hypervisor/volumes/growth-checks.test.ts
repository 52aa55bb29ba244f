/** How often disks that grow are checked. fallocate(2) writes nothing, so this must hold on a quiet node too. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import t from 'tap'
import { GrowthWatch } from '../../../src/hypervisor/controllers/volumes/growth.ts'
import { restoreVm } from '../../../src/shared/vm.ts'

/** By the size of an empty disk in MiB: 100 ms after a writer of 2 GiB/s has made it due, and at most 500 ms. */
const GAPS_MS = { 256: 132, 640: 260, 1024: 356, 8192: 500 }

t.test('each disk is checked in time for the fastest writer, and not as often as its smallest neighbour', async t => {
  const checks = new Map(Object.keys(GAPS_MS).map(id => [id, [] as number[]]))
  let nowMs = 1
  let timer = { run() {}, ms: 0 }
  const fakes = [
    t.capture(performance, 'now', () => nowMs),
    t.capture(globalThis, 'setTimeout', (run: () => void, ms: number) => ({
      unref() {
        timer = { run, ms }
      }
    })),
    t.capture(fs, 'statfsSync', (point: string) => {
      const [, id = ''] = point.split('/')
      checks.get(id)?.push(nowMs)
      return { bsize: 2 ** 20, blocks: Number(id), bavail: Number(id), files: 1, ffree: 1 }
    })
  ]
  syncBuiltinESMExports()
  const guests = { get: () => undefined, directoryOf: (id: string) => `/${id}` }
  const definition = { driver: 'container', wanted: 'running', installed: true, install: 1, grows: true }
  new GrowthWatch({ self: 'a' } as never, guests, new AbortController().signal).update(
    [...checks.keys()].map(id => ({ ...restoreVm(id, id, definition), parent: 'a' }))
  )
  while (nowMs < 5_000 && timer.ms > 0) {
    nowMs += timer.ms
    timer.run()
  }
  for (const fake of fakes) fake.restore()
  for (const [id, mostMs] of Object.entries(GAPS_MS)) {
    const longestMs = Math.max(...(checks.get(id)?.map((atMs, index, all) => (all[index + 1] ?? nowMs) - atMs) ?? []))
    t.ok(longestMs > mostMs / 2 && longestMs <= mostMs, `${id} MiB wait for ${longestMs} ms`)
  }
})
