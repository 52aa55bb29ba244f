/**
 * A driver for tests whose guests are processes that sleep, so that thousands start at once. Like a real one, it finds
 * everything out from files and processes. Its disk is a file with the id of the guest, beside one with the hash of its
 * image.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type { Driver, GuestPlace } from '../../src/hypervisor/driver.ts'

const pidFile = ({ directory }: GuestPlace) => join(directory, 'pid')
const isGuest = (pid: number, { vm }: GuestPlace): boolean =>
  readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`guest-${vm.id}`)

function running(place: GuestPlace): { pid: number; run: number } | null {
  try {
    const [pid = 0, run = 0] = readFileSync(pidFile(place), 'utf8').split(' ').map(Number)
    return isGuest(pid, place) ? { pid, run } : null
  } catch {
    return null
  }
}

const lastRun = (place: GuestPlace): number => {
  try {
    return Number(readFileSync(pidFile(place), 'utf8').split(' ')[1])
  } catch {
    return 0
  }
}

async function end(place: GuestPlace): Promise<void> {
  const { pid } = running(place) ?? {}
  if (pid === undefined) return
  process.kill(-pid, 'SIGKILL')
  while (running(place) !== null) await delay(5)
}

export const driver: Driver = {
  device: 'veth',
  problem: async () => null,
  async provision({ vm, disks, image }) {
    if (vm.userData === 'broken') throw new Error('its user data is broken')
    while (vm.userData !== '' && existsSync(vm.userData)) await delay(5) // It takes as long as that file exists.
    writeFileSync(join(disks, 'root'), `${vm.id} ${vm.install}`)
    if (image !== null) writeFileSync(join(disks, 'image'), image.sha256)
  },
  imageOf({ disks }) {
    const path = join(disks, 'image')
    return existsSync(path) ? readFileSync(path, 'utf8') : null
  },
  deprovision: async ({ disks }) => {
    for (const name of existsSync(disks) ? readdirSync(disks) : []) rmSync(join(disks, name), { recursive: true })
  },
  define: async () => {},
  undefine: async () => {},
  async start(guest) {
    if (running(guest) !== null) return
    const child = spawn('/bin/sh', ['-c', `sleep 1000000 & wait # guest-${guest.vm.id}`], {
      detached: true,
      stdio: 'ignore'
    })
    child.unref()
    // For a moment after `spawn` returns, the kernel shows no command line: the guest would seem to have ended.
    while (!isGuest(child.pid ?? 0, guest)) await delay(1)
    writeFileSync(join(guest.directory, 'started-with'), guest.image?.path ?? '')
    const path = pidFile(guest)
    writeFileSync(`${path}.new`, `${child.pid} ${guest.vm.run}`)
    renameSync(`${path}.new`, path)
  },
  stop: end,
  shutdown: end,
  resume: async () => {},
  async status(place) {
    const present = running(place)
    return present === null
      ? { process: 'none', run: 0, ended: lastRun(place), move: 0 }
      : { process: 'running', run: present.run, ended: 0, move: 0 }
  },
  /** Shows what is typed. */
  console: async () => new PassThrough()
}
