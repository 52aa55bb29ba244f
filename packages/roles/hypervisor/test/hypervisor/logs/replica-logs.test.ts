/** The logs of replicas, on files in the format of conmon: what a request finds, and what is deleted. */
import { appendFileSync, linkSync, mkdirSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { LOG_TAGS, type LogLine, logRequest } from '@hivemind/contracts'
import { logTime } from '@hivemind/system'
import t, { type Test } from 'tap'
import { keepOutput } from '../../../src/hypervisor/drivers/container/output.ts'
import { bundleOf } from '../../../src/hypervisor/drivers/container/paths.ts'
import { outputOf } from '../../../src/hypervisor/drivers/container/runtime.ts'
import { NodeLogs } from '../../../src/hypervisor/logs/node-logs.ts'
import { beyondNodeLimits, KEPT_MS, REPLICA_BYTES_MAX, SEGMENT_BYTES } from '../../../src/hypervisor/logs/retention.ts'
import { listSegments } from '../../../src/hypervisor/logs/segments.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { randomFrom } from '../../model/random.ts'

const timeAt = (second: number): string => new Date(second * 1_000).toISOString()
const record = (second: number, text: string, part = 'F'): string => `${timeAt(second)} stdout ${part} ${text}\n`

function newNode(t: Test) {
  const directory = t.testdir()
  const logs = new NodeLogs(() => directory)
  const rows = (request: object) =>
    logs.readApplication(logRequest.parse({ app: 'shop', ...request }), new AbortController().signal)
  const texts = async (request: object = {}): Promise<string[]> =>
    (await Readable.from(rows(request)).toArray()).map(({ text }) => text)
  function replica(id: string, fields: object = {}, tags = {}) {
    const replica = { application: 'shop', service: 'web', revision: 'web.1', image: 'a'.repeat(64), ...fields }
    const vm = { ...restoreVm(id, id, { driver: 'container', replica }), tags }
    const place = { vm, disks: '', directory: join(directory, 'guests', id) }
    mkdirSync(bundleOf(place), { recursive: true })
    return {
      file: outputOf(place),
      write(records: string) {
        appendFileSync(this.file, records)
        keepOutput(place)
        return this
      },
      rotate() {
        rmSync(this.file)
        return this
      },
      remove: () => rmSync(place.directory, { recursive: true })
    }
  }
  return { directory: join(directory, 'logs'), logs, rows, texts, replica }
}

t.test('times of any zone compare as texts', async t => {
  t.same(['2027-01-01T00:30:00.000000007+01:00', '2027-01-01T00:00:00Z', '2027-13-01T00:00:00Z', 'T'].map(logTime), [
    '2026-12-31T23:30:00.000000007Z',
    '2027-01-01T00:00:00.000000000Z',
    '',
    ''
  ])
})

t.test('any window has the lines that a plain filter finds, wherever lines and files are cut or damaged', async t => {
  const node = newNode(t)
  for (let seed = 1; seed <= 20; seed++) {
    const random = randomFrom(seed)
    const below = (limit: number): number => Math.floor(random() * limit)
    const app = `app-${seed}`
    const replicas = [0, 1, 2].map(number => {
      const one = node.replica(`${app}-${number}`, { application: app })
      let second = number
      return Array.from({ length: below(120) }, (_, at) => {
        second += 3 * below(3)
        const text = `${number} ${at} ${'x'.repeat(below(4) === 0 ? below(8_000) : 0)}`
        const cut = below(2) * below(text.length)
        if (cut > 0) one.write(record(second, text.slice(0, cut), 'P'))
        if (at > 0 && below(20) === 0) one.rotate()
        one.write(record(second, text.slice(cut)) + (below(60) === 0 ? `${'\0'.repeat(below(70_000))}\n` : ''))
        return { second, text }
      })
    })
    for (let round = 0; round < 5; round++) {
      const since = below(2) * below(200)
      const until = below(500)
      const tail = below(2) === 0 ? undefined : below(40)
      const wanted = replicas
        .map(lines => lines.filter(({ second }) => second >= since && second < until))
        .flatMap(lines => lines.filter((_, at) => lines.length - at <= (tail ?? Infinity)))
        .sort((one, other) => one.second - other.second)
        .map(({ text }) => text)
      const found = await node.texts({ app, since: timeAt(since), until: timeAt(until), tail })
      t.ok(found.join() === wanted.join(), `seed ${seed}, round ${round}`)
    }
  }
})

t.test('the last minute of a log that is ten times as long takes less than twice the reading', async t => {
  const node = newNode(t)
  const readBytes = (): number => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))?.[1])
  const costOf = async (length: number): Promise<number> => {
    node.replica(`of-${length}`).write(Array.from({ length }, (_, at) => record(at, 'x'.repeat(200))).join(''))
    const before = readBytes()
    t.equal((await node.texts({ replica: `of-${length}`, since: timeAt(length - 60) })).length, 60)
    return readBytes() - before
  }
  t.ok(2 * (await costOf(5_000)) > (await costOf(50_000)))
})

