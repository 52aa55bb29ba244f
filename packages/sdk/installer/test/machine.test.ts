import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { destinationWords, explainExit, quoted, Ssh } from '../src/machine/ssh.ts'
import { parseSurvey, SURVEY_SCRIPT } from '../src/machine/survey.ts'

const SURVEY = `clock 100
address 2: eth0    inet 10.19.0.5/16 brd 10.19.255.255 scope global eth0
address 2: eth0    inet 192.0.2.7/24 brd 192.0.2.255 scope global eth0
address 3: docker0    inet 172.17.0.1/16 scope global docker0
address 4: eth1    inet 10.0.0.7/24 scope global eth1
listener LISTEN 0 511 [::1]:80 [::]:* users:(("apache2",pid=7,fd=4))
installed containerd.io, containerd (= 1.7), runc
config-files nginx, httpd
hivemind-half-configured 0.1.3
agent.json {"start":{"type":"join","cluster":"730f463fcfe4fe02"}}`

t.test('a survey ranks addresses, and counts what packages provide', async t => {
  const { addresses, listeners, packages, version, agent } = parseSurvey(SURVEY, 0, 0)
  t.same(addresses, ['10.0.0.7', '192.0.2.7', '10.19.0.5'])
  t.same([[...listeners], [...packages]], [[[80, 'apache2']], ['containerd.io', 'containerd', 'runc']])
  t.same([version, agent], ['', { cluster: '730f463fcfe4fe02', node: '' }])
})

t.test('a slow login does not look like a wrong clock', async t => {
  t.same(
    [0, 50_000, 160_000].map(at => parseSurvey(SURVEY, at, at + 60_000).clockOffsetMs),
    [40_000, 0, -60_000]
  )
})

t.test('a survey names the missing controllers under both versions of control groups', async t => {
  const root = t.testdir({ 1: { cpu: {}, pids: {} }, 2: { 'cgroup.controllers': 'cpuset memory pids\n' } })
  const [loop = ''] = /^for name in memory.*?^done/ms.exec(SURVEY_SCRIPT) ?? []
  const printed = ['1', '2'].map(version =>
    execFileSync('sh', ['-c', loop.replaceAll('/sys/fs/cgroup', version)], { cwd: root, encoding: 'utf8' })
  )
  t.strictSame(
    printed.map(text => parseSurvey(text, 0, 0).missingControllers),
    [['memory'], ['cpu']]
  )
})

t.test('a damaged survey gives only valid addresses and numbers', async t => {
  await t.resolves(
    fc.assert(
      fc.property(fc.nat(SURVEY.length), fc.string(), (at, text) => {
        const { addresses, clockOffsetMs } = parseSurvey(SURVEY.slice(0, at) + text + SURVEY.slice(at + 3), 0, 0)
        return addresses.every(address => isIPv4(address)) && Number.isFinite(clockOffsetMs)
      }),
      { seed: 1, numRuns: 1_000 }
    )
  )
})

t.test('a destination never becomes an option of ssh', async t => {
  t.same(destinationWords('admin@[fd00::1]:2200'), ['-p', '2200', '--', 'admin@fd00::1'])
  t.same(destinationWords('web-1'), ['--', 'web-1'])
  for (const text of ['', '-v', 'root@-v', 'a b', 'a;b', 'a:b']) t.throws(() => destinationWords(text), /is no machine/)
})

t.test('quoted words pass a shell unchanged', async t => {
  const words = await fc.sample(fc.string({ unit: fc.constantFrom(...'\'"\\$` \n*x') }), { seed: 1, numRuns: 500 })
  t.same(
    execFileSync('sh', ['-c', `printf '%s\\0' ${quoted(...words)}`])
      .toString()
      .split('\0'),
    [...words, '']
  )
})

t.test('a refusal of sudo or sudo-rs says what the account needs', async t => {
  for (const line of [
    'sudo: a password is required',
    'sh: 1: exec: sudo: not found',
    'sudo: interactive authentication is required',
    'sudo-rs: interactive authentication is required',
    "sudo-rs: I'm sorry ann. I'm afraid I can't do that"
  ])
    t.equal(explainExit(1, [line]), `the account must be root, or have sudo without a password (${line})`)
})

t.test('an account that answers instead of running the script is quoted', async t => {
  const folder = t.testdir()
  const path = process.env['PATH']
  process.env['PATH'] = `${folder}:${path}`
  const ssh = new Ssh(new AbortController().signal, false)
  t.teardown(async () => {
    await ssh.close()
    process.env['PATH'] = path
  })
  const failsWith = async (script: string, message: RegExp): Promise<void> => {
    writeFileSync(join(folder, 'ssh'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    await t.rejects(ssh.run('root@a', 'true'), { message })
  }
  await failsWith(
    `echo 'Please login as the user "ubuntu" rather than the user "root".'; echo; exit 142`,
    /root@a: the machine accepts only the account ubuntu; specify it as ubuntu@HOST/
  )
  await failsWith(
    String.raw`printf 'Welcome\n\033[1mThis account is not available.\r\n'; exit 1`,
    /the account cannot run commands, and the login printed "This account is not available\." \(exit code 1\)/
  )
  await failsWith('echo Welcome; echo hivemind-output-begins; echo no space >&2; exit 1', /root@a: no space/)
})
