/**
 * Upgrades a cluster of an earlier release node by node while clients write, and takes each node back once.
 *
 * Builds the earlier release from the history (needs npm), and starts agents in a temporary directory.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '@hivemind/api'
import type { Row } from '../rig/clients/logs.ts'
import { keepAppending, type Ledger, logErrors, newLedger } from '../rig/clients/writers.ts'
import { expectOk, freePort, run, until } from '../rig/index.ts'
import { oldRelease } from '../rig/old-release.ts'

const HIVEMIND = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind.js', import.meta.url))
const VOTERS = ['a', 'b', 'c'] as const
/** A client waits this long for one write, so that a pause is measured and no write given up. */
const DEADLINE_MS = 60_000

/** @returns the number of violations: acknowledged writes that are missing in a log, and others */
export async function upgradeCluster(say: (line: string) => void, commit: string): Promise<number> {
  const old = oldRelease(commit)
  if (old === null) throw new Error(`the history does not contain ${commit}; fetch all of it (git fetch --unshallow)`)
  const directory = mkdtempSync(join(tmpdir(), 'hm-upgrade-'))
  const dataDir = (name: string): string => join(directory, name)
  const on = async (program: string, name: string, ...words: readonly string[]): Promise<string> =>
    expectOk(await run([...words, '--data-dir', dataDir(name)], program)).stdout
  const restart = async (name: string, from: string, to: string): Promise<void> => {
    await on(from, name, 'agent', 'stop')
    await on(to, name, 'agent', 'start')
  }
  try {
    await startVoters((name, ...words) => on(old.hivemind, name, ...words))
    const ledger = newLedger()
    const clients = VOTERS.map(name => connect({ addr: `unix://${join(dataDir(name), 'agent.sock')}` }))
    const stopWriting = keepAppending(clients, ledger, DEADLINE_MS)
    for (const name of VOTERS.toReversed()) {
      await restart(name, old.hivemind, HIVEMIND)
      await restart(name, HIVEMIND, old.hivemind)
      await restart(name, old.hivemind, HIVEMIND)
      say(`${name} was upgraded, taken back, and upgraded again; ${ledger.acknowledged.size} writes so far`)
    }
    const pauseMs = await stopWriting()
    for (const client of clients) client.close()
    const errors = await errorsIn(name => on(HIVEMIND, name, 'log', 'export'), ledger)
    for (const error of errors) say(error)
    say(`longest pause of all writes: ${pauseMs.toFixed(0)} ms`)
    say(
      `${ledger.acknowledged.size} acknowledged, ${ledger.refused.size} refused, ${ledger.unknown.size} unknown; ` +
        `${errors.length} missing or wrong in the logs`
    )
    return errors.length
  } finally {
    for (const name of VOTERS) await run(['agent', 'stop', '--data-dir', dataDir(name)], HIVEMIND)
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Check the log of every voter once it has all acknowledged writes. @returns one sentence for each error */
async function errorsIn(exportLog: (name: string) => Promise<string>, ledger: Ledger): Promise<readonly string[]> {
  const end = Math.max(...ledger.acknowledged.values())
  const errors: string[] = []
  for (const name of VOTERS) {
    const rows = await until(`${name} to have all entries`, async () => {
      const all = (await exportLog(name))
        .trim()
        .split('\n')
        .map(line => JSON.parse(line) as Row)
      return (all.at(-1)?.index ?? 0) >= end && all
    })
    errors.push(...logErrors(ledger, rows).map(error => `${name}: ${error}`))
  }
  return errors
}

async function startVoters(on: (name: string, ...words: readonly string[]) => Promise<string>): Promise<void> {
  const [first, ...others] = VOTERS
  const address = `127.0.0.1:${await freePort()}`
  await on(first, 'init', '--name', first, '--listen', address, '--cluster', 'upgraded')
  for (const name of others) {
    const made = JSON.parse(await on(first, 'join-token', 'create', '--voter', '-o', 'json')) as {
      readonly item: { readonly token: string }
    }
    const listen = `127.0.0.1:${await freePort()}`
    await on(name, 'join', address, '--name', name, '--listen', listen, '--voter', '--token', made.item.token)
  }
}