t.test('a request selects by application, service and release, and gets former replicas if it asks', async t => {
  const { replica, texts } = newNode(t)
  const made = (release: number, appId = 'ours') => ({ [LOG_TAGS.release]: String(release), [LOG_TAGS.appId]: appId })
  replica('namesake', {}, made(1, 'earlier')).write(record(0, 'namesake')).remove()
  replica('bank', { application: 'bank' }).write(record(0, 'bank'))
  replica('db', { service: 'db', revision: 'db.1' }, made(1)).write(record(1, 'db'))
  replica('job', { service: 'job', revision: 'job.1', job: true }, made(1))
    .write(record(2, 'job', 'P'))
    .remove()
  replica('old', {}, made(1)).write(record(3, 'old')).remove()
  replica('new', { revision: 'web.2' }, made(2)).write(record(4, 'new'))
  const all = { former: true, appId: 'ours' }
  t.same(await texts(), ['db', 'new'])
  t.same(await texts({ ...all, services: ['web'] }), ['old', 'new'])
  t.same(await texts({ ...all, release: { number: 2, revisions: ['db.1', 'job.1', 'web.2'] } }), ['db', 'new'])
  t.same(await texts({ ...all, release: { number: 1 } }), ['db', 'job', 'old'])
})

t.test('a reader follows through a new file, and gets a replica that comes and goes between two polls', async t => {
  const node = newNode(t)
  const web = node.replica('web').write(record(1, 'first') + record(2, 'second'))
  const rows = node.rows({ follow: true, tail: 1 })
  const next = async (): Promise<string> => ((await rows.next()).value as LogLine).text
  t.equal(await next(), 'second')
  t.match(await rows.next(), { value: { caughtUpAt: String } })
  const now = Date.now() / 1_000
  web
    .write(record(now + 1, 'thi', 'P'))
    .rotate()
    .write(record(now + 1, 'rd'))
  node
    .replica('job')
    .write(record(now + 2, 'job'))
    .remove()
  t.same([await next(), await next()], ['third', 'job'])
  web.write(record(now + 3, 'last', 'P')).remove()
  t.equal(await next(), 'last')
})

t.test('the files that release 0.1.2 has kept become the beginning of the log', async t => {
  const node = newNode(t)
  const web = node.replica('web')
  appendFileSync(`${web.file}.old`, record(1, 'old'))
  appendFileSync(web.file, record(2, 'present'))
  linkSync(web.file, `${web.file}.link`)
  web.write(record(3, 'upgraded')).rotate().write(record(4, 'next'))
  t.same(await node.texts(), ['old', 'present', 'upgraded', 'next'])
})

t.test('a replica that prints without end stays within its size', async t => {
  const node = newNode(t)
  const web = node.replica('web').write('')
  for (let count = 0; count < 40; count++) truncateSync(web.rotate().write('').file, SEGMENT_BYTES)
  t.equal(
    listSegments(join(node.directory, 'web')).reduce((sum, { bytes }) => sum + bytes, 0),
    REPLICA_BYTES_MAX
  )
})

t.test('after seven days only the file that a replica still writes is left', async t => {
  const { replica, logs, texts, directory } = newNode(t)
  replica('gone').write(record(1, 'gone')).remove()
  replica('web').write(record(2, 'full')).rotate().write(record(3, 'active'))
  await logs.prune(Date.now() + KEPT_MS - 3_600_000)
  t.same(await texts({ former: true }), ['gone', 'full', 'active'])
  await logs.prune(Date.now() + KEPT_MS + 1_000)
  t.same([await texts({ former: true }), readdirSync(directory)], [['active'], ['web']])
})

t.test('a full node deletes the oldest lines of the service that has the most', async t => {
  const segment = (writtenAt: number) => ({ bytes: SEGMENT_BYTES, writtenAt, isActive: writtenAt === 6 })
  const services = [[1].map(segment), [5, 3, 4, 6].map(segment)]
  t.same(beyondNodeLimits(services, 3 * SEGMENT_BYTES, 9), [3, 4].map(segment))
  t.equal(beyondNodeLimits(services, 0, 9).length, 4, 'but never a file that is being written')
})
