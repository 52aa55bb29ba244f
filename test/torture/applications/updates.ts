/** Good and bad versions of an application under load. */

import { Load } from '../../rig/clients/load.ts'
import { type Flaw, type Shop, WEB } from '../../rig/fixtures/shop.ts'
import { type Site, until } from '../../rig/index.ts'
import { type Applied, applyFile, balancersOf } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const CLIENTS_EACH = 2
/** Answers of the old version, before the new one is applied. */
const BEFORE = 100
const ROLLBACK_SECONDS_MAX = 60

async function applyUnderLoad(site: Site, file: string): Promise<Applied & { readonly load: Load }> {
  const load = new Load(balancersOf(site), WEB, CLIENTS_EACH)
  try {
    await until('the first answers', async () => load.answered >= BEFORE)
    return { ...(await applyFile(site, file)), load }
  } finally {
    await load.stop()
  }
}

export async function update(site: Site, shop: Shop, version: string): Promise<Cycle> {
  const {
    rollout: { outcome, reason, seconds },
    load
  } = await applyUnderLoad(site, shop.write(version))
  return {
    summary: `${version}: ${outcome} after ${seconds} s; ${load.answered} requests, ${load.failures.length} failed`,
    errors: [
      ...(outcome === 'serving' ? [] : [`it does not serve: ${reason}`]),
      ...(load.answers.has(version) ? [] : ['it has answered no request']),
      ...load.failures
    ]
  }
}

export async function applyFlawed(site: Site, shop: Shop, flaw: Flaw): Promise<Cycle> {
  const {
    code,
    rollout: { outcome, reason, seconds },
    load
  } = await applyUnderLoad(site, shop.write(flaw, flaw))
  const answers = load.answers.get(flaw) ?? 0
  const harm = [...(answers === 0 ? [] : ['it has got requests']), ...load.failures]
  return {
    summary:
      `${flaw}: ${outcome} after ${seconds} s; ${answers} of ${load.answered} requests went to it, ` +
      `${load.failures.length} failed; ${reason}`,
    errors: [
      ...(outcome === 'rolled-back' && code === 1 ? [] : [`it is ${outcome}, and apply exited with ${code}`]),
      ...(seconds <= ROLLBACK_SECONDS_MAX ? [] : [`it took more than ${ROLLBACK_SECONDS_MAX} s`]),
      ...(flaw === 'flaky' ? [] : harm)
    ]
  }
}
