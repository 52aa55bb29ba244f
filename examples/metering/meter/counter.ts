/** Reads how many TCP connections Linux has accepted since it booted (`tcpPassiveOpens` in RFC 4022). */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

export interface Reading {
  readonly boot: string
  readonly total: number
}

export async function readCounter(procfs: string): Promise<Reading> {
  const boot = await readFile(join(procfs, 'sys/kernel/random/boot_id'), 'utf8')
  const lines = (await readFile(join(procfs, 'net/snmp'), 'utf8')).split('\n')
  const [names = [], values = []] = lines.filter(line => line.startsWith('Tcp:')).map(line => line.split(' '))
  const total = Number(values[names.indexOf('PassiveOpens')])
  if (!Number.isInteger(total)) throw new Error(`${procfs}/net/snmp has no PassiveOpens counter`)
  return { boot: boot.trim(), total }
}

/** The counter restarts at 0 after a reboot, and in a new container. */
export const connectionsBetween = (before: Reading, now: Reading): number =>
  now.boot === before.boot && now.total >= before.total ? now.total - before.total : now.total
