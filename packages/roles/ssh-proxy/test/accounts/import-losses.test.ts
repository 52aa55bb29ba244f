/** An import loses and merges nothing without saying so. */
import t from 'tap'
import { planImport } from '../../src/accounts/import/plan.ts'
import { readUserFile } from '../../src/accounts/import/user-file.ts'
import { expiryTime, parseExpiry } from '../../src/shared/expiry.ts'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { ADA, BOB, RSA } from '../keys.ts'

const named = (key: string, comment: string): string => `${key.split(' ').slice(0, 2).join(' ')} ${comment}`
const user = (name: string, ...keys: string[]): User => ({ ...NEW_USER, id: `R${name}`, name, keys })
const plan = (text: string, ...present: readonly User[]) => planImport(readUserFile(text), present)

t.test('headings may have a zone, a unit, a period, or the opposite sense', t => {
  for (const text of [
    'name,Expires (UTC),Monthly quota,Disabled\nada,2020-01-31,50GB,yes',
    'name,expires_at_utc,Quota (GB/month),is_locked\nada,2020-01-31,50,TRUE',
    'name,Valid until,Daily limit,Active,Disabled?\nada,2020-01-31,50GB/month,yes,x'
  ])
    t.strictSame(plan(text).steps[0]?.fields, { expires: '2020-01-31', quota: '50GB/month', enabled: false }, text)
  t.strictSame(plan('name,Disabled\nada,no').steps[0]?.fields, { enabled: true })
  t.end()
})

t.test('an unknown column is named, and stops the import if it may affect access', t => {
  t.same(plan('name,Mail,Empty,\nada,a@example.org,,x').notes, ['ignores the column "Mail"', 'ignores the column 4'])
  for (const heading of ['Contract ends', 'Expires (CET)', 'Key 2', 'key']) {
    const text = `name,key,${heading}\nada,${ADA},x`
    t.throws(() => plan(text), { message: `the column "${heading}" may affect access` })
    t.equal(readUserFile(text, undefined, [heading]).users.length, 1)
  }
  t.throws(() => plan(`Customer,Key,Expires\nada,${ADA},2020-01-31`), { message: /header without a column "name"/ })
  t.match(plan('name,groups\nada,dba,ops'), { steps: { length: 0 }, refused: [{ problem: /more than 2 values/ }] })
  t.end()
})

t.test('comments that may name different people make no user', t => {
  for (const [one, other] of [
    ['john@acme.example', 'john@globex.example'],
    ['John Schmidt', 'John Meier']
  ] as const) {
    const refused = { steps: { length: 0 }, refused: [{ name: 'john', problem: /may be different people/ }] }
    t.match(plan(`${named(ADA, one)}\n${named(BOB, other)}`), refused)
    t.match(plan(named(BOB, other), user('john', named(ADA, one))), refused, 'also in two imports')
  }
  t.same(plan(`${named(ADA, 'ada@air.local')}\n${named(BOB, 'ada@pro.local')}`).notes, [
    'joins as ada: ada@air.local, ada@pro.local'
  ])
  t.end()
})

t.test('a bad row takes no key away, and a key that is removed is named', t => {
  const ada = user('ada', ADA, BOB)
  t.match(plan(`name,key,expires\nada,${ADA},\nada,${BOB},soon`, ada), {
    steps: { length: 0 },
    refused: [{ line: 2, problem: /because line 3/ }, { line: 3 }]
  })
  t.match(plan(`name,key\nada,${ADA}\n,${BOB}`, ada), { unchanged: 1, notes: [/removes no keys, because line 3/] })
  t.strictSame(plan('name,groups\nada,dba\nada,dba', ada).steps[0]?.fields, { groups: ['dba'] })
  t.match(plan(`name,key\nada,${BOB}`, ada).notes, [/^removes a key of ada: SHA256:jHq31/])
  t.end()
})

t.test('keys of RFC 4716 are read in files and in cells', t => {
  const body = RSA.split(' ')[1]?.replace(/.{70}/g, '$&\r\n')
  const block = `---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: "bob@\\\r\ndesk"\r\n${body}\r\n---- END SSH2 PUBLIC KEY ----`
  const bob = { name: 'bob', fields: { keys: [named(RSA, 'bob@desk')] } }
  t.match(readUserFile(`${block}\r\n${ADA}`).users, [bob, { name: 'ada', line: 11 }])
  t.match(readUserFile(`name,key\nbob,"${block.replaceAll('"', '""')}"`).users, [bob])
  t.end()
})

t.test('from= stays with its key, and replaces the line without it', t => {
  t.same(plan(`no-pty,from="10.0.0.0/8, !10.0.0.1" ${ADA}`, user('ada', ADA)).steps[0]?.fields.keys, [
    `from="10.0.0.0/8,!10.0.0.1" ${ADA}`
  ])
  t.end()
})

t.test('a date without a time gets a note that access ends as it begins, and 24:00 includes the day', t => {
  t.match(plan('name,expires\nada,25.12.2026').notes, [/when 2026-12-25 begins.*"2026-12-25 24:00"/])
  t.equal(expiryTime(parseExpiry('2026-12-25 24:00')), Date.parse('2026-12-26'))
  t.same(plan('name,expires\nada,2026-12-25 24:00').notes, [])
  t.end()
})

t.test('the key of a bad row goes to nobody else', async t => {
  t.match(plan(`name,key,expires\nada,${ADA},soon\nfay,${ADA},`), {
    steps: { length: 0 },
    refused: [{ line: 2 }, { line: 3, problem: /line 2 has the same key/ }]
  })
})

t.test('an unknown column of ticks stops the import, in any language', async t => {
  for (const column of ['Gone\nada;yes', 'Gesperrt\nada;WAHR\nbob;'])
    t.throws(() => plan(`name;${column}`), { message: 'may affect access' })
})

t.test('an unknown column of dates or amounts stops the import until it is ignored', async t => {
  for (const [heading, cell] of [
    ['Paid through', '2027-01-31'],
    ['Bezahlt bis', '31.01.2027'],
    ['Renews', '1/31/27 0:00'],
    ['Due', 'Jan 31, 2027'],
    ['Due', '31-Jan-27'],
    ['Data cap (GB)', '50'],
    ['Plan', '1,5 TB'],
    ['Plan', '50GB/month']
  ] as const) {
    const text = `name;${heading}\nada;n/a\nbob;${cell}`
    t.throws(() => plan(text), { message: `the column "${heading}" may affect access` }, cell)
    t.equal(readUserFile(text, undefined, [heading]).users.length, 2)
  }
  t.throws(() => plan('name,\nada,50'), { message: 'the column 2 may affect access' })
  t.equal(readUserFile('name,\nada,50', undefined, ['2']).users.length, 1)
  t.equal(plan('name;Phone;Office\nada;+49 30 1234567;second floor').notes.length, 2)
})

t.test('a quota may have a decimal comma, but no separator that could be one of thousands', async t => {
  const planOf = (quota: string) => plan(`name;Monthly quota (GB)\nada;${quota}`)
  t.same(planOf('1,5').steps[0]?.fields, planOf('1.5').steps[0]?.fields)
  t.equal(planOf('1,5').steps.length, 1)
  for (const quota of ['1.000', '1,000']) t.match(planOf(quota).refused, [{ problem: /thousands or decimals/ }])
})
