/** The AppArmor profile. Nothing is loaded into this kernel: folders stand for its files. */
import { chmodSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { replicaFields } from '@hivemind/contracts'
import { findProgram, run } from '@hivemind/system'
import t from 'tap'
import {
  AppArmor,
  PERMISSIVE_PROFILE,
  PROFILE,
  profileOf,
  profileText
} from '../../../src/hypervisor/drivers/container/spec/apparmor.ts'

const skip = findProgram('apparmor_parser') === undefined && 'needs apparmor_parser'

t.test('the parser compiles the profile', { skip }, async t => {
  for (const hasAbi of [true, false])
    await t.resolves(run('apparmor_parser', ['--skip-kernel-load', '--skip-cache'], { input: profileText(hasAbi) }))
})

const USUAL = { application: 'shop', service: 'web', revision: 'r', image: '0'.repeat(64), appArmor: true }
const profilesOf = (...all: readonly object[]) => [
  ...new Set(all.map(fields => profileOf(replicaFields.parse({ ...USUAL, ...fields }))))
]

t.test('a container without extra rights gets the usual profile', async t => {
  t.equal(profileOf(undefined), PROFILE)
  t.strictSame(profilesOf({ runtime: { noNewPrivileges: true }, rights: { capAdd: [] } }), [PROFILE])
})

t.test('a service with extra rights gets the profile that allows everything', async t => {
  t.strictSame(
    profilesOf(
      { rights: { capAdd: ['SYS_ADMIN'] } },
      { rights: { hostPaths: [{ source: '/srv', path: '/srv', readOnly: true }] } },
      { runtime: { unconfined: true } },
      { runtime: { hostNetwork: true } }
    ),
    [PERMISSIVE_PROFILE]
  )
})

t.test('old revisions, privileged services and those that ask for it get no profile', async t => {
  t.strictSame(
    profilesOf({ appArmor: undefined }, { rights: { privileged: true } }, { runtime: { noAppArmor: true } }),
    [undefined]
  )
})

t.test('the profile is loaded once, and again when the kernel has lost it', async t => {
  const labelled = (current: string) => ({ attr: { apparmor: { current } } })
  const root = t.testdir({
    sys: {
      kernel: { security: { apparmor: { profiles: '' } } },
      module: { apparmor: { parameters: { enabled: 'Y\n' } } }
    },
    proc: { 1: labelled('unconfined\n'), 2: labelled(`${PROFILE}//&runc (mixed)\n`) }
  })
  const node = new AppArmor(root)
  const profiles = join(root, 'sys/kernel/security/apparmor/profiles')
  const install = (script: string): void => {
    writeFileSync(join(root, 'apparmor_parser'), `#!/bin/sh\n/bin/cat > /dev/null; ${script}`)
    chmodSync(join(root, 'apparmor_parser'), 0o755)
  }
  const path = process.env['PATH']
  process.env['PATH'] = root
  t.teardown(() => {
    process.env['PATH'] = path
  })

  install('echo Permission denied >&2; exit 1')
  t.equal(await node.load(), 'apparmor_parser exited with 1: Permission denied')
  install(`echo '${PROFILE} (enforce)' > '${profiles}'`)
  t.match(await node.load(), 'the kernel does not list the profile')
  writeFileSync(profiles, '')
  const listed = `${PROFILE} (enforce)\n${PERMISSIVE_PROFILE} (enforce)\n`
  install(`printf '${listed}' >> '${profiles}'`)
  for (const moment of ['at first', 'after a teardown']) {
    t.same([...(await Promise.all([node.load(), node.load()])), await node.load()], ['', '', ''])
    t.equal(readFileSync(profiles, 'utf8'), listed, moment)
    writeFileSync(profiles, '')
  }
  t.same(
    [1, 2, 3].map(pid => node.isUnconfined(pid)),
    [true, false, false]
  )
  t.ok(node.isEnabled)
  rmSync(profiles)
  t.notOk(node.isEnabled, 'a container without securityfs')
})
