/**
 * Write a role, test it, enable it on a running node, and see it react to changes.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/05-write-a-role.ts
 *
 * 05-write-a-role.md explains it.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })
const directory = mkdtempSync(join(tmpdir(), 'write-a-role-'))
const path = join(directory, 'greeter')
const HIVEMIND = join(import.meta.dirname, '../../packages/node/cli/bin/hivemind.js')

async function until(condition: () => boolean): Promise<void> {
  const end = Date.now() + 20_000
  for (;;) {
    try {
      if (condition()) return
    } catch {
      /* The file does not exist yet. */
    }
    if (Date.now() > end) throw new Error('timed out')
    await new Promise(resolve => setTimeout(resolve, 50))
  }
}

// The whole role. The agent provides @hivemind/role and zod, so nothing has to be installed.
const code = `import { writeFile } from 'node:fs/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'greeter',
  version: '1.0.0',
  holders: 'every',
  watches: { resources: ['guest'] },
  config: z.object({ file: z.string(), greeting: z.string().default('hello') }),
  samples: [{ config: { file: 'greetings' } }],

  // Select the part of the state that matters. This function must be pure.
  select: ({ resources }) => resources.map(({ name }) => name).sort(),

  // Make the outside world match. It runs whenever the selected part changes.
  async reconcile (guests, { config, report }) {
    await writeFile(config.file, guests.map(name => config.greeting + ' ' + name).join('\\n'))
    report(guests.length + ' greeted')
  }
})
`
mkdirSync(path)
writeFileSync(join(path, 'index.ts'), code)
console.log(`wrote a role of ${code.trim().split('\n').length} lines`)

// hivemind role test ./greeter
const test = spawnSync(process.execPath, [HIVEMIND, 'role', 'test', path], { encoding: 'utf8' })
console.log(`it passes the conformance suite: ${test.status === 0}`)
if (test.status !== 0) console.log(test.stdout + test.stderr)

// hivemind role enable ./greeter --on NODE --config '{"file":"..."}'
const file = join(directory, 'greetings')
const greetings = (): string => readFileSync(file, 'utf8')
const {
  name: node,
  agent: { pid }
} = await client.status()
await client.call('role-enable', {
  body: { source: { type: 'path', at: path }, members: [node], config: { file } }
})
await until(() => greetings() === '')
console.log('it is enabled and running')

// hivemind resource create guest ada
for (const name of ['ada', 'grace']) await client.call('resource-create', { body: { kind: 'guest', name } })
await until(() => greetings() === 'hello ada\nhello grace')
console.log('it greeted two new guests')

// hivemind role enable again, with other settings. Only the process of the role restarts, not the agent.
await client.call('role-enable', {
  body: { source: { type: 'path', at: path }, members: [node], config: { file, greeting: 'goodbye' } }
})
await client.call('resource-remove', { params: { name: 'guest/ada' } })
await until(() => greetings() === 'goodbye grace')
console.log(`it has new settings, and the agent was not restarted: ${(await client.status()).agent.pid === pid}`)

await client.call('role-disable', { params: { name: 'greeter' } })
await client.call('resource-remove', { params: { name: 'guest/grace' } })
client.close()
rmSync(directory, { recursive: true })
