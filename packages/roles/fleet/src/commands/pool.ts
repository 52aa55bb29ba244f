/** `hivemind pool`: commands that add, change, show, refresh and remove pools. */
import { isDeepStrictEqual } from 'node:util'
import { CLOUD_NAMES, publicUrl } from '@hivemind/clouds'
import { isLeaving, readDefinition, withoutDefaults } from '@hivemind/contracts'
import { type CommandInput, defineAsk, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { hasProvider } from '../config.ts'
import type { FleetEnvironment } from '../fleet.ts'
import type { FleetHolder } from '../holder.ts'
import { isOutdated } from '../policy/refresh.ts'
import {
  ADMIN_FIELDS,
  isCounted,
  isPaused,
  type MachineRow,
  POOLS,
  type Pool,
  type PoolRow,
  poolProblem,
  poolRowProblem,
  unknownProvider
} from '../pool.ts'
import { LOCAL_ORDER, NEW_POOL_FIELDS } from '../pool-defaults.ts'
import { amountText } from '../spending.ts'
import { withNewFields } from '../stored.ts'
import { listMachines } from './fleet.ts'
import { machinesOfRow, surplusOf } from './losses.ts'
import { askPrice, checkOrder } from './order-check.ts'
import { budgetWarnings, targetWarnings } from './pool-warnings.ts'
import { statusInput, statusOf } from './scale.ts'
import { type CommandContext, type FleetAsks, findPool, longestBaselineMs, poolName, unknownPool } from './shared.ts'

/** People type amounts as the provider lists them; the log has cents. */
const amount = (mostCents: number, about: string) =>
  z
    .number()
    .min(0)
    .max(mostCents / 100)
    .multipleOf(0.01, 'expected an amount with at most two decimals, such as 4.51')
    .describe(about)
    .transform(value => Math.round(value * 100))
    .optional()

const { announcements: _announcements, paused: _paused, refresh: _refresh, ...fields } = POOLS.schema.shape
const options = {
  ...fields,
  region: fields.region.optional(),
  size: fields.size.optional(),
  image: fields.image.optional(),
  price: amount(fields.price.unwrap().maxValue ?? 0, 'Monthly price of a machine, such as 4.51; 0 for the list price.'),
  budget: amount(fields.budget.unwrap().maxValue ?? 0, 'Monthly budget of the pool, such as 200.00; 0 for none.')
}
const addInput = z.strictObject({ name: poolName, ...options })
const changeInput = z.strictObject({ name: poolName, ...z.object(withoutDefaults(options)).partial().shape })
const nameInput = z.strictObject({ name: poolName })

/** The fields that go into the order of a machine. Changing one does not affect existing machines. */
const ORDER_FIELDS = ['provider', 'region', 'size', 'image', 'sshKeys', 'firewall', 'network', 'ports'] as const

export const poolAsks = (holder: FleetHolder): FleetAsks => ({
  // The image of a machine is code that runs on a node of the cluster.
  'pool-add': defineAsk(addInput, async (input, context) => await addPool(input, holder.environment, context), {
    needs: 'admin',
    dryRun: true,
    audit: ({ name }) => name
  }),
  'pool-change': defineAsk(
    changeInput,
    async (input, context) => await changePool(input, holder.environment, context),
    {
      needs: 'operator',
      dryRun: true,
      announces: true,
      audit: ({ name }) => name,
      stricter: {
        needs: 'admin',
        about: 'with a provider, an image, ssh keys, a firewall, a network or ports',
        when: one => ADMIN_FIELDS.some(field => field in one)
      }
    }
  ),
  'pool-remove': defineAsk(nameInput, removePool, {
    needs: 'operator',
    dryRun: true,
    announces: true,
    audit: ({ name }) => name
  }),
  'pool-list': defineAsk(statusInput, ({ explain }, context) => listPools(explain, holder, context), { fromLog: true }),
  'pool-show': defineAsk(
    nameInput,
    async ({ name }, context: CommandContext) => {
      const pool = readDefinition(POOLS, (await findRow(name, context)).definition)
      if (typeof pool === 'string') throw new Error(`pool ${name} cannot be read: ${pool}`)
      const machines = listMachines(holder, context, name).map(({ name, state, connections, since, reason }) => ({
        name,
        state,
        connections,
        since,
        reason
      }))
      return { ...describe({ ...pool, name }, context), machines }
    },
    { fromLog: true }
  )
})

const columns = ['name', 'provider', 'region', 'size', 'machines', 'minimum', 'maximum', 'budget', 'state']

export const poolCommands: Readonly<Record<string, CommandInput>> = {
  'pool add': {
    about: 'Add an autoscaling pool, which creates and deletes machines as the load changes.',
    details:
      'Its machines get the tag pool=NAME, and run the roles enabled for that tag. A cloud provider needs ' +
      "--region, --size and --image, which are checked with the provider. Amounts are in the provider's currency.",
    examples: [
      'hivemind pool add px --provider local --minimum 1 --maximum 5',
      'hivemind pool add web --provider local --service shop --minimum 2 --maximum 10 --idle 10m --dry-run'
    ],
    arguments: ['name'],
    columns,
    notes: 'notes'
  },
  'pool change': {
    about: 'Change the given settings of a pool.',
    details: 'Each replaced value is printed. Existing machines keep their provider, region, size and image.',
    examples: ['hivemind pool change px --maximum 8 --budget 200', 'hivemind pool change web --service ""'],
    arguments: ['name'],
    columns,
    notes: 'notes'
  },
  'pool list': {
    about: 'List the pools, with their current autoscaling decisions and reasons.',
    details:
      'With -o json, "inputs" contains the policy, and each machine\'s report and its age. Free connections are ' +
      'counted on machines that are ready or starting, unless they are drained or report "accepting: false". ' +
      'Nodes outside the pool count only for growth, and only if they report "accepting: true" and only one pool ' +
      'scales by connections. The log records a spare as ready.',
    examples: ['hivemind pool list', 'hivemind pool list --explain'],
    columns: [...columns, 'change', 'reason', 'problem'],
    notes: 'notes'
  },
  'pool show': {
    about: 'Show the settings and the machines of a pool.',
    examples: ['hivemind pool show px'],
    arguments: ['name']
  },
  'pool remove': {
    about: 'Remove a pool, and drain and delete its machines.',
    details:
      "A machine is deleted once it has no connections, or when the pool's --drain-limit expires. hivemind fleet " +
      'list shows it until then.',
    examples: ['hivemind pool remove px --dry-run', 'hivemind pool remove px'],
    arguments: ['name'],
    columns: ['name', 'machines', 'state'],
    notes: 'notes',
    confirm: 'remove the pool, and drain and delete its machines'
  }
}

const machinesOf = (name: string, { view }: CommandContext): readonly MachineRow[] =>
  view.machines.filter(({ pool }) => pool === name)

function stateOf(pool: Pool, { config: { providers } }: CommandContext): string {
  const problem = poolProblem(pool)
  if (problem !== null) return `invalid: ${problem}`
  if (providers[pool.provider] === undefined) return 'its provider is not in the settings of the role'
  return isPaused(pool) ? `paused: ${pool.paused}` : 'active'
}

function describe(pool: Pool & Pick<PoolRow, 'name'>, context: CommandContext) {
  const { name } = pool
  const { paused: _paused, ...settings } = POOLS.schema.parse(pool)
  return {
    name,
    state: stateOf(pool, context),
    ...settings,
    machines: machinesOf(name, context).filter(isCounted).length,
    refresh: refreshText(pool, machinesOf(name, context)),
    price: pool.price === 0 ? null : amountText(pool.price),
    budget: pool.budget === 0 ? null : amountText(pool.budget)
  }
}

/** The settings come from the log. The decisions are missing while the holder is down. */
function listPools(isExplained: boolean, holder: FleetHolder, context: CommandContext): object[] {
  const fleet = holder.find(context)
  return [
    ...context.view.pools.map(pool => ({
      ...(fleet && statusOf(pool, isExplained, fleet, context)),
      ...describe(pool, context)
    })),
    ...context.view.invalid.map(({ name, problem }) => ({ name, state: `invalid: ${problem}` }))
  ].sort((one, other) => (one.name < other.name ? -1 : 1))
}

async function findRow(name: string, { resources, view }: CommandContext): Promise<ResourceRow> {
  const row = await resources.find(POOLS.name, name)
  if (row === null) throw unknownPool(view, name)
  return row
}

const given = (input: object): Readonly<Record<string, unknown>> =>
  Object.fromEntries(Object.entries(input).filter(([, value]) => value !== undefined))

/** `freeLow` is `--free-low`, and `idleSeconds` is `--idle`. */
const optionOf = (field: string): string =>
  `--${field.replace(/(Seconds|Ms)$/, '').replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`

/**
 * A role's own writes skip `checkResource`, so the commands must check the pool themselves.
 *
 * @throws when the pool cannot be used
 */
function checkPool(name: string, definition: ResourceRow['definition'], { view }: CommandContext): Pool {
  const pool = readDefinition(POOLS, definition)
  const problem = typeof pool === 'string' ? pool : poolRowProblem({ name, definition }, view.pools)
  if (problem === null) return pool as Pool
  throw new Error(problem.replace(/\b(minimum|maximum|freeLow|freeHigh|spares|scaleBy)\b/g, optionOf))
}

/**
 * The default region, size and image at a provider. Only `local` has any.
 *
 * @throws when the role lacks the provider, or a required option is missing
 */
function orderDefaultsOf(
  provider: Pool['provider'],
  input: Readonly<Record<string, unknown>>,
  context: CommandContext
): object {
  if (!hasProvider(context.config, provider)) {
    const cloud = CLOUD_NAMES.find(name => name === provider)
    if (cloud === undefined && provider !== 'local') throw new Error(unknownProvider(provider, context.config))
    const setting = cloud === undefined ? 'directory=/srv/machines' : `url=${publicUrl(cloud)}`
    throw new Error(
      `the role's settings have no provider ${provider}; add it: hivemind role update fleet --set ` +
        `providers.${provider}.${setting}`
    )
  }
  if (provider === 'local') return LOCAL_ORDER
  const missing = Object.keys(LOCAL_ORDER).filter(field => input[field] === undefined)
  if (missing.length === 0) return {}
  throw new Error(`machines at ${provider} need ${missing.map(optionOf).join(', ')}, using that provider's names`)
}

async function addPool(
  { name, ...input }: z.output<typeof addInput>,
  environment: FleetEnvironment,
  context: CommandContext
): Promise<object> {
  const pool = checkPool(name, { ...orderDefaultsOf(input.provider, input, context), ...given(input) }, context)
  const present = context.view.pools.find(pool => pool.name === name)
  if (present !== undefined && differences(present, { ...(present.portCheck && NEW_POOL_FIELDS), ...pool }).length > 0)
    throw new Error(`pool ${name} already exists with different settings; change it with hivemind pool change ${name}`)
  if (present !== undefined) return { ...describe(present, context), notes: [] }
  const notes = await review(pool, environment, context)
  const written = await withNewFields(NEW_POOL_FIELDS, async fields => {
    const definition = { ...fields, ...pool }
    await context.resources.create(POOLS.name, name, { definition })
    return definition
  })
  return { ...describe({ ...written, name }, context), notes }
}

async function changePool(
  { name, ...input }: z.output<typeof changeInput>,
  environment: FleetEnvironment,
  context: CommandContext
): Promise<object> {
  const changes = given(input)
  if (Object.keys(changes).length === 0) throw new Error('expected a setting to change, such as --maximum 8')
  const row = await findRow(name, context)
  let before: ResourceRow['definition'] = {}
  const changeOf = (present: ResourceRow): Pool => {
    before = POOLS.schema.safeParse(present.definition).data ?? present.definition
    const { provider } = input
    const order =
      provider === undefined || provider === before['provider'] ? {} : orderDefaultsOf(provider, input, context)
    return checkPool(name, { ...before, ...order, ...changes }, context)
  }
  const unchecked = await review(changeOf(row), environment, context, POOLS.schema.safeParse(row.definition).data)
  const { definition } = await context.resources.change({ id: row.id }, present => ({ definition: changeOf(present) }))
  const pool = POOLS.schema.parse(definition)
  const changed = differences(before, pool)
  const replaced = changed.map(
    field => `${optionOf(field)} was ${valueText(field, before[field])}, and is ${valueText(field, pool[field])}`
  )
  const consequences = [
    ...(changed.length === 0
      ? ['the pool already has these settings']
      : effectsOf(pool, changed, machinesOf(name, context))),
    ...unchecked
  ]
  return { ...describe({ ...pool, name }, context), notes: [...replaced, ...consequences], consequences }
}

/** Fields whose change is worth asking the provider for its price. */
const PRICE_FIELDS = ['budget', 'price', 'provider', 'size', 'region', 'fallbackSizes', 'fallbackRegions'] as const

/** @returns notes and warnings on a pool before it is written @throws when its provider could not serve it */
async function review(
  pool: Pool,
  environment: FleetEnvironment,
  context: CommandContext,
  before?: Pool
): Promise<readonly string[]> {
  const { budget: total } = context.config
  const isPriced =
    pool.budget + total > 0 && PRICE_FIELDS.some(field => !isDeepStrictEqual(pool[field], before?.[field]))
  const [notes, price] = await Promise.all([
    checkOrder(pool, environment, context, before),
    isPriced ? askPrice(pool, environment, context) : null
  ])
  return [
    ...notes,
    ...targetWarnings(pool, longestBaselineMs(pool, context.view)),
    ...budgetWarnings(pool, total, price)
  ]
}

type Field = keyof typeof options

const differences = (one: Partial<Record<Field, unknown>>, other: Pool): readonly Field[] =>
  (Object.keys(options) as Field[]).filter(field => !isDeepStrictEqual(one[field], other[field]))

function valueText(field: Field, value: unknown): string {
  if (field === 'price') return value === 0 ? 'the list price' : amountText(Number(value))
  if (field === 'budget') return value === 0 ? 'none' : amountText(Number(value))
  if (value === undefined) return 'not set'
  return String(value) === ''
    ? 'none'
    : `${String(value)}${field.endsWith('Seconds') ? 's' : field.endsWith('Ms') ? 'ms' : ''}`
}

/** What follows from a change for the machines that exist, and for those that are announced. */
function effectsOf(pool: Pool, changed: readonly Field[], all: readonly MachineRow[]): readonly string[] {
  const machines = all.filter(machine => !isLeaving(machine))
  const surplus = surplusOf(pool, machines)
  const isOtherOrder = machines.length > 0 && ORDER_FIELDS.some(field => changed.includes(field))
  return [
    ...(surplus > 0 ? [`machines to drain and delete: ${surplus} of ${machines.length}`] : []),
    ...(isOtherOrder ? ['existing machines stay as they are; replace them with hivemind pool refresh NAME'] : []),
    ...pool.announcements
      .filter(({ machines }) => machines > pool.maximum)
      .map(({ name, machines }) => `the announcement "${name}" gets only ${pool.maximum} of its ${machines} machines`)
  ]
}

async function removePool({ name }: z.output<typeof nameInput>, context: CommandContext): Promise<object> {
  const row = await findRow(name, context)
  const machines = machinesOfRow(row, context.view.machines)
  await context.resources.remove(row)
  const groups = Map.groupBy(machines, ({ name, provider, state }) =>
    context.config.providers[provider] === undefined
      ? `are left alone, because provider ${provider} is not configured`
      : context.view.nodes.some(node => node.name === name && node.contents !== '')
        ? 'are kept while they hold data'
        : state === 'wanted'
          ? 'are not created'
          : 'are drained, and deleted once they have no connections'
  )
  const notes = [...groups].map(([fate, some]) => `these machines ${fate}: ${some.map(({ name }) => name).join(', ')}`)
  return { name, machines: machines.length, state: 'removed', notes }
}

const refreshInput = z.strictObject({
  name: poolName,
  cancel: z.boolean().default(false).describe('Replace no further machine.')
})

export const refreshAsks: FleetAsks = {
  'pool-refresh': defineAsk(refreshInput, refreshPool, { needs: 'operator', dryRun: true, audit: ({ name }) => name })
}

export const refreshCommands: Readonly<Record<string, CommandInput>> = {
  'pool refresh': {
    about: 'Replace the machines of a pool one by one, for a new image, size or package.',
    details:
      'An old machine is drained once its replacement is ready. During a refresh, the pool may exceed its maximum ' +
      'by one, but never a budget. The refresh stops if a new machine fails to start. hivemind pool show prints ' +
      'the progress.',
    examples: ['hivemind pool refresh px', 'hivemind pool refresh px --cancel'],
    arguments: ['name'],
    columns: ['name', 'refresh'],
    notes: 'notes'
  }
}

/** How far the last refresh of a pool is. @param machines - those of the pool */
function refreshText(pool: Pick<Pool, 'refresh'>, machines: readonly MachineRow[]): string {
  const { refresh } = pool
  if (refresh === undefined) return 'never'
  const left = machines.filter(machine => !isLeaving(machine) && isOutdated(machine, pool)).length
  if (refresh.cancelled === true) return `cancelled, ${left} old machines are left`
  if (refresh.failure !== undefined) return `stopped: ${refresh.failure}`
  return left === 0 ? 'finished' : `${left} machines to replace`
}

async function refreshPool({ name, cancel }: z.output<typeof refreshInput>, context: CommandContext): Promise<object> {
  const { view, resources } = context
  const pool = findPool(view, name)
  const machines = view.machines.filter(machine => machine.pool === name)
  if (cancel && pool.refresh === undefined) throw new Error(`pool ${name} was never refreshed`)
  // Machines of a removed pool with the same name may have a higher generation than this pool.
  const last = Math.max(pool.refresh?.generation ?? 0, ...machines.map(({ generation = 0 }) => generation))
  const refresh = cancel ? { generation: last, cancelled: true } : { generation: last + 1 }
  await resources.change({ id: pool.id }, ({ definition }) => ({ definition: { ...definition, refresh } }))
  const holding = view.nodes.filter(({ name, contents }) => contents !== '' && machines.some(one => one.name === name))
  const notes = [
    ...holding.map(({ name, contents }) => `machine ${name} is not replaced while it holds ${contents}`),
    ...(isPaused(pool) ? [`the refresh starts when the pool is resumed: hivemind scale resume ${name}`] : [])
  ]
  return { name, refresh: refreshText({ refresh }, machines), notes: cancel ? [] : notes }
}
