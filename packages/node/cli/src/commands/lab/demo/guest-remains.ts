/** Ends what outlives a hypervisor: containers with their mounts, resolvers and tunnels. */
import { readlinkSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { commandLineOf, processIds, readIfAny, run, sendSignal } from '@hivemind/system'

const RESOLVERS = '/run/hivemind-resolvers/'

const optionIn = (words: readonly string[], option: string): string =>
  words.find(word => word.startsWith(`${option}=`))?.slice(option.length + 1) ?? ''

function networkOf (pid: number): string {
  try { return readlinkSync(`/proc/${pid}/ns/net`) } catch { return '' }
}

/** The network namespaces of processes, except that of this computer. */
export const networksOf = (pids: readonly number[]): ReadonlySet<string> =>
  new Set(pids.map(networkOf).filter(network => network !== '' && network !== networkOf(1)))

/** @param networks - of the nodes that were below `dir`, and have ended */
export async function endGuests (dir: string, networks: ReadonlySet<string>): Promise<void> {
  if (networks.size === 0) return
  for (const pid of processIds()) {
    const [program = '', ...words] = commandLineOf(pid)
    const [bundle, pidFile] = [optionIn(words, '--bundle'), optionIn(words, '--pid-file')]
    const isResolver = basename(program) === 'dnsmasq' && pidFile.startsWith(RESOLVERS)
    if (basename(program) === 'conmon' && bundle.startsWith(`${dir}/`)) {
      await run('runc', ['--root', join(bundle, 'runc'), 'delete', '--force', optionIn(words, '--cid')]).catch(() => {})
      sendSignal(pid, 'SIGKILL')
    } else if ((isResolver || basename(program) === 'wireguard-go') && networks.has(networkOf(pid))) {
      sendSignal(pid, 'SIGTERM')
      if (isResolver) rmSync(dirname(pidFile), { recursive: true, force: true })
    }
  }
  for (const point of mountsBelow(dir)) await run('umount', ['--lazy', point]).catch(() => {})
}

/** The latest first. See proc_pid_mountinfo(5). */
const mountsBelow = (dir: string): readonly string[] => (readIfAny('/proc/self/mountinfo') ?? '').split('\n')
  .map(line => line.split(' ')[4] ?? '')
  .map(point => point.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8))))
  .filter(point => point.startsWith(`${dir}/`)).reverse()
