/**
 * `hivemind dns import` with a real agent and its name server.
 *
 * Roles: dns.
 */
import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePort, Site, until } from '../rig/index.ts'

const RECORDS = 2_000

t.test('a zone file is imported once, and answered', async t => {
  const site = new Site({ t })
  const { client } = await site.init()
  const port = await freePort()
  const config = { zone: 'hive.test', zones: ['example.org'], listen: `127.0.0.1:${port}` }
  await client.call('role-enable', { body: { source: { type: 'package', at: 'dns' }, config } })
  const resolver = new Resolver({ timeout: 1_000, tries: 3 })
  resolver.setServers([`127.0.0.1:${port}`])
  await until('the name server', () => resolver.resolve('example.org', 'SOA'))

  const file = join(t.testdir(), 'db.example.org')
  const rows = Array.from({ length: RECORDS }, (_, at) => `r${at} A 10.0.${at >> 8}.${at & 255}`)
  writeFileSync(file, `${['$TTL 1h', '@ SOA ns h 1 2 3 4 5', 'caa CAA 0 issue "x"', ...rows].join('\r\n')}\r\n`)
  const imported = async (...words: readonly string[]) => {
    const { code, stdout } = await site.a.try('dns import', file, '--zone', 'example.org', '-o', 'json', ...words)
    return { code, ...(JSON.parse(stdout) as { readonly item: object }).item }
  }
  const leftOut = [{ line: 3, name: 'caa.example.org', type: 'CAA' }]
  t.match(await imported('--dry-run'), { code: 10, created: RECORDS, dryRun: true })
  t.match(await imported(), { code: 10, created: RECORDS, ignored: 1, leftOut })
  t.match(await imported(), { code: 10, created: 0, changed: 0, unchanged: RECORDS })
  t.same(await until('the last record', () => resolver.resolve4(`r${RECORDS - 1}.example.org`)), ['10.0.7.207'])

  writeFileSync(file, 'r0 A 10.9.9.9\nr1 CNAME r2\n')
  t.match(await imported(), {
    replaced: [{ name: 'r0.example.org', type: 'A' }],
    code: 10,
    changed: 1,
    refused: 1,
    leftOut: [{ line: 2, reason: /r1\.example\.org\. already has records of type A/ }]
  })
})
