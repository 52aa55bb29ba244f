/**
 * Goal: a cluster of release 0.1.4 (data format 5) is upgraded node by node; its clients notice nothing, and all its
 * data stays. Method: as for 0.1.3, with a second application that has a stored variable, replicas on a shared disk,
 * and a snapshot from before a migration.
 *
 * Roles: all.
 */
import { writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import type { Release } from '../rig/installations.ts'
import { until } from '../rig/until.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.4')
const { addClient, site, step } = await import('./cluster/upgrade-steps.ts')
const { addDataSteps, addUpgradeSteps, applyText, BOX, request, start, type } = await import(
  './cluster/protected-application.ts'
)

const WITH_VOLUME = `${BOX}, storage_opt: { size: 64M }, volumes: ["pages:/pages"]`

/** `front` has no size, so its page is on a shared disk. The page has the variable, and differs after each start. */
const composeOf = (schema: number): string => `name: wiki
services:
  front: { ${BOX}, environment: { MOTTO: "\${MOTTO}" }, x-hivemind: { route: wiki.test, port: 80 },
    command: [/bin/busybox, sh, -c,
      "read id < /proc/sys/kernel/random/uuid; echo $$MOTTO $$id > /index.html; exec /bin/busybox httpd -f -h /"] }
  migrate: { ${WITH_VOLUME}, command: [/bin/busybox, sh, -c, "echo schema ${schema} > /pages/index.html"] }
  store: { ${WITH_VOLUME}, command: [/bin/busybox, httpd, -f, -h, /pages],
    depends_on: { migrate: { condition: service_completed_successfully } },
    x-hivemind: { route: store.test, port: 80 } }
volumes:
  pages: { x-hivemind: { backup: daily, size: 64M } }
`

const apply = async (release: Release, schema: number): Promise<unknown> =>
  await applyText(release, 'wiki', composeOf(schema))

async function storeMotto(release: Release, motto: string): Promise<void> {
  site.write('motto.env', `MOTTO=${motto}\n`)
  await type(release, `hive:app env set wiki --file ${site.path('motto.env')}`)
}

let firstPage = ''

t.test(
  'a cluster of 0.1.4 serves its clients, and has migrated a volume',
  async t =>
    await start(t, old, async () => {
      await storeMotto('old', 'stored')
      for (const schema of [1, 2]) t.hasStrict(await apply('old', schema), { outcome: 'serving', release: schema })
      firstPage = await request('wiki.test')
      t.match(firstPage, /^200 stored [\w-]+\n$/)
      await addClient(
        'the replica on a shared disk',
        async () => await request('wiki.test'),
        new RegExp(`^${firstPage}$`)
      )
    })
)

const OTHER = site.path('wiki/other.yaml')

/** These are refused whichever release the deployer has. */
async function refuseNewOrders(t: Test): Promise<void> {
  writeFileSync(
    OTHER,
    `name: other\nservices:\n  web: { ${BOX}, command: [/bin/busybox, httpd, -f], ` +
      'x-hivemind: { route: wiki.test, port: 80 } }\n'
  )
  const applies = ['--no-start', '--take-from wiki'].map(option => `apply -f ${OTHER} ${option}`)
  for (const line of ['hive:app stop wiki', ...applies])
    await t.rejects(type('new', `${line} --yes`), /release 0\.1\.4 .*hivemind upgrade finish/s, line)
}

step('nodes of 0.1.4 refuse the new commands, which name the release that they need', async t => {
  await refuseNewOrders(t)
  await t.rejects(type('new', 'hive:app start wiki'), /0\.1\.4 does not support app start/)
  await t.rejects(type('new', 'hive:app restore wiki --as notes --replace --yes'), /0\.1\.4 does not support --replace/)
  await t.rejects(type('new', `hive:app cp wiki --archive ${OTHER} store:/pages`), /--archive needs release 0\.1\.5/)
})

addUpgradeSteps('0.1.4', refuseNewOrders)

step('the unchanged file keeps its replica on the shared disk', async t => {
  t.hasStrict(await apply('new', 2), { changed: false, release: 2 })
  t.equal(await request('wiki.test'), firstPage)
})

step('the snapshot that 0.1.4 has taken before a release is restored', async t => {
  t.equal(await request('store.test'), '200 schema 2\n')
  await type('new', 'hive:app restore wiki --before-release 2 --yes --wait 5m')
  t.equal(await request('store.test'), '200 schema 1\n')
})

step('the variable that 0.1.4 has stored reaches a new replica, and can be changed', async t => {
  await type('new', 'hive:app restart wiki front')
  const page = await request('wiki.test')
  t.not(page, firstPage)
  t.match(page, /^200 stored /)
  await storeMotto('new', 'changed')
  t.match(await request('wiki.test'), /^200 changed /)
})

step('the replicas on the shared disk are removed', async t => {
  await type('new', 'hive:app remove wiki --yes')
  await t.resolves(until('their end', async () => !/wiki\./.test(await type('new', 'vm list'))))
})

addDataSteps('0.1.4')
