/**
 * The thread that commits for a busy log writes what the thread pool would, and reports what fails.
 *
 * Own process: a process has one commit thread, which earlier files may have started.
 */
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { commitThread } from '../src/commit-thread.ts'
import { type Disk, nodeDisk, openWal } from '../src/index.ts'
import { batch, entry } from './fixtures/logs.ts'

const piece = (at: number, text: string) => ({ at, bytes: Buffer.from(text) })

/** Commit in the thread. Being asked often starts it. */
async function commit(fd: number, writes: ReadonlyArray<ReturnType<typeof piece>>): Promise<boolean> {
  for (; ; await nextTurn()) {
    const done = commitThread.commit(fd, writes)
    if (done !== null) return await done
  }
}

function open(path: string, flags: string): number {
  const fd = openSync(path, flags)
  t.teardown(() => closeSync(fd))
  return fd
}

t.test('it writes each piece at its place', async t => {
  const path = join(t.testdir({ file: '............' }), 'file')
  t.equal(await commit(open(path, 'r+'), [piece(8, 'body'), piece(4, 'ab'), piece(0, 'c')]), true)
  t.equal(readFileSync(path, 'utf8'), 'c...ab..body')
})

t.test('it rejects with the code of the system when the write or the sync fails', async t => {
  await t.rejects(commit(open('/dev/full', 'r+'), [piece(0, 'body')]), { code: 'ENOSPC' })
  await t.rejects(commit(open('/dev/null', 'r+'), [piece(0, 'body')]), { code: 'EINVAL' })
})

t.test('a log has the same bytes with and without it, also when it leaves the slots to the pool', async t => {
  const root = t.testdir()
  await commit(open(join(root, 'start'), 'w'), [piece(0, 'x')])
  type Commit = NonNullable<Awaited<ReturnType<Disk['open']>>['commit']>
  const write = async (name: string, change: (commit: Commit) => Commit): Promise<Buffer[]> => {
    const directory = join(root, name)
    const disk = nodeDisk(directory)
    const create: Disk['create'] = async name => {
      const file = await disk.create(name)
      return { ...file, commit: change(file.commit as Commit) }
    }
    const wal = await openWal({ directory, identity: 'a', ringSlots: 8, fs: { ...disk, create } })
    for (let at = 1; at < 100; at += 3) await wal.append(batch([0, 1, 2].map(nth => entry(at + nth, 1, 'text'))))
    await wal.close()
    return readdirSync(directory)
      .filter(name => name.endsWith('.wal'))
      .map(name => readFileSync(join(directory, name)))
  }
  let commits = 0
  const inPool = Buffer.concat(await write('pool', () => () => null))
  const inThread = await write('thread', commit => writes => commit(writes)?.finally(() => commits++) ?? null)
  t.ok(commits >= 33, 'the thread did the work')
  t.ok(Buffer.concat(inThread).equals(inPool))
  const withoutSlots = await write('slots', commit => writes => commit(writes.slice(0, 1))?.then(() => false) ?? null)
  t.ok(Buffer.concat(withoutSlots).equals(inPool))
})
