/**
 * The driver of `sleeper-driver.ts`, which kills its own process, or the agent, before or after a step that the file
 * `kill` in the directory of the guest's disks names: `before start role`. So every moment can be hit.
 */
import { readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Driver, GuestPlace } from '../../src/hypervisor/driver.ts'
import { driver as sleeper } from './sleeper-driver.ts'

function strike({ disks }: GuestPlace, moment: string): void {
  const path = join(dirname(disks), 'kill')
  try {
    const [when, step, victim] = readFileSync(path, 'utf8').trim().split(' ')
    if (`${when} ${step}` !== moment) return
    rmSync(path)
    if (victim === 'agent') process.kill(process.ppid, 'SIGKILL')
    process.kill(process.pid, 'SIGKILL')
  } catch {
    /* Nothing is to be killed. */
  }
}

const steps = ['provision', 'deprovision', 'define', 'undefine', 'start', 'stop', 'shutdown'] as const

export const driver: Driver = {
  ...sleeper,
  ...Object.fromEntries(
    steps.map(step => [
      step,
      async (guest: never) => {
        strike(guest, `before ${step}`)
        await sleeper[step](guest)
        strike(guest, `after ${step}`)
      }
    ])
  )
}
