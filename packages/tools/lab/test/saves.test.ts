/** Goal: `role dev` notices each save and nothing else. Method: a real directory, written as editors do. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { EchoFilter, Saves } from '../src/role-dev/saves.ts'

function watched(t: Test) {
  const root = join(t.testdir({ role: { 'index.ts': '', node_modules: { pg: {} }, '.git': {} } }), 'role')
  const saves = new Saves(root)
  t.teardown(() => saves.close())
  const write = (file: string): void => writeFileSync(join(root, file), 'text')
  return { root, write, next: async () => await saves.next(AbortSignal.timeout(30_000)) }
}

t.test('a save by renaming counts each time, without the temporary files', async t => {
  const { root, write, next } = watched(t)
  for (const temporary of ['index.ts~', '.index.ts.swp', 'index.ts___jb_tmp___', 'index.ts.tmp.41']) {
    write(temporary)
    renameSync(join(root, temporary), join(root, 'index.ts'))
    t.strictSame(await next(), ['index.ts'])
  }
})

t.test('dependencies, hidden files and logs do not count', async t => {
  const { write, next } = watched(t)
  for (const file of ['node_modules/pg/index.js', '.git/index', 'dev.log', '4913', 'schema.sql']) write(file)
  t.strictSame(await next(), ['schema.sql'])
})

t.test('a new folder is watched, and so is a directory that was replaced', async t => {
  const { root, write, next } = watched(t)
  mkdirSync(join(root, 'lib'))
  await next()
  write('lib/store.ts')
  t.strictSame(await next(), ['lib/store.ts'])
  rmSync(root, { recursive: true })
  await next()
  mkdirSync(root)
  t.strictSame(await next(), ['.'])
  write('index.ts')
  t.strictSame(await next(), ['index.ts'])
})

t.test('a file that changes right after each reload is ignored until it rests, unless it is code', async t => {
  const ignored: string[] = []
  const echoes = new EchoFilter(file => ignored.push(file))
  const passedAt = (nowMs: number, reloadedMs: number): string =>
    echoes.filter(['a.ts', 'out.json'], nowMs, reloadedMs).join()
  t.strictSame([passedAt(100, 0), passedAt(300, 200), passedAt(500, 400)], ['a.ts,out.json', 'a.ts,out.json', 'a.ts'])
  t.strictSame([passedAt(2_000, 400), passedAt(3_500, 400), passedAt(9_000, 400)], ['a.ts', 'a.ts', 'a.ts,out.json'])
  t.strictSame(ignored, ['out.json'])
})
