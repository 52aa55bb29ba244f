/** A restore with an old recovery key notices the backups that were made after its rotation. */
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { listClusterSnapshots, newerBackupTime } from '../../src/client/other-keys.ts'

const OLD = 'cluster/00000000000000aa'
const NEW = 'cluster/00000000000000bb'
const DAY_MS = 86_400_000
const TIMES = { [OLD]: DAY_MS, [`${OLD}@2`]: 2 * DAY_MS, [NEW]: 3 * DAY_MS }
const never = new AbortController().signal
const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

t.test('the files of a directory tell whether another key has newer backups', async t => {
  const location = t.testdir()
  for (const [folder, at] of Object.entries(TIMES)) {
    mkdirSync(join(location, folder, 'snapshots'), { recursive: true })
    const file = join(location, folder, 'snapshots', 'one')
    writeFileSync(file, '')
    utimesSync(file, new Date(at), new Date(at))
  }
  const files = await listClusterSnapshots({ location, keys: {} }, never)
  t.equal(newerBackupTime(files, OLD, 2 * DAY_MS), 3 * DAY_MS)
  t.equal(newerBackupTime(files, NEW, 3 * DAY_MS), null)
  t.equal(newerBackupTime(files, OLD, DAY_MS / 2), undefined, 'the times of copied files say nothing')
  t.equal(newerBackupTime([], OLD, DAY_MS), undefined)
})

t.test('a bucket is listed in the region that it names', async t => {
  const server = createServer(({ url = '', headers }, response) => {
    if (!headers.authorization?.includes('/eu-west-1/'))
      return response.writeHead(400).end('<Error><Region>eu-west-1</Region></Error>')
    const prefix = new URL(url, 'http://s3').searchParams.get('prefix')
    const parts = Object.entries(TIMES).map(([folder, at]) => {
      if (prefix === 'prod/cluster/') return `<CommonPrefixes><Prefix>prod/${folder}/</Prefix></CommonPrefixes>`
      if (prefix !== `prod/${folder}/snapshots/`) return ''
      return `<Contents><Key>${prefix}one</Key><LastModified>${new Date(at).toISOString()}</LastModified></Contents>`
    })
    return response.end(`<ListBucketResult><Prefix>${prefix}</Prefix>${parts.join('')}</ListBucketResult>`)
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => void server.close())
  const location = `s3:http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket/prod`
  t.equal(newerBackupTime(await listClusterSnapshots({ location, keys }, never), OLD, 2 * DAY_MS), 3 * DAY_MS)
})
