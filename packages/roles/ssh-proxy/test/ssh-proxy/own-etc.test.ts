/** System accounts and the PAM service, in an /etc that only this file sees. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Context } from '@hivemind/role'
import t from 'tap'
import { NEW_USER } from '../../src/shared/user.ts'
import { type Config, config } from '../../src/ssh-proxy/config.ts'
import { SshProxy } from '../../src/ssh-proxy/proxy.ts'
import { digestOf, FILES } from '../../src/ssh-proxy/sessions.ts'
import { removePamService, writePamService } from '../../src/ssh-proxy/system-accounts/pam.ts'
import { syncAccounts } from '../../src/ssh-proxy/system-accounts/passwd-sync.ts'
import type { View } from '../../src/ssh-proxy/view.ts'
import { ADA, BOB } from '../keys.ts'
import { makeGate, visit } from './gate.ts'

const PAM_FILE = '/etc/pam.d/hm-sshd'
const OWN_ETC =
  'mkdir "$0/etc" && cd /etc && cp -a passwd group shadow nsswitch.conf pam.d "$0/etc" && ' +
  'mount --bind "$0/etc" /etc && exec "$@"'
const { HIVEMIND_TEST_ETC: directory } = process.env

if (directory === undefined) {
  t.test('in an own /etc', { skip: process.getuid?.() !== 0 && 'needs root' }, t => {
    const directory = mkdtempSync(join(tmpdir(), 'hivemind-etc-'))
    t.teardown(() => rmSync(directory, { recursive: true }))
    const file = fileURLToPath(import.meta.url)
    const { status, stdout, stderr } = spawnSync(
      'unshare',
      [
        '--mount',
        '--propagation',
        'slave',
        'sh',
        '-c',
        OWN_ETC,
        directory,
        process.execPath,
        ...process.execArgv,
        file
      ],
      { encoding: 'utf8', env: { ...process.env, HIVEMIND_TEST_ETC: directory } }
    )
    t.equal(status, 0, `${stdout}${stderr}`)
    t.end()
  })
} else {
  const work = (name: string): void => {
    mkdirSync(join(directory, name), { recursive: true })
    process.chdir(join(directory, name))
  }

  t.test('a user whose name is invalid for an account causes no edit of passwd', async t => {
    work('a')
    const { ino, mtimeMs } = statSync('/etc/passwd')
    t.match(await syncAccounts(['7up', 'a'.repeat(33)]), {
      names: new Set(),
      problem: /^there is no account for 7up and 1 others: the name .* is not a valid account name$/
    })
    t.match(statSync('/etc/passwd'), { ino, mtimeMs })
  })

  t.test('the PAM service is removed by the role that has written it', async t => {
    work('a')
    writePamService()
    const text = readFileSync(PAM_FILE, 'utf8')
    work('b')
    writePamService()
    await removePamService()
    t.equal(readFileSync(PAM_FILE, 'utf8'), text)
    process.seteuid?.(65_534)
    await removePamService().finally(() => process.seteuid?.(0))
    work('a')
    await removePamService()
    t.throws(() => readFileSync(PAM_FILE), { code: 'ENOENT' })
  })

  t.test('the PAM service of a role whose directory is gone is taken over', async t => {
    work('a: lab')
    writePamService()
    work('b')
    writePamService()
    t.match(readFileSync(PAM_FILE, 'utf8'), 'a%3A%20lab')
    rmSync(join(directory, 'a: lab'), { recursive: true })
    writePamService()
    await removePamService()
    t.throws(() => readFileSync(PAM_FILE), { code: 'ENOENT' })
  })

  t.test('where PAM asks the listener, a login that it has not seen is forged', async t => {
    work('gate')
    writePamService()
    const gate = makeGate()
    const ada = await visit(t, gate)
    const forger = await visit(t, gate)
    const bob = await visit(t, gate)
    await gate.login(ada.pid)
    t.match(await ada.claim('ada'), /accepted .*ada/)
    t.match(await forger.claim('ada'), /refused .*did not go through PAM/)
    await removePamService()
    t.match(await bob.claim('bob'), /accepted .*bob/, 'without the rule, nobody is locked out')
  })

  t.test('access ends before accounts are managed', async t => {
    work('c')
    const lines = [ADA, BOB].map(
      (key, at) => `restrict ${key.split(' ').slice(0, 2).join(' ')} ${['ada', 'bob'][at]} \n`
    )
    writeFileSync(FILES.authorizedKeys, lines.join(''))
    writeFileSync(FILES.settings, '{}')
    // It keeps what the role has written until then.
    writeFileSync('getent', `#!/bin/sh\nexec /bin/cp ${FILES.authorizedKeys} seen\n`)
    chmodSync('getent', 0o755)
    const { PATH } = process.env
    process.env['PATH'] = process.cwd()
    t.teardown(() => {
      process.env['PATH'] = PATH
    })
    const program = {
      status: async () => ({ pid: 1 }),
      start: async () => ({ pid: 1 }),
      signal: async () => {
        const applied = digestOf(readFileSync(FILES.authorizedKeys, 'utf8'), readFileSync(FILES.settings, 'utf8'))
        writeFileSync(FILES.state, JSON.stringify({ pid: 1, applied, problem: '', connections: [] }))
      }
    }
    const users = [
      ['ada', ADA],
      ['bob', BOB],
      ['new', '']
    ].map(([name = '', key = '']) => ({ ...NEW_USER, id: name, name, keys: [key], enabled: name !== 'ada' }))
    const view = { users, rows: new Map(), degraded: false, isDraining: false } as unknown as View
    const context = {
      view,
      config: config.parse({ accounts: 'system', targets: ['db:1'] }),
      self: { id: 'a', name: 'a' },
      process: () => program,
      publish: () => {},
      again: () => {},
      refresh: async () => {},
      progress: () => {},
      signal: new AbortController().signal,
      secret: async () => {
        throw new Error('the end of the test')
      }
    } as unknown as Context<Config, View>
    await t.rejects(new SshProxy().reconcile(view, context), { message: 'the end of the test' })
    t.match(readFileSync('seen', 'utf8'), /^restrict,\S+ ssh-ed25519 \S+ bob \n$/)
  })
}
