/**
 * Create a cluster of three agents with the command line, kill the leader, and keep writing.
 *
 *   node examples/programs/04-three-agents.ts
 *
 * It runs the commands of 04-three-agents.md on 127.0.0.1 and in a temporary directory.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const HIVEMIND = join(import.meta.dirname, '../../packages/node/cli/bin/hivemind.js')
const directory = mkdtempSync(join(tmpdir(), 'three-agents-'))
const { HIVEMIND_ADDR: _addr, HIVEMIND_DATA_DIR: _dir, ...env } = process.env

/** Run a command on a node, and parse its JSON output. */
function hivemind(node: string, ...args: string[]): { item: Record<string, unknown> } {
  const all = [HIVEMIND, ...args, '--data-dir', join(directory, node), '-o', 'json']
  const { status, stdout, stderr } = spawnSync(process.execPath, all, { encoding: 'utf8', env })
  if (status !== 0) throw new Error(`hivemind ${args.join(' ')} exited with code ${status}: ${stderr}`)
  return JSON.parse(stdout.trim() || '{}')
}

async function freeAddress(): Promise<string> {
  const server = createServer()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  await new Promise(resolve => server.close(resolve))
  return `127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
}

const pidOf = (node: string): number => Number(readFileSync(join(directory, node, 'agent.pid'), 'utf8'))
const quorumOf = (node: string): string => {
  const { quorum } = hivemind(node, 'status').item as { quorum: { voters: number; tolerates: number } }
  return `voters: ${quorum.voters}, tolerated failures: ${quorum.tolerates}`
}

const NODES = ['a', 'b', 'c']
try {
  const [first, ...others] = [await freeAddress(), await freeAddress(), await freeAddress()]
  hivemind('a', 'init', '--name', 'a', '--listen', first)
  console.log(`a created a cluster; ${quorumOf('a')}`)
  const { token } = hivemind('a', 'join-token', 'create', '--voter', '--uses', '2').item
  for (const [at, name] of NODES.slice(1).entries()) {
    hivemind(name, 'join', first, '--name', name, '--listen', others[at] ?? '', '--token', String(token), '--voter')
    console.log(`${name} joined`)
  }
  // A new node is a learner until it has caught up.
  while (quorumOf('a') !== 'voters: 3, tolerated failures: 1') await new Promise(resolve => setTimeout(resolve, 100))
  console.log(`all three are voters; ${quorumOf('b')}`)

  const leader = (hivemind('a', 'status').item['leader'] as { name: string }).name
  process.kill(pidOf(leader), 'SIGKILL')
  const [survivor = 'a'] = NODES.filter(name => name !== leader)
  const event = '{"after":"the leader was killed"}'
  hivemind(survivor, 'log', 'append', '--type', 'example.survived', event, '--timeout', '20s')
  console.log('the leader was killed, and the others accepted a write')

  hivemind(leader, 'agent', 'start')
  const hasEvent = (): boolean => {
    const args = [HIVEMIND, 'log', 'export', '--data-dir', join(directory, leader)]
    return spawnSync(process.execPath, args, { encoding: 'utf8', env }).stdout.includes('example.survived')
  }
  while (!hasEvent()) await new Promise(resolve => setTimeout(resolve, 100))
  console.log('the killed agent was started again, and has the write too')
} finally {
  for (const name of NODES)
    try {
      process.kill(pidOf(name), 'SIGTERM')
    } catch {
      /* It was not started. */
    }
  rmSync(directory, { recursive: true, force: true, maxRetries: 20 })
}
