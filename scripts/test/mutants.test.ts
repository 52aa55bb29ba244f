/**
 * Goal: the planted bugs stay up to date. Method: apply each one in memory; `npm run mutants` runs them.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { BUG_CLASSES, type BugClass } from '../mutants/bug-classes.ts'
import { applyMutant, type Mutant, mismatch, pathOf } from '../mutants/mutant.ts'
import { PAGE, readPage, undetected, updatePage } from '../mutants/page.ts'
import { MUTANTS } from '../mutants/planted/all-mutants.ts'

const root = join(import.meta.dirname, '..', '..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

t.test('the original text of every bug occurs once in its file', async t => {
  t.same(
    MUTANTS.map(mutant => mismatch(mutant, read(pathOf(mutant)))).filter(reason => reason !== null),
    []
  )
})

t.test('every class has a bug, and every bug has a unique id', async t => {
  const rows = new Set<string>(MUTANTS.flatMap(mutant => mutant.rows))
  t.same(
    (Object.keys(BUG_CLASSES) as BugClass[]).filter(row => !rows.has(row)),
    []
  )
  t.ok(MUTANTS.length >= 40)
  t.same(
    MUTANTS.map(({ id }) => id).filter((id, at, ids) => ids.indexOf(id) !== at),
    []
  )
})

t.test('the page lists every bug, and each was found', async t => {
  const page = read(PAGE)
  t.same(undetected(page, MUTANTS), [])
  t.same(
    [...readPage(page).keys()],
    MUTANTS.map(({ id }) => id)
  )
  t.equal(updatePage(page, MUTANTS, []), page, 'the page is generated from the code')
})

const one: Mutant = { id: 'raft-one', rows: ['RF1'], bug: 'it is wrong', file: 'x.ts', text: 'a', becomes: 'b$&' }

t.test('a text that occurs never or twice is rejected', async t => {
  t.equal(applyMutant(one, 'cat'), 'cb$&t')
  t.throws(() => applyMutant(one, 'dog'), /found 0 times/)
  t.throws(() => applyMutant(one, 'banana'), /found 3 times/)
})

t.test('a bug that no test finds counts as undetected', async t => {
  const line = (cells: string): string => `| \`raft-one\` | RF1 | it is wrong | ${cells} |\n`
  t.same(undetected(line('no | yes | no | raft 3'), [one]), [])
  t.same(undetected(line('no | – | no | no (300)'), [one]), ['raft-one'])
  t.same(undetected('', [one]), ['raft-one'])
})
