/** Whether a process does something when it gets a signal. */
import { readFileSync } from 'node:fs'
import { constants } from 'node:os'

/** @param signal - name or number */
export function handlesSignal (pid: number, signal: string): boolean {
  const number = constants.signals[signal as NodeJS.Signals] ?? Number(signal)
  if (!(number >= 1 && number <= 64)) return true // A real-time signal: who names one handles it.
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  // A blocked one is read later, for example from a descriptor.
  return ['SigCgt', 'SigBlk'].some(field => {
    const mask = new RegExp(`^${field}:\\s*([0-9a-f]+)$`, 'm').exec(status)?.[1] ?? '0'
    return (BigInt(`0x${mask}`) >> BigInt(number - 1) & 1n) === 1n
  })
}
