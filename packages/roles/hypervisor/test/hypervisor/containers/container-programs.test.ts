/** Real containers as users live with them: their output, programs in them, their health and their end. */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { childrenOf, execute } from '../../../src/hypervisor/drivers/container/exec/exec.ts'
import { CheckShell } from '../../../src/hypervisor/drivers/container/health/check-shell.ts'
import { outputFiles } from '../../../src/hypervisor/drivers/container/output.ts'
import { whilePaused } from '../../../src/hypervisor/drivers/container/pause.ts'
import { readRun } from '../../../src/hypervisor/drivers/container/run-record.ts'
import { readOutput } from '../../../src/hypervisor/logs/output-files.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { begin, ContainerNode, ended, shell, until } from '../../support/container-node.ts'
import { dockerArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? (existsSync(BUSYBOX) ? false : 'busybox-static is not installed')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const node = new ContainerNode(
  dockerArchive(
    {
      Entrypoint: ['/bin/sh', '-c'],
      Cmd: ['sleep 600'],
      Env: ['GREETING=a $(b) `c`\nEND'],
      Healthcheck: { Test: ['CMD-SHELL', 'test -e /dev/shm/well'], Interval: 1e9, Retries: 1 }
    },
    [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
        { type: 'link', name: 'bin/sh', text: '/bin/busybox' },
        { type: 'file', name: 'sbin/init', text: '#!/bin/sh\nexec /bin/busybox sleep 600\n' },
        { type: 'link', name: 'sbin/poweroff', text: 'init' },
        { type: 'file', name: 'etc/passwd', text: 'www:x:33:34::/:/bin/sh\n' }
      ]
    ]
  )
)
t.teardown(async () => await node.remove())

const started = async (id: string, definition: object): Promise<Guest> =>
  await node.start(id, { healthCheck: { command: [] }, ...definition })

const linesOf = async (guest: Guest, tail?: number): Promise<string[]> =>
  (await Readable.from(readOutput(outputFiles(guest), { tail })).toArray()).map(({ text }) => text)

t.test('the output of all runs is kept, also after a crash and a stop, and its size has a limit', async t => {
  const guest = await started('talker', { command: ['echo x >> /runs; echo run $(wc -l < /runs); printf end; exit 3'] })
  t.match(await ended(guest), { ended: 0, program: { exit: { run: 1, code: 3, outcome: 'failed' } } })
  await begin(guest, 2)
  await ended(guest)
  await container.stop(guest)
  t.match((await linesOf(guest)).join('\n'), /^run 1\nend\nrun 2\nend$/)

  const loud = await started('loud', { command: ['yes $(seq -s " " 200) | head -n 1000; echo last'] })
  for (let run = 2; run <= 8; run++) {
    await ended(loud)
    await begin(loud, run)
  }
  await ended(loud)
  const files = new Map(
    outputFiles(loud)
      .paths.map(path => statSync(path))
      .map(({ ino, size }) => [ino, size])
  )
  t.ok([...files.values()].reduce((sum, size) => sum + size) < 4 * 1_048_576, 'of more than 5 MiB')
  t.ok((await linesOf(loud)).length > 1_400, 'at least 1 MiB is left')
  t.same(await linesOf(loud, 1), ['last'])
})

t.test('lines are not lost when conmon replaces its file', async t => {
  const wait = 'until [ -e /dev/shm/go ]; do sleep 0.02; done'
  const guest = await started('counter', { command: [`echo 0; ${wait}; seq 30000`] })
  const follow = new AbortController()
  const followed: string[] = []
  for await (const { text } of readOutput(outputFiles(guest), { follow: follow.signal })) {
    if (followed.push(text) === 1) await shell(guest, 'touch /dev/shm/go')
    if (text === '30000') follow.abort()
  }
  const all = Array.from({ length: 30_001 }, (_, at) => at).join()
  t.ok(followed.join() === all, 'for a reader who follows')
  t.ok((await linesOf(guest)).join() === all, 'and for one who comes later')
})

t.test('a program gets its arguments and stdin as they are, and has two outputs and an exit code', async t => {
  const guest = await started('host', { runAs: 'www', workdir: '/etc', shmMiB: 8 })
  t.same(await shell(guest, 'echo "$GREETING $(id -u):$(id -g) $PWD"; echo no >&2; exit 7'), {
    stdout: 'a $(b) `c`\nEND 33:34 /etc\n',
    stderr: 'no\n',
    code: 7
  })
  t.match(await shell(guest, 'grep /dev/shm /proc/mounts'), { stdout: /size=8192k/ })
  t.match(await shell(guest, 'touch /file'), { code: 1 })
  t.match(await shell(guest, 'touch /file && chown 5 /file', { user: { uid: 0, gid: 0 } }), { code: 0 })
  t.match(await shell(guest, 'kill -9 $$'), { code: 137 })
  t.match(await shell(guest, '', { command: ['missing'] }), { code: 255, stderr: /"missing".*not found/ })
  const bytes = randomBytes(3_000_000)
  const cat = execute(guest, { command: [BUSYBOX, 'cat'] })
  cat.stdin.end(bytes)
  t.ok(bytes.equals(await buffer(cat.stdout)))
})

