/** Asks the provider whether it has the sizes, regions and image of a pool, before the pool is written. */
import { setTimeout } from 'node:timers/promises'
import type { Provider, Size } from '@hivemind/clouds'
import type { FleetNeeds } from '../fleet.ts'
import { offersOf, type Pool } from '../pool.ts'
import type { CommandContext } from './shared.ts'

/** A provider that does not answer must not hold up the command. */
const TIMEOUT_MS = 4_000
const NAMES_MAX = 40

/** @returns notes for the user, if the provider could not be asked @throws when it lacks something */
export async function checkOrder (
  pool: Pool, { openProvider }: FleetNeeds, context: CommandContext
): Promise<readonly string[]> {
  const problem = await Promise.race([
    openProvider(pool.provider, context).then(async provider => await orderProblem(pool, provider)),
    setTimeout(TIMEOUT_MS, new Error('no answer'), { ref: false })
  ]).catch((error: Error) => error)
  if (typeof problem === 'string') throw new Error(`${pool.provider} ${problem}`)
  return problem === null ? [] : [`size, region and image were not checked with ${pool.provider}: ${problem.message}`]
}

async function orderProblem (pool: Pool, provider: Provider): Promise<string | null> {
  const [sizes, hasImage] = await Promise.all([provider.sizes?.(), provider.hasImage?.(pool.image)])
  return (sizes === undefined ? null : offerProblem(pool, sizes)) ??
    (hasImage === false ? `has no image "${pool.image}"` : null)
}

/** Not each size must be sold in each region: it may be sold out there today. */
function offerProblem (pool: Pool, sizes: readonly Size[]): string | null {
  const offers = offersOf(pool)
  const regions = sizes.flatMap(({ regions }) => regions)
  const soldHere = sizes.filter(({ regions }) => regions.includes(pool.region)).map(({ name }) => name)
  for (const { size, region } of offers) {
    if (!regions.includes(region)) return `has no region "${region}"; it has: ${listOf(regions)}`
    if (!sizes.some(({ name }) => name === size))
      return `has no size "${size}"; in ${pool.region} it has: ${listOf(soldHere)}`
  }
  const isSold = offers.some(({ size, region }) => sizes.some(one => one.name === size && one.regions.includes(region)))
  return isSold ? null : `does not sell ${pool.size} in ${pool.region}; there it has: ${listOf(soldHere)}`
}

function listOf (names: readonly string[]): string {
  const unique = [...new Set(names)]
  return `${unique.slice(0, NAMES_MAX).join(', ')}${unique.length > NAMES_MAX ? ', and more' : ''}`
}
