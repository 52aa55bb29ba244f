/** A name in CSV output stays text in a spreadsheet. */
import t from 'tap'
import { csvOf } from '../../src/role-commands/csv.ts'

t.test('a name that would become a formula, number, date or truth value gets an apostrophe', async t => {
  const cellOf = (name: string): unknown => csvOf([{ name }], ['name']).slice('name\n'.length)
  for (const name of ['=1+1', '+1', '-1', '@a', ' =1', '007', '1e5', '2030-01', 'mar-1', 'sept2', 'true'])
    t.equal(cellOf(name), `'${name}`)
  for (const name of ['ada', 'mark1', 'may', 'trueman', 'u1']) t.equal(cellOf(name), name)
})

t.test('separators and quotes are quoted, and other values stay as they are', async t => {
  const row = { name: 'a,"b"', month: '2030-01', bytes: 5, quota: null, complete: false }
  t.equal(csvOf([row], Object.keys(row)), 'name,month,bytes,quota,complete\n"a,""b""",2030-01,5,,false')
  t.equal(csvOf([], ['name', 'bytes']), 'name,bytes')
})