t.test('a program ends with its code and all its output, whatever it leaves in the background', async t => {
  const guest = await started('parent', {})
  t.same(await shell(guest, 'sleep 555 & echo bg; printf no >&2; exit 7'), { stdout: 'bg\n', stderr: 'no', code: 7 })
  t.match(await shell(guest, 'ps | grep "sleep 55[5]"'), { code: 0 }, 'which goes on')
  t.match(await shell(guest, 'yes >&2 & echo loud; exit 6'), { stdout: /^loud\n$/, code: 6 })
  const terminal = { rows: 24, columns: 80 }
  t.match(await shell(guest, 'trap "" HUP; sleep 556 & echo bg; exit 5', { terminal }), { stdout: /bg/, code: 5 })

  const late = execute(guest, { command: ['/bin/sh', '-c', 'sleep 557 & head -c 250000 /dev/zero'] })
  await delay(1_000) // Its reader is slow.
  t.ok(Buffer.alloc(250_000).equals(await buffer(late.stdout)))
  t.equal(await late.exit, 0)
})

t.test('a terminal has the size of the user, and follows it; a program ends when its user leaves', async t => {
  const guest = await started('terminal', {})
  const line = 'stty size; until [ "$(stty size)" = "50 132" ]; do sleep 0.02; done'
  const program = execute(guest, { command: ['/bin/sh', '-c', `${line}; exit 4`], terminal: { rows: 30, columns: 99 } })
  t.equal(String(await new Promise(resolve => program.stdout.once('data', resolve))).trim(), '30 99')
  await program.resize({ rows: 50, columns: 132 })
  t.equal(await program.exit, 4)

  const deaf = execute(guest, { command: ['/bin/sh', '-c', 'trap "" HUP; sleep 777 & echo; wait'] })
  await new Promise(resolve => deaf.stdout.once('data', resolve))
  deaf.kill()
  await deaf.exit
  await until(async () => (await shell(guest, 'ps | grep "sleep 77[7]"')).code === 1)
})

t.test('the health check of the image says whether a container works, and a guest can replace it', async t => {
  const healthIs = async (guest: Guest, health: string): Promise<boolean> =>
    await until(async () => (await container.status(guest)).program?.health === health)
  const guest = await started('patient', { healthCheck: undefined })
  t.match(await container.status(guest), { program: { health: 'starting' } })
  await shell(guest, 'touch /dev/shm/well')
  await healthIs(guest, 'healthy')
  t.equal(readRun(guest)?.health, 'healthy', 'for the next process of the role')
  await shell(guest, 'rm /dev/shm/well')
  await healthIs(guest, 'unhealthy')
  t.match(await container.status(guest), { problem: 'its health check fails: it exited with code 1' })
  const slow = await started('slow', { healthCheck: { command: [BUSYBOX, 'sleep', '888'], timeoutSeconds: 1 } })
  await healthIs(slow, 'unhealthy')
  t.match(await container.status(slow), { problem: /timed out after 1 s/ })
})

/** Each check notes its parent, which is 0 for runc, and what confines it. Then it runs `/dev/shm/next`. */
const NOTING_CHECK = `cd /dev/shm; echo $PPID $(
  grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp|SigIgn)' /proc/self/status; ls /proc/self/fd; ulimit -Hn
  cat /proc/self/cgroup /proc/self/oom_score_adj; for name in /proc/self/ns/*; do readlink $name; done; echo "$GREETING"
) >> checks; eval "$(cat next)"`

const noting = async (id: string, more: object = {}): Promise<Guest> =>
  await started(id, {
    runAs: 'www',
    healthCheck: { command: [BUSYBOX, 'sh', '-c', NOTING_CHECK], retries: 2 },
    ...more
  })

/** Waits until there are so many. */
async function checksOf(guest: Guest, count: number): Promise<ReadonlyArray<readonly string[]>> {
  const path = `/proc/${readRun(guest)?.pid}/root/dev/shm/checks`
  const read = (): string[] => (existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [])
  await until(async () => (await container.status(guest)).process === 'running' && read().length >= count)
  return read().map(line => line.split(' '))
}

t.test('a shell starts the routine checks, confined as by runc, and runc has the last word', async t => {
  const guest = await noting('routine')
  const [first = [], second = [], third = []] = await checksOf(guest, 3)
  t.same([first[0], second[0] === '0', third[0]], ['0', false, second[0]])
  t.same(second.slice(1), first.slice(1))
  await shell(guest, 'echo "echo broken; exit 3" > /dev/shm/next')
  await until(async () => (await container.status(guest)).program?.health === 'unhealthy')
  t.equal(readFileSync(outputFiles(guest).failedCheck ?? '', 'utf8'), 'broken\n')
  await container.stop(guest)
})

