/**
 * A role that keeps a certificate for each site, and renews them on a schedule. It looks only at sites that changed.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/07-resources-and-schedules.ts
 *
 * docs/reference/role-sdk.md explains `resources`, `before`, `every` and `schedules`.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })
const path = mkdtempSync(join(tmpdir(), 'certificates-'))
writeFileSync(
  join(path, 'index.ts'),
  `import { defineRole, trackResources } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'certificates', version: '1.0.0', holders: 'one', config: z.object({}),
  watches: { resources: ['site', 'certificate'] },
  proposes: { resources: ['certificate'] },
  track: trackResources,

  async reconcile (view, { before, resources }) {
    for (const { now, before: old } of view.changedSince(before)) {
      const { name } = now ?? old
      const site = await resources.find('site', name)
      const certificate = await resources.find('certificate', name)
      if (site !== null && certificate === null) await resources.create('certificate', name)
      if (site === null && certificate !== null) await resources.remove(certificate)
    }
  },

  schedules: {
    renew: {
      cron: '* * * * * *', // Each second. A real one is '0 3 * * *', at three in the night.
      catchUp: true,       // Also when no node held the role at three.
      async run ({ view, resources }) {
        for (const row of view.all.values()) {
          if (row.kind === 'certificate') await resources.change(row, () => ({ tags: { renewed: 'yes' } }))
        }
      }
    }
  },

  every: {
    count: {
      ms: 200,
      run ({ view, report }) {
        const rows = [...view.all.values()].filter(({ kind }) => kind === 'certificate')
        report('certificates: ' + rows.length)
      }
    }
  }
})
`
)

/** Wait until these sites have a certificate, and no others. */
async function certificatesOf(sites: string, selector = ''): Promise<void> {
  for (const end = Date.now() + 30_000; Date.now() < end; await new Promise(resolve => setTimeout(resolve, 50))) {
    const { items } = await client.call('resource-list', { query: { kind: 'certificate', selector } })
    if (
      items
        .map(({ name }) => name)
        .toSorted()
        .join(' and ') === sites
    )
      return
  }
  throw new Error('timed out')
}

const { name: node } = await client.status()
await client.call('role-enable', { body: { source: { type: 'path', at: path }, members: [node], config: {} } })

for (const name of ['blog', 'shop']) await client.call('resource-create', { body: { kind: 'site', name } })
await certificatesOf('blog and shop')
console.log('blog and shop have a certificate')

await client.call('resource-remove', { params: { name: 'site/blog' } })
await certificatesOf('shop')
console.log('blog is gone, and so is its certificate')

await certificatesOf('shop', 'renewed=yes')
console.log('the schedule has renewed the one of shop')

let report = ''
while (report !== 'certificates: 1') {
  report = (await client.call('role-show', { params: { name: 'certificates' } })).item.here?.report ?? ''
  await new Promise(resolve => setTimeout(resolve, 50))
}
console.log(`its status is "${report}"`)

await client.call('role-disable', { params: { name: 'certificates' } })
await client.call('resource-remove', { params: { name: 'certificate/shop' } })
await client.call('resource-remove', { params: { name: 'site/shop' } })
client.close()
rmSync(path, { recursive: true })
