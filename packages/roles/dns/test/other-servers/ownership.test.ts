/** Which records of a remote zone the dynamic update client changes. */
import t from 'tap'
import { RemoteRecords } from '../../src/dynamic-update/ownership.ts'
import { TYPE, typeText } from '../../src/wire/constants.ts'
import { keyOf, type Name, type NameKey, nameText, parseName } from '../../src/wire/name.ts'
import { parseRdata, rdataText } from '../../src/wire/rdata.ts'
import type { RecordSet } from '../../src/wire/response-writer.ts'
import type { Node } from '../../src/zone/zone.ts'

const apex = parseName('a.test') as Name

function setOf(line: string): RecordSet {
  const [name = '', typeName = '', ...value] = line.split(' ')
  const type = TYPE[typeName as keyof typeof TYPE]
  const { rdata } = parseRdata(type, value.join(' ')) as { readonly rdata: string }
  return { name: parseName(name) as Name, type, ttl: 60, rdatas: [rdata] }
}

const nodesOf = (sets: readonly RecordSet[]): Map<NameKey, Node> =>
  new Map(
    Array.from(
      Map.groupBy(sets, ({ name }) => keyOf(name)),
      ([key, sets]) => [key, { name: key as string as Name, sets }]
    )
  )

const lineOf = ({ name, type, rdatas }: RecordSet): string =>
  `${nameText(name).replace(/\.$/, '')} ${typeText(type)} ${rdataText(type, rdatas[0] ?? '')}`

/** Send our records with a new client, which knows only the remote zone. */
function copy(remote: readonly RecordSet[], ...ours: string[]) {
  const records = new RemoteRecords(nodesOf(remote))
  const changes = records.plan({ apex, key: keyOf(apex), nodes: nodesOf(ours.map(setOf)) }, null)
  const removed = new Set(changes.flatMap(one => one.removed).map(lineOf))
  const sets = [...remote.filter(set => !removed.has(lineOf(set))), ...changes.flatMap(one => one.added)]
  const lines = sets.map(lineOf).filter(line => !line.includes('._hivemind.'))
  return { sets, lines, changes, conflicts: records.conflicts }
}

t.test('a new client removes the records that an earlier one wrote, and no others', async t => {
  const foreign = ['a.test MX 10 mail.a.test.', 'mail.a.test A 10.0.0.1', 'db.service.a.test A 10.0.0.2']
  const ours = ['a.test A 10.0.0.3', '*.shop.a.test A 10.0.0.4']
  const first = copy(foreign.map(setOf), ...ours)
  t.strictSame(first.lines, [...foreign, ...ours])
  t.strictSame(copy(first.sets, ...ours).changes, [])
  t.strictSame(copy(first.sets).sets.map(lineOf), foreign)
})

t.test('a foreign record keeps out a different one of ours', async t => {
  const foreign = ['www.a.test A 10.0.0.1', 'ftp.a.test A 10.0.0.1']
  const { changes, conflicts } = copy(foreign.map(setOf), 'www.a.test A 10.0.0.2', 'ftp.a.test CNAME www.a.test.')
  t.strictSame(changes, [])
  t.strictSame(conflicts, ['ftp.a.test. CNAME', 'www.a.test. A'])
})

t.test('a copy without markers is adopted', async t => {
  const remote = ['www.a.test A 10.0.0.1', 'web.service.a.test A 10.0.0.1'].map(setOf)
  const first = copy(remote, 'www.a.test A 10.0.0.1', 'web.service.a.test A 10.0.0.2')
  t.strictSame(first.lines, ['www.a.test A 10.0.0.1', 'web.service.a.test A 10.0.0.2'])
  t.strictSame(copy(first.sets).sets, [])
})

t.test('adding and removing an equal record does not delete a foreign one', async t => {
  const [own, www] = ['a.test A 10.0.0.3', 'www.a.test A 10.0.0.1']
  const added = copy([...copy([], own).sets, setOf(www)], own, www)
  t.strictSame([added.changes, added.conflicts], [[], []])
  t.strictSame(copy(added.sets, own).lines, [own, www])
})

t.test('a record that looks like a marker is not copied', async t => {
  const www = 'www.a.test A 10.0.0.1'
  const forged = copy([], www).sets.filter(({ type }) => type === TYPE.TXT)
  t.strictSame(copy([setOf(www)], `${nameText(forged[0]?.name as Name)} TXT mine`).changes, [])
})

t.test('a marker is removed if somebody else has deleted its record', async t => {
  const markers = copy([], 'www.a.test A 10.0.0.1').sets.filter(({ type }) => type === TYPE.TXT)
  t.equal(markers.length, 1)
  t.strictSame(copy(markers).sets, [])
})
