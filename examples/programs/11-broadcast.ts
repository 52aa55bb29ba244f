/**
 * Purge the caches of all nodes with a broadcast, which needs no quorum and leaves nothing in the log.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/11-broadcast.ts
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })
const directory = mkdtempSync(join(tmpdir(), 'broadcast-'))
const path = join(directory, 'cache')
const log = join(directory, 'log')

async function until(done: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await done())) await new Promise(resolve => setTimeout(resolve, 50))
}

const code = `import { appendFile } from 'node:fs/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'cache',
  version: '1.0.0',
  holders: 'every',
  config: z.object({ log: z.string() }),
  samples: [{ config: { log: 'log' } }],
  select: () => null,
  reconcile: () => {},

  // The role purges a page when any node asks for it, and confirms it to all.
  broadcasts: ['purged'],
  receives: {
    async purge (page, from, { config, self, broadcast }) {
      await appendFile(config.log, self.name + ' purges ' + page + '\\n')
      await broadcast('purged', page)
    }
  }
})
`
mkdirSync(path)
writeFileSync(join(path, 'index.ts'), code)
const { name: node } = await client.status()
await client.call('role-enable', { body: { source: { type: 'path', at: path }, members: [node], config: { log } } })
await until(async () => (await client.call('role-show', { params: { name: 'cache' } })).item.here?.state === 'ready')

// hivemind broadcast watch purged
const confirmed = client.broadcasts('purged')
const first = confirmed.next()

// hivemind broadcast purge /index.html. A broadcast may be lost, so it is sent until one is confirmed.
const timer = setInterval(() => {
  void client.call('broadcast-send', { body: { topic: 'purge', value: '/index.html' } })
}, 500)
const { value } = await first
clearInterval(timer)
console.log(`purged ${JSON.stringify(value?.value)}`)
console.log(readFileSync(log, 'utf8').split('\n')[0] === `${node} purges /index.html`)

await client.call('role-disable', { params: { name: 'cache' } })
client.close()
rmSync(directory, { recursive: true })
