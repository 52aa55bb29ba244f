/**
 * A role with one holder that calls an outside system all the time, while its agents and processes are stopped, killed
 * and cut off. The outside system is a file; each line has the time, the fence and the node. The role also runs a
 * script, whose child makes such calls too, and knows nothing of the lease.
 *
 * Sends signals to agents and to processes of roles.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { type Site, until } from '../../rig/index.ts'

/** One outside call. */
export interface Call {
  readonly atMs: number
  readonly fence: number
  readonly node: string
  /** Process id of the role. */
  readonly pid: number
}

/** The calls come from a grandchild of the role. Its arguments are the file, and the rest of the line. */
const SCRIPT = `(while read -r now idle </proc/uptime && echo "\${now%.*}\${now#*.}0 $2" >>"$1"; do sleep 0.05; done) &
wait`

/** `confirm` does not exist in the first release, whose roles also have to work. */
const source = (calls: string): string => `import { spawn } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
const words = ['-c', ${JSON.stringify(SCRIPT)}, 'script', '${calls}']
export const role = defineRole({
  name: 'caller', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0,
  async reconcile (_view, { confirm, fence, self, signal }) {
    spawn('sh', [...words, [fence, self.name, process.pid].join(' ')], { stdio: 'ignore' })
    const call = async () => {
      while (!signal.aborted) {
        await confirm?.()
        const line = [Math.round(uptime() * 1000), fence, self.name, process.pid].join(' ')
        appendFileSync('${calls}', line + '\\n')
        await new Promise(resolve => setTimeout(resolve, 10))
      }
    }
    call().catch(() => {})
  }
})
`

export class RoleHolders {
  readonly #site: Site
  readonly #calls: string

  constructor(site: Site) {
    this.#site = site
    this.#calls = site.path('calls')
  }

  /** Enable the role, and wait for its first call. */
  async enable(): Promise<void> {
    const at = this.#site.path('caller.ts')
    writeFileSync(this.#calls, '')
    writeFileSync(at, source(this.#calls))
    const [agent] = this.#site.nodes.values()
    await agent?.client.call('role-enable', { body: { source: { type: 'path', at } } })
    await until('the first call', async () => this.calls().length > 0)
  }

  calls(): readonly Call[] {
    return readFileSync(this.#calls, 'utf8')
      .split('\n')
      .filter(line => line !== '')
      .map(line => {
        const [atMs, fence, node = '', pid] = line.split(' ')
        return { atMs: Number(atMs), fence: Number(fence), node, pid: Number(pid) }
      })
  }

  holder(): string {
    return this.calls().at(-1)?.node ?? ''
  }

  /** Wait until another node calls. @returns the time without a call in milliseconds */
  async nextHolder(): Promise<number> {
    const before = this.calls().at(-1)
    const next = await until('the next holder', async () =>
      this.calls().find(({ fence }) => fence > (before?.fence ?? 0))
    )
    const last = this.calls().findLast(({ fence }) => fence < next.fence)
    return next.atMs - (last?.atMs ?? next.atMs)
  }
}

/** Calls under an old fence after the first one under a later fence, one sentence for each holder. */
export function overlaps(calls: readonly Call[]): readonly string[] {
  const fences = [...new Set(calls.map(({ fence }) => fence))].sort((one, other) => one - other)
  return fences.slice(1).flatMap((fence, at) => {
    const first = Math.min(...calls.filter(one => one.fence >= fence).map(({ atMs }) => atMs))
    // The clock has a resolution of 10 ms.
    const late = calls.filter(one => one.fence === fences[at] && one.atMs > first + 10)
    const [one] = late
    const last = Math.max(...late.map(({ atMs }) => atMs))
    return one === undefined
      ? []
      : [`${one.node} called ${late.length} times during ${last - first} ms beside fence ${fence}`]
  })
}
