/**
 * Machines of the provider `local` are found again, and leave no process behind. Their program is a stand-in for
 * hivemind that starts others; `test/commands/lab-demos.test.ts` uses the real one.
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Order, Provider } from '@hivemind/clouds'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { local } from '../../src/local/local.ts'

/** Starts a process that loses its parent, and one with a cleared environment, as roles and their programs do. */
const PROGRAM = `
const { spawn } = require('node:child_process')
const { writeFileSync } = require('node:fs')
const [child, cleared] = [['60'], ['61']].map((words, at) => spawn('sleep', words, {
  detached: true, stdio: 'ignore', env: at === 0 ? process.env : {}
}))
child.unref()
writeFileSync('pids.new', [child.pid, cleared.pid, process.pid].join())
writeFileSync('words', process.argv.slice(1).join(' ') + require('node:fs').readFileSync(0, 'utf8'))
require('node:fs').renameSync('pids.new', 'pids')
`
const skip = !existsSync('/proc/self/environ') && 'needs /proc'
const directory = mkdtempSync(join(tmpdir(), 'hm-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))

const open = (): Provider => local({ directory, command: [process.execPath, '-e', PROGRAM, '--'] })
const order = (machine: string, over: Partial<Order> = {}): Order => ({
  cluster: 'C1',
  machine,
  region: '-',
  size: '-',
  image: '-',
  userData: '#!/bin/sh\ntouch "$HOME/was-run"\nhivemind join 127.0.0.1:7400 --token hmj_x\n',
  ...over
})

async function fileOf(machine: string, name: string): Promise<string> {
  const path = join(directory, machine, name)
  await until(() => existsSync(path))
  return readFileSync(path, 'utf8')
}

const isRunning = (pid: string): boolean =>
  existsSync(`/proc/${pid}`) && !/^State:\tZ/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))

t.test('machines are found again after a restart, and leave no process behind', { skip }, async t => {
  const machines = ['px-1', 'px-2']
  for (const machine of machines) await open().create(order(machine))
  t.same((await open().list('C1')).map(({ machine }) => machine).toSorted(), machines)
  t.same(await open().list('C2'), [], 'those of another cluster are not listed')
  const pids = (await fileOf('px-1', 'pids')).split(',')
  const others = (await fileOf('px-2', 'pids')).split(',')
  t.notOk(existsSync(join(directory, 'px-1', 'was-run')), 'the rest of the user data is not run')
  t.match(await fileOf('px-1', 'words'), /^join 127\.0\.0\.1:7400 --name px-1 .*--token-file - --detachhmj_x$/)
  t.ok(pids.every(isRunning))
  await open().delete('px-1')
  t.notOk(pids.some(isRunning))
  t.ok(others.every(isRunning), 'the other machine goes on')
  await open().delete('px-1')
  await open().delete('px-2')
  t.notOk(others.some(isRunning))
  t.same(
    readdirSync(directory).filter(name => name !== 'compile-cache'),
    []
  )
})

t.test('a cluster with other computers gets no local machines', async t => {
  const refused = async (userData: string): Promise<unknown> =>
    await open()
      .create(order('px-3', { userData }))
      .catch((error: unknown) => error)
  t.match(await refused('hivemind join 127.0.0.1:7400 10.0.0.5:7400 --token hmj_x'), {
    refused: true,
    message: /on one computer, .* found 10\.0\.0\.5:7400/
  })
  t.match(await refused('#!/bin/sh\nshutdown now'), { refused: true, message: /no line "hivemind join/ })
  t.match(
    await local({ directory, command: ['/no/program'] })
      .create(order('px-3'))
      .catch(error => error),
    {
      refused: true,
      message: /ENOENT/
    }
  )
  t.same(await open().list('C1'), [])
})
