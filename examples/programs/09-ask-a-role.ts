/**
 * Add a command to hivemind with a role, and follow a streamed answer. The role works on one node, and both work on
 * every node.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/09-ask-a-role.ts
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const addr = process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock'
const client = connect({ addr })
const directory = mkdtempSync(join(tmpdir(), 'ask-a-role-'))
const HIVEMIND = join(import.meta.dirname, '../../packages/node/cli/bin/hivemind.js')

const at = join(directory, 'rockets.ts')
writeFileSync(
  at,
  `import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'

const rockets = [{ name: 'ariane', stages: 2 }, { name: 'saturn', stages: 3 }]

export const role = defineRole({
  name: 'rockets', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},

  asks: {
    list: defineAsk(
      z.object({ stages: z.number().optional().describe('Only rockets with so many stages.') }),
      ({ stages }) => rockets.filter(one => stages === undefined || one.stages === stages),
      { reads: true }
    ),
    // Callers get each value as it comes.
    launch: defineAsk(z.object({ name: z.string().describe('Name of a rocket.') }), async function * ({ name }) {
      for (const count of [3, 2, 1]) yield count
      yield name + ' has left'
    }, { needs: 'operator' })
  },

  commands: {
    list: { about: 'List rockets.', examples: ['hivemind rockets list --stages 3'], columns: ['name', 'stages'] },
    launch: { about: 'Launch a rocket.', arguments: ['name'] }
  }
})
`
)

// The agent that we talk to does not hold the role, if there is another one.
const { name: here } = await client.status()
const others = (await client.members()).filter(({ name, condition }) => name !== here && condition === 'alive')
const other = others[0]?.name ?? here
await client.call('role-enable', { body: { source: { type: 'path', at }, members: [other] } })
for (let ready = false; !ready; await new Promise(resolve => setTimeout(resolve, 50))) {
  const { items } = await client.call('role-nodes', { params: { name: 'rockets' } }).catch(() => ({ items: [] }))
  ready = items.some(one => one.here?.state === 'ready')
}

// hivemind rockets list --stages 3
const listed = spawnSync(process.execPath, [HIVEMIND, 'rockets', 'list', '--stages', '3', '--addr', addr])
console.log(String(listed.stdout) + String(listed.stderr))

// hivemind rockets launch saturn
const answer = await client.askRole({ role: 'rockets', ask: 'launch', input: { name: 'saturn' } })
if (answer.type === 'stream') for await (const { value } of answer.rows) console.log(value)

await client.call('role-disable', { params: { name: 'rockets' } })
client.close()
rmSync(directory, { recursive: true })
