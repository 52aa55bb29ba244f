/** Goal: the program that keeps an idle container alive starts on every system. */
import { spawnSync } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { copyIdleProcess } from '../../../src/hypervisor/drivers/container/exec/idle-process.ts'
import type { GuestPlace } from '../../../src/hypervisor/own-driver.ts'

t.test("GNU's sleep is taken where the system's own is another program, as in Ubuntu", async t => {
  const directory = t.testdir()
  copyFileSync('/bin/false', join(directory, 'sleep'))
  copyFileSync('/bin/sleep', join(directory, 'gnusleep'))
  process.env['PATH'] = `${directory}:${process.env['PATH']}`
  const { files, args } = await copyIdleProcess({ directory } as GuestPlace)
  const [loader = '', ...words] = args.map(word => word.replace(files.path, files.source)).with(-1, '0')
  t.equal(spawnSync(loader, words).status, 0)
})
