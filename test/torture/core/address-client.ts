/** Asks a floating address all the time, and sees which nodes have it: the process `address-probe.ts` on a host. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Cleanup } from '../../rig/cleanup.ts'
import type { Network } from '../../rig/hosts/network.ts'

const PROBE = fileURLToPath(new URL('./address-probe.ts', import.meta.url))

/** An answer, and the node that sent it. */
export interface Answer {
  readonly atMs: number
  readonly node: string
}

export class AddressClient {
  readonly answers: Answer[] = []
  /** Nodes that had the address at the same time. */
  readonly overlaps: string[] = []
  /** Names of the nodes that have the address. */
  owners: string | null = null

  /** @param nodes - that may have the address */
  constructor(cleanup: Cleanup, network: Network, ip: string, nodes: readonly string[]) {
    const start = (host: string, ...words: readonly string[]) => {
      const [command = '', ...rest] = [...network.prefix(host), ...words]
      const child = spawn(command, rest, { stdio: ['pipe', 'pipe', 'inherit'] })
      cleanup.add(() => {
        child.kill('SIGKILL')
      })
      return child
    }
    // Files of a process show the addresses of its host. These live as long as the test.
    const hosts = nodes.map(node => `${node}=${start(node, 'sleep', 'infinity').pid}`)
    let text = ''
    start('client', process.execPath, PROBE, ip, ...hosts)
      .stdout.setEncoding('utf8')
      .on('data', (part: string) => {
        const lines = `${text}${part}`.split('\n')
        text = lines.pop() ?? ''
        for (const line of lines) this.#read(line)
      })
  }

  #read(line: string): void {
    const [atMs, type, value = ''] = line.split(' ')
    if (type === 'answer') this.answers.push({ atMs: Number(atMs), node: value })
    else if (type === 'owners') this.owners = value
    else if (type === 'overlap') this.overlaps.push(value)
  }
}

export const longestPause = (answers: readonly Answer[]): number =>
  Math.max(0, ...answers.slice(1).map(({ atMs }, at) => atMs - (answers[at]?.atMs ?? atMs)))
