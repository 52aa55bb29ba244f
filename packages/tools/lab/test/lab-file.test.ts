/** Lab files without agents; test/ starts a whole lab. */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { choosePorts, deleteLab, planLab, readLab, writeLab } from '../src/cluster/lab-file.ts'

t.test('a lab has voters first, each agent with its own directory and port', async t => {
  t.strictSame(planLab('/lab', 2, 1, [1, 2, 3]), [
    { name: 'a', part: 'voter', dataDir: '/lab/a', listen: '127.0.0.1:1' },
    { name: 'b', part: 'voter', dataDir: '/lab/b', listen: '127.0.0.1:2' },
    { name: 'c', part: 'member', dataDir: '/lab/c', listen: '127.0.0.1:3' }
  ])
})

t.test('ports are consecutive from a base, or free and distinct', async t => {
  t.strictSame(await choosePorts(7400, 3), [7400, 7401, 7402])
  const free = await choosePorts(0, 5)
  t.equal(new Set(free).size, 5)
  t.ok(free.every(port => port > 0))
})

t.test('deleting a lab removes its agents and nothing else', async t => {
  const outer = t.testdir()
  const dir = join(outer, 'lab')
  mkdirSync(dir)
  mkdirSync(join(outer, 'outside'))
  const agents = [...planLab(dir, 1, 0, [1]), { name: '../outside', part: 'member' as const, dataDir: '/', listen: '' }]
  for (const name of ['a', 'mine']) mkdirSync(join(dir, name))
  writeLab(dir, { whole: true, startedAt: '', agents })
  deleteLab(dir, { whole: true, startedAt: '', agents })
  t.notOk(existsSync(join(dir, 'a')))
  t.ok(existsSync(join(dir, 'mine')))
  t.ok(existsSync(join(outer, 'outside')))
  t.equal(readLab(dir), null)
})
