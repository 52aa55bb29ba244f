/**
 * Give a secret to a role, and change it.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/10-use-a-secret.ts
 *
 * docs/how-to/secrets.md and docs/reference/role-sdk.md explain it.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })
const path = mkdtempSync(join(tmpdir(), 'use-a-secret-'))

// A role that signs in to a provider. It tells the length of its token, and nothing else about it.
writeFileSync(
  join(path, 'index.ts'),
  `import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'cloud',
  version: '1.0.0',
  holders: 'one',
  secrets: ['provider-token'],
  config: z.object({}),
  select: () => null,
  async reconcile (_view, { secret, report }) {
    const token = await secret('provider-token')
    report('signed in with a token of ' + token.length + ' characters')
  }
})
`
)

/** `hivemind role show cloud` until it reports something new. */
async function nextReport(before = ''): Promise<string> {
  for (const end = Date.now() + 30_000; Date.now() < end;) {
    const {
      item: { here }
    } = await client.call('role-show', { params: { name: 'cloud' } })
    if (here !== null && here.report !== '' && here.report !== before) return here.report
    await new Promise(resolve => setTimeout(resolve, 50))
  }
  throw new Error('timed out')
}

// hivemind secret set provider-token --roles cloud
const set = async (value: string): Promise<void> => {
  const body = { name: 'provider-token', value: Buffer.from(value).toString('base64'), roles: ['cloud'] }
  const { item } = await client.call('secret-set', { body })
  console.log(`set provider-token, version ${item.secret.version}`)
}
await set('correct horse')

// hivemind role enable ./cloud --on NODE
const { name: node } = await client.status()
await client.call('role-enable', { body: { source: { type: 'path', at: path }, members: [node], config: {} } })
const first = await nextReport()
console.log(first)

await set('correct horse battery')
console.log(await nextReport(first))

// hivemind secret list
const { items } = await client.call('secret-list')
console.log(items.map(({ name, version, roles }) => `${name}, version ${version}, for ${roles.join()}`).join('\n'))

await client.call('role-disable', { params: { name: 'cloud' } })
await client.call('secret-remove', { params: { name: 'provider-token' } })
client.close()
rmSync(path, { recursive: true })
