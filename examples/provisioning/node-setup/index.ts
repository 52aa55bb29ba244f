/** Prepares each node before it serves: a firewall, an account, and an entry in a registry. It undoes all three. */
import { execFileSync, spawnSync } from 'node:child_process'
import { type Context, defineRole } from '@hivemind/role'
import { z } from 'zod'

const config = z.object({ registry: z.url().describe('The service with which nodes are registered.') })
type Config = z.output<typeof config>

const ACCOUNT = 'deploy'
/** It tells our account from one that the machine already had, which we must not delete. */
const COMMENT = 'made by node-setup'
/** Declaring the table first lets the deletion succeed if there is none. */
const DELETE_TABLE = 'table inet node_setup; delete table inet node_setup'
const TABLE = `table inet node_setup {
  chain input { type filter hook input priority 0; iifname != lo tcp dport { 111, 6379, 11211 } drop; }
}`

const run = (program: string, words: string[], input = ''): unknown => execFileSync(program, words, { input })
const accountEntry = (): string => spawnSync('getent', ['passwd', ACCOUNT], { encoding: 'utf8' }).stdout

async function tellRegistry(method: 'PUT' | 'DELETE', { config, self, signal }: Context<Config>): Promise<void> {
  const url = new URL(`nodes/${self.id}`, config.registry)
  const { ok, status } = await fetch(url, { method, body: self.name, signal })
  if (!ok && !(method === 'DELETE' && status === 404)) throw new Error(`the registry has answered with ${status}`)
}

export const role = defineRole({
  name: 'node-setup',
  version: '1.0.0',
  holders: 'every',
  prepares: true,
  degraded: 'continue', // A reboot empties the firewall, so load it even without a quorum.
  config,
  systemPackages: { nftables: '/usr/sbin/nft' },
  samples: [], // `hivemind role test` must not set up the developer's machine.

  // Each step can be repeated, because a failure runs all of them again.
  async reconcile(_view, context) {
    run('nft', ['--file', '-'], `${DELETE_TABLE}\n${TABLE}\n`)
    if (accountEntry() === '') run('useradd', ['--system', '--comment', COMMENT, ACCOUNT])
    await tellRegistry('PUT', context)
    context.report('registered')
  },
  ready: () => accountEntry() !== '',

  // The setup may have stopped halfway, and a failure runs this again too.
  async release(reason, context) {
    if (reason !== 'removed') return
    await tellRegistry('DELETE', context)
    if (accountEntry().includes(`:${COMMENT}:`)) run('userdel', [ACCOUNT])
    run('nft', ['--file', '-'], `${DELETE_TABLE}\n`)
  }
})
