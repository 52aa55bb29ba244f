/** Which tests `--changed` chooses in this repository, and which changes it finds in a small one. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { changedPaths, reachedTests } from '../testing/changes.ts'
import { declaredRoles } from '../testing/declared-roles.ts'
import { findTests } from '../testing/files.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const TESTS = {
  checks: 'scripts/test/repository.test.ts',
  raft: 'packages/core/raft/test/text.test.ts',
  kernel: 'packages/core/kernel/test/text.test.ts',
  wal: 'packages/core/wal/test/damage/truncated-file.test.ts',
  answers: 'packages/roles/dns/test/queries/answers.test.ts',
  dns: 'test/dns/dns.test.ts',
  ssh: 'test/ssh/ssh-proxy.test.ts',
  manual: 'test/manual/traffic.test.ts'
}

for (const [path, reached] of [
  ['packages/roles/dns/src/tsig.ts', 'checks answers dns manual'],
  ['packages/roles/ssh-proxy/src/shared/access.ts', 'checks ssh manual'],
  ['packages/core/raft/src/step.ts', 'checks raft kernel dns ssh manual'],
  ['packages/node/cli/src/main.ts', 'checks dns ssh manual'],
  ['packages/core/wal/test/fixtures/sweep.ts', 'checks wal'],
  ['packages/core/raft/test/text/new.txt', 'checks raft'],
  ['test/rig/clients/ssh-clients.ts', 'checks ssh'],
  ['test/dns/dns.test.ts', 'checks dns'],
  ['docs/how-to/dns.md', 'checks manual'],
  ['package-lock.json', Object.keys(TESTS).join(' ')]
] as const) {
  t.test(`a change of ${path} reaches: ${reached}`, async t => {
    const files = reachedTests(ROOT, Object.values(TESTS), [path])
    t.equal(
      Object.entries(TESTS)
        .filter(([, file]) => files.includes(file))
        .map(([name]) => name)
        .join(' '),
      reached
    )
  })
}

t.test('without a change no test is reached, and every declaration of roles is valid', async t => {
  t.same(reachedTests(ROOT, findTests(ROOT, []), []), [])
})

t.test('a role that does not exist cannot be declared', async t => {
  t.throws(() => declaredRoles('a.ts', '/**\n * Roles: dns, ngnix.\n */'), /a.ts declares .* there is no role-ngnix/)
  t.same(
    declaredRoles('a.ts', '/**\n * Roles: nginx, dns\n */'),
    ['role-nginx', 'role-dns'],
    'the full stop is optional'
  )
})

t.test('committed, edited, moved and new files are changes', async t => {
  const root = t.testdir({ same: '1', committed: '2', edited: '3', moved: '4' })
  const git = (line: string): unknown =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@hive.test', ...line.split(' ')], { cwd: root })
  for (const line of ['init --quiet', 'add .', 'commit --message first']) git(line)
  writeFileSync(join(root, 'committed'), '')
  git('commit --all --message second')
  git('mv moved there')
  for (const name of ['edited', 'né w']) writeFileSync(join(root, name), '')
  t.same(changedPaths(root, 'HEAD').sort(), ['edited', 'moved', 'né w', 'there'])
  t.same(changedPaths(root, 'HEAD~').sort(), ['committed', 'edited', 'moved', 'né w', 'there'])
  t.throws(() => changedPaths(root, 'nowhere'), /git knows no commit nowhere/)
})
