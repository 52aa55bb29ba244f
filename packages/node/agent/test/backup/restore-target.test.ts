/** A restore works in a new directory and in an existing empty one, and refuses any other target before it begins. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { openRestoreTarget } from '../../src/backup/restore.ts'

function runSystem(command: string, ...words: readonly string[]): void {
  const { status, stderr } = spawnSync(command, words, { encoding: 'utf8' })
  if (status !== 0) throw new Error(stderr)
}

/** Restore one file into a directory. */
function restoreInto(path: string): void {
  const target = openRestoreTarget(path)
  try {
    writeFileSync(join(target.temporary, 'agent.json'), '{}')
    mkdirSync(join(target.temporary, 'wal'))
    target.finish()
  } finally {
    target.discard()
  }
}

t.test('a restore creates a new directory', async t => {
  const root = t.testdir()
  restoreInto(join(root, 'new', 'data'))
  t.same(readdirSync(join(root, 'new')), ['data'])
  t.same(readdirSync(join(root, 'new', 'data')).sort(), ['agent.json', 'wal'])
})

t.test('a restore works in an empty directory with lost+found', async t => {
  const root = t.testdir({ data: { 'lost+found': {} } })
  restoreInto(join(root, 'data'))
  t.same(readdirSync(join(root, 'data')).sort(), ['agent.json', 'lost+found', 'wal'])
  t.equal(statSync(join(root, 'data')).mode & 0o777, 0o700)
})

t.test('a restore follows a symbolic link', async t => {
  const root = t.testdir({ real: {} })
  symlinkSync('real', join(root, 'link'))
  restoreInto(join(root, 'link'))
  t.equal(readFileSync(join(root, 'real', 'agent.json'), 'utf8'), '{}')
})

const mayMount = spawnSync('unshare', ['--mount', 'true']).status === 0

t.test('a restore works in a mount point', { skip: mayMount ? false : 'needs to mount a tmpfs' }, async t => {
  const path = join(t.testdir({ data: {} }), 'data')
  runSystem('mount', '-t', 'tmpfs', 'hivemind-test', path)
  try {
    restoreInto(path)
    t.same(readdirSync(path).sort(), ['agent.json', 'wal'])
  } finally {
    runSystem('umount', path)
  }
})

t.test('a restore leaves what roles have stored, and never replaces a node', async t => {
  const roles = () => ({ hypervisor: { disk: 'data' } })
  const root = t.testdir({ reset: { roles: roles(), 'agent.log': '' }, member: { roles: roles(), 'member.json': '' } })
  restoreInto(join(root, 'reset'))
  t.same(readdirSync(join(root, 'reset')).sort(), ['agent.json', 'agent.log', 'roles', 'wal'])
  t.same(readdirSync(join(root, 'reset/roles/hypervisor')), ['disk'])
  t.throws(() => openRestoreTarget(join(root, 'member')), { code: 'HIVE_BACKUP_TARGET' })
})

t.test('other targets are refused before anything is restored', async t => {
  const root = t.testdir({ full: { file: '' }, file: '' })
  symlinkSync('missing', join(root, 'dangling'))
  const before = readdirSync(root)
  for (const name of ['full', 'file', 'dangling'])
    t.throws(() => openRestoreTarget(join(root, name)), { code: 'HIVE_BACKUP_TARGET' }, name)
  t.same(readdirSync(root), before)
  t.same(readdirSync(join(root, 'full')), ['file'])
})

t.test('a failed restore leaves an empty directory empty', async t => {
  const root = t.testdir({ data: {} })
  const target = openRestoreTarget(join(root, 'data'))
  writeFileSync(join(target.temporary, 'agent.json'), '{}')
  target.discard()
  t.same(readdirSync(join(root, 'data')), [])
})
