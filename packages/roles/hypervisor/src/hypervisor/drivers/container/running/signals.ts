/** Whether a process does something when it gets a signal. */
import { readFileSync } from 'node:fs'

/** Empty if it has ended. */
function statusOf (pid: number): string {
  try { return readFileSync(`/proc/${pid}/status`, 'utf8') } catch { return '' }
}

export function handlesSignal (pid: number, number: number): boolean {
  const status = statusOf(pid)
  // A blocked one is read later, for example from a descriptor.
  return ['SigCgt', 'SigBlk'].some(field => {
    const mask = new RegExp(`^${field}:\\s*([0-9a-f]+)$`, 'm').exec(status)?.[1] ?? '0'
    return (BigInt(`0x${mask}`) >> BigInt(number - 1) & 1n) === 1n
  })
}
