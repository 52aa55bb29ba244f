/**
 * Rolls out versions of an application on three nodes: under load, with flaws, and while processes and a node are lost.
 *
 * Uses agents, signals, network namespaces, buildah, runc and nginx. Call `enterOwnNetwork` first.
 */
import { prng } from '@hivemind/base'
import { Shop } from '../../rig/fixtures/shop.ts'
import { Cleanup, expectOk } from '../../rig/index.ts'
import { applyFile, appSite, appsUnavailable, HOSTS } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'
import { hurtReplicas } from './healing.ts'
import { killDuringJobs } from './jobs.ts'
import { Kills } from './kills.ts'
import { rebootNodes } from './reboots.ts'
import { applyFlawed, update } from './updates.ts'
import { updateVolumeService } from './volume-updates.ts'

export interface ApplicationOptions {
  readonly updates: number
  readonly volumeUpdates: number
  readonly rollouts: number
  readonly jobs: number
  readonly healing: boolean
  readonly reboots: boolean
  readonly seed: number
}

/** @returns the number of violations */
export async function tortureApplications(
  say: (line: string) => void,
  { updates, volumeUpdates, rollouts, jobs, healing, reboots, seed }: ApplicationOptions
): Promise<number> {
  const lacking = appsUnavailable()
  if (lacking !== false) throw new Error(`applications cannot run here: ${lacking}`)
  const cleanup = new Cleanup()
  let violations = 0
  const report = ({ summary, errors }: Cycle): void => {
    say([summary, ...errors.slice(0, 10).map(error => `  VIOLATION: ${error}`)].join('\n'))
    violations += errors.length
  }
  try {
    const site = appSite({ cleanup })
    const shop = new Shop(site.directory)
    await site.voters(HOSTS.length)
    if (healing) for await (const cycle of hurtReplicas(site, shop)) report(cycle)
    if (reboots) for await (const cycle of rebootNodes(site, shop, cleanup)) report(cycle)
    if (volumeUpdates > 0) for await (const cycle of updateVolumeService(site, shop, volumeUpdates)) report(cycle)
    if (updates + rollouts > 0) expectOk(await applyFile(site, shop.write('first'), ['--yes']))
    for (let nth = 1; nth <= updates; nth++) report(await update(site, shop, `update-${nth}`))
    if (updates > 0)
      for (const flaw of ['crash', 'unfit', 'flaky'] as const) report(await applyFlawed(site, shop, flaw))
    const kills = new Kills(site, shop, { prng: prng(seed) })
    for (let nth = 0; nth < rollouts; nth++) report(await kills.duringRollout(nth))
    if (rollouts > 0) report(await kills.loseNode())
    if (jobs > 0) for await (const cycle of killDuringJobs(site, shop, jobs, { prng: prng(seed) })) report(cycle)
    say(`applications, seed ${seed}: ${violations} violations`)
    return violations
  } finally {
    cleanup.run()
  }
}
