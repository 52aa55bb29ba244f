/**
 * Upgrades a cluster of an earlier release node by node while clients write, and takes each node back once.
 *
 * Builds the earlier release from the history (needs npm), and starts agents in a temporary directory.
 */
import type { Row } from '../rig/clients/logs.ts'
import { keepAppending, type Ledger, logErrors, newLedger } from '../rig/clients/writers.ts'
import { expectOk, HIVEMIND, type Node, run, Site, until } from '../rig/index.ts'
import { oldRelease } from '../rig/old-release.ts'

const VOTERS = ['a', 'b', 'c'] as const
/** A client waits this long for one write, so that a pause is measured and no write given up. */
const DEADLINE_MS = 60_000

/** @returns the number of violations: acknowledged writes that are missing in a log, and others */
export async function upgradeCluster(say: (line: string) => void, commit: string): Promise<number> {
  const old = oldRelease(commit)
  if (old === null) throw new Error(`the history does not contain ${commit}; fetch all of it (git fetch --unshallow)`)
  const site = new Site({ each: () => ({ hivemind: old.hivemind }) })
  const restart = async (name: string, from: string, to: string): Promise<void> => {
    await runWith(from, site.node(name), 'agent stop')
    await runWith(to, site.node(name), 'agent start')
    site.node(name).adoptAgent()
  }
  try {
    await startVoters(site)
    const ledger = newLedger()
    const clients = VOTERS.map(name => site.node(name).client)
    const stopWriting = keepAppending(clients, ledger, DEADLINE_MS)
    for (const name of VOTERS.toReversed()) {
      await restart(name, old.hivemind, HIVEMIND)
      await restart(name, HIVEMIND, old.hivemind)
      await restart(name, old.hivemind, HIVEMIND)
      say(`${name} was upgraded, taken back, and upgraded again; ${ledger.acknowledged.size} writes so far`)
    }
    const pauseMs = await stopWriting()
    const errors = await errorsIn(name => runWith(HIVEMIND, site.node(name), 'log export'), ledger)
    for (const error of errors) say(error)
    say(`longest pause of all writes: ${pauseMs.toFixed(0)} ms`)
    say(
      `${ledger.acknowledged.size} acknowledged, ${ledger.refused.size} refused, ${ledger.unknown.size} unknown; ` +
        `${errors.length} missing or wrong in the logs`
    )
    return errors.length
  } finally {
    await site.stop()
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

async function runWith(program: string, { dataDir }: Node, line: string): Promise<string> {
  return expectOk(await run([...line.split(' '), '--data-dir', dataDir], program)).stdout
}

/** The earlier release also creates the tokens. */
async function startVoters(site: Site): Promise<void> {
  await site.init('a')
  for (const name of VOTERS.slice(1)) {
    const { token } = (await site.a.json('join-token create --voter')).item
    await site.join(name, 'a', ['--voter', '--token', token])
  }
}
