/**
 * Before a pool is written, asks the provider whether its sizes, regions, image, ssh keys, firewall and network exist.
 * So a typing error fails the command, and not the first order.
 */
import { setTimeout } from 'node:timers/promises'
import type { Attachment, Provider, Size } from '@hivemind/clouds'
import type { FleetEnvironment } from '../fleet.ts'
import { PriceList } from '../machines/price-list.ts'
import { allOffersOf, attachmentsOf, type Offer, offersOf, type Pool } from '../pool.ts'
import type { CommandContext } from './shared.ts'

/** A provider that does not answer must not hold up the command. */
const TIMEOUT_MS = 4_000
const NAMES_MAX = 40

/** What a pool orders that it did not order before. */
interface Additions {
  readonly sizes: readonly string[]
  readonly regions: readonly string[]
  readonly image: boolean
  readonly attachments: readonly Attached[]
}
interface Attached {
  readonly kind: Attachment
  readonly id: string
}

/**
 * @param before - the pool that is changed. What it has already is not checked: it may be sold out or retired by now.
 * @returns notes for the user, if the provider could not be asked
 * @throws when it lacks something
 */
export async function checkOrder(
  pool: Pool,
  { openProvider }: FleetEnvironment,
  context: CommandContext,
  before?: Pool
): Promise<readonly string[]> {
  const added = additionsOf(pool, before?.provider === pool.provider ? before : undefined)
  if (!added.image && !hasOffers(added) && added.attachments.length === 0) return []
  const notes: string[] = []
  const check = async (provider: Provider): Promise<string | null> => {
    if (added.image && attachmentsOf(pool).sshKeys === undefined && provider.withoutKey !== undefined)
      notes.push(`the pool has no --ssh-keys; for such machines at ${pool.provider}, ${provider.withoutKey}`)
    return (await orderProblem(pool, added, provider)) ?? (await attachmentProblem(added.attachments, provider))
  }
  const problem = await Promise.race([
    openProvider(pool.provider, context).then(check),
    setTimeout(TIMEOUT_MS, new Error('no answer'), { ref: false })
  ]).catch((error: Error) => error)
  if (typeof problem === 'string') throw new Error(`${pool.provider} ${problem}`)
  if (problem === null) return notes
  return [`size, region and image were not checked with ${pool.provider}: ${problem.message}`, ...notes]
}

/** The price of a machine that budgets assume; null if the provider does not answer in time. */
export async function askPrice(
  pool: Pool,
  environment: FleetEnvironment,
  context: CommandContext
): Promise<number | null> {
  if (pool.price > 0) return pool.price
  const prices = new PriceList(environment.now)
  await Promise.race([
    environment.openProvider(pool.provider, context).then(async provider => await prices.read(provider, [pool])),
    setTimeout(TIMEOUT_MS, null, { ref: false })
  ]).catch(() => null) // It is only for a warning.
  return prices.highest(pool)
}

function additionsOf(pool: Pool, before: Pool | undefined): Additions {
  const known = before === undefined ? [] : allOffersOf(before)
  const added = (field: keyof Offer): readonly string[] =>
    allOffersOf(pool)
      .map(offer => offer[field])
      .filter(name => !known.some(offer => offer[field] === name))
  const had = before === undefined ? [] : attachedTo(before)
  const attachments = attachedTo(pool).filter(({ kind, id }) => !had.some(one => one.kind === kind && one.id === id))
  return { sizes: added('size'), regions: added('region'), image: pool.image !== before?.image, attachments }
}

function attachedTo(pool: Pool): readonly Attached[] {
  const { sshKeys = [], firewall, network } = attachmentsOf(pool)
  return (
    [
      ['ssh key', sshKeys],
      ['firewall', [firewall]],
      ['network', [network]]
    ] as const
  ).flatMap(([kind, ids]) => ids.flatMap(id => (id === undefined ? [] : [{ kind, id }])))
}

async function attachmentProblem(added: readonly Attached[], { attachments }: Provider): Promise<string | null> {
  if (attachments === undefined) return null
  for (const [kind, wanted] of Map.groupBy(added, ({ kind }) => kind)) {
    const known = await attachments(kind)
    const unknown = wanted.find(({ id }) => !known.some(one => one.id === id))
    const names = listOf(known.map(({ id, name }) => `${id} (${name})`)) || 'none'
    if (unknown !== undefined) return `has no ${kind} with the ID "${unknown.id}"; available: ${names}`
  }
  return null
}

const hasOffers = ({ sizes, regions }: Additions): boolean => sizes.length + regions.length > 0

async function orderProblem(pool: Pool, added: Additions, provider: Provider): Promise<string | null> {
  const [sizes, hasImage] = await Promise.all([
    hasOffers(added) ? provider.sizes?.() : undefined,
    added.image ? provider.hasImage?.(pool.image) : undefined
  ])
  return (
    (sizes === undefined ? null : offerProblem(pool, added, sizes)) ??
    (hasImage === false ? `has no image "${pool.image}"` : null)
  )
}

/**
 * Why the sizes and regions cannot be ordered, or null. One available combination is enough, as others may be sold out.
 */
function offerProblem(pool: Pool, added: Additions, sizes: readonly Size[]): string | null {
  const offers = offersOf(pool)
  const regions = sizes.flatMap(({ regions }) => regions)
  const soldHere = sizes.filter(({ regions }) => regions.includes(pool.region)).map(({ name }) => name)
  const unknownRegion = added.regions.find(region => !regions.includes(region))
  if (unknownRegion !== undefined) return `has no region "${unknownRegion}"; available: ${listOf(regions)}`
  const unknownSize = added.sizes.find(size => !sizes.some(({ name }) => name === size))
  if (unknownSize !== undefined) return `has no size "${unknownSize}"; available in ${pool.region}: ${listOf(soldHere)}`
  const isSold = offers.some(({ size, region }) => sizes.some(one => one.name === size && one.regions.includes(region)))
  return isSold ? null : `does not sell ${pool.size} in ${pool.region}; available there: ${listOf(soldHere)}`
}

function listOf(names: readonly string[]): string {
  const unique = [...new Set(names)]
  return `${unique.slice(0, NAMES_MAX).join(', ')}${unique.length > NAMES_MAX ? ', and more' : ''}`
}