for (const [id, what, line] of [
  ['bare', 'is missing', 'rm /bin/sh'],
  ['killed', 'is killed', `echo '[ $PPID = 0 ] || kill -9 $PPID' > /dev/shm/next`],
  ['flooding', 'answers with a flood', `echo '[ $PPID = 0 ] || yes 0 > /proc/$PPID/fd/1' > /dev/shm/next`]
] as const) {
  t.test(`runc starts the checks of a container whose shell ${what}`, async t => {
    const guest = await noting(id, { runAs: '0' })
    await shell(guest, line)
    t.equal((await checksOf(guest, 3))[2]?.[0], '0')
    t.match(await container.status(guest), { program: { health: /^healthy$/ } })
    await container.stop(guest)
  })
}

t.test('a check that hangs in the shell is ended, and leaves no orphan to the first process', async t => {
  const guest = await started('hanging', { entrypoint: [BUSYBOX, 'sleep', '600'] }) // It reaps nothing.
  const checks = await CheckShell.start(guest)
  const hanging = checks.run(['/bin/sh', '-c', `${BUSYBOX} sleep $((990 + 9)); true`])
  const isThere = async (): Promise<boolean> => (await shell(guest, 'ps | grep "sleep 99[9]"')).code === 0
  await until(isThere)
  checks.kill()
  t.equal(await hanging, null)
  await until(async () => (await shell(guest, 'ps | grep -E "sleep 99[9]|s hivemin[d]"')).code === 1)
  t.same(childrenOf([readRun(guest)?.pid ?? 0]), [])
})

t.test('a container with a shell for its checks can be paused, and ends with its first process', async t => {
  const guest = await started('leaving', { command: ['until [ -e /end ]; do sleep 0.1; done'] })
  const checks = await CheckShell.start(guest)
  const alive = setInterval(() => {}, 1_000) // The pipes of a shell do not keep this process running.
  t.teardown(() => clearInterval(alive))
  t.equal(await checks.run([BUSYBOX, 'false']), 1)
  await whilePaused([guest], async () => {})
  t.equal(await checks.run([BUSYBOX, 'true']), 0)
  await checks.run([BUSYBOX, 'touch', '/end'])
  t.match(await ended(guest), { program: { exit: { code: 0 } } })
  t.equal(await checks.run([BUSYBOX, 'true']), null)
})

t.test('of a health check that prints without end, only the beginning is kept', async t => {
  const guest = await started('noisy', { healthCheck: { command: [BUSYBOX, 'yes'], timeoutSeconds: 1 } })
  const { failedCheck = '' } = outputFiles(guest)
  await until(
    async () => (await container.status(guest)).program?.health === 'unhealthy' && statSync(failedCheck).size >= 4_096
  )
  t.equal(readFileSync(failedCheck, 'utf8').match(/^y$/gm)?.length, 2_048)
})

t.test('a container gets its stop signal once, and its policy says whether it starts again', async t => {
  const entrypoint = [
    '/bin/sh',
    '-c',
    'trap "echo quit; trap - QUIT" QUIT; echo up; until [ -e /end ]; do sleep 0.02; done'
  ]
  const guest = await started('graceful', { entrypoint, stopSignal: 'quit' })
  for (const line of ['up', 'quit']) {
    await until(async () => (await linesOf(guest)).includes(line))
    await container.shutdown(guest)
  }
  await shell(guest, 'touch /end')
  t.match(await ended(guest), { program: { exit: { code: 0, outcome: 'asked' } } })
  t.match(await ended(await started('job', { command: ['exit 2'], restartPolicy: 'no' })), { ended: 1 })
  t.match(await ended(await started('loop', { command: ['exit 0'], restartPolicy: 'always' })), { ended: 0 })
})

t.test('a system whose poweroff never ends can still be stopped', async t => {
  const guest = await started('stubborn', { entrypoint: ['/sbin/init'] })
  await container.shutdown(guest)
  await container.stop(guest)
  t.match(await container.status(guest), { process: 'none' })
})

t.test('a container with a limited disk cannot fill that of the node through /etc', async t => {
  const line = 'for name in hosts hostname resolv.conf; do echo >> /etc/$name && echo $name; done'
  t.equal((await shell(await started('unlimited', {}), line)).stdout, 'hosts\nhostname\nresolv.conf\n')
  const limited = await started('limited', { disks: [{ name: 'root', sizeMiB: 16 }] })
  t.match(await shell(limited, line), { stdout: /^$/, stderr: /Read-only/ })
})

t.test('a console holds little of what its user or its shell does not read', async t => {
  const guest = await started('flood', { command: ['while :; do seq 3000; echo round $((n += 1)); sleep 0.02; done'] })
  const terminal = await container.console(guest)
  t.teardown(async () => await container.stop(guest))
  await until(async () => terminal.readableLength >= terminal.readableHighWaterMark)
  await until(async () => (await linesOf(guest)).some(line => Number(line.split('round ')[1]) > 12))
  t.ok(terminal.readableLength < terminal.readableHighWaterMark + 16_384)
  terminal.write(Buffer.alloc(4_194_304, ' '))
  t.equal(terminal.writableLength, 4_194_304, 'so that more is refused')
  terminal.destroy()
})
