/**
 * Goal: from every state of a volume, its application and its node, the printed advice leads to the newest data that
 * exists in at most three commands, or says that the data is lost. Method: a user who knows nothing but that advice, in
 * the model of rollouts with the real deployer and `placement`. `SWEEP=all` tries every combination.
 *
 * Roles: deployer, hypervisor.
 */
import { beginMove, lifeOf, nextInstallation, type VolumeState, wipeDisks } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { commandsOf } from '../rig/clients/remedies.ts'
import { RecoveryModel } from './recovery-model.ts'

/** It shares no factor with the size of a dimension, so a sample has every value of each. */
const STRIDE = process.env['SWEEP'] === 'all' ? 1 : 13
const COMMANDS_MAX = 3
const NOTICED_MS = 5_000

type Step = (model: RecoveryModel, home: string) => unknown

async function applyOnce(model: RecoveryModel, change: object): Promise<void> {
  const { file } = model
  model.file = { db: { ...file['db'], ...change } }
  await model.type('apply')
  await model.reach('done')
  model.file = file
}

async function remove(model: RecoveryModel): Promise<void> {
  await model.type('app remove shop')
  await model.until(() => model.client.row === undefined)
}

const APPLICATIONS = {
  serving: () => {},
  failed: async model => await remove(model).then(async () => await applyOnce(model, { image: 'crashes' })),
  removed: remove,
  async 'without the volume'(model) {
    model.accepted = ['deletes:shop/db:/data']
    await applyOnce(model, { volumes: [] })
    model.accepted = []
  }
} satisfies Record<string, Step>

/** These orders are accepted only for a volume that nothing mounts. */
const unmounted =
  (order: (model: RecoveryModel, row: ResourceRow) => void): Step =>
  (model, home) => {
    for (const row of model.replicas) model.log.remove(row)
    model.node(home).containers.clear()
    for (const row of model.volumes) order(model, row)
  }

const withoutDisk = (changeOf: (row: ResourceRow) => object, parent?: string): Step =>
  unmounted((model, row) => {
    model.log.change(row, { ...changeOf(row) }, parent)
    model.disks.delete(row.id)
  })

/** A volume is `lost` through its node, and `standby` is one of its copies. */
const STATES = {
  empty: withoutDisk(wipeDisks, ''),
  unplaced: withoutDisk(row => nextInstallation({ ...lifeOf(row), parent: '' }, 'new'), ''),
  wiping: withoutDisk(wipeDisks),
  filling: ({ log, volumes }) => volumes.map(row => log.change(row, { made: undefined })),
  ready: () => {},
  moving: ({ log, volumes, replicas }) =>
    [...volumes, ...replicas].map(row => log.change(row, beginMove(lifeOf(row), 'c'))),
  async replacement(model) {
    await model.type('app restore shop --volume data')
    await model.settle([])
  },
  promoting: async model => await model.type('volume promote shop_data --force'),
  kept: unmounted(({ log }, row) => log.remove(row))
} satisfies Record<Exclude<VolumeState['name'], 'lost' | 'standby'> | 'kept', Step>

const NODES = {
  alive: () => {},
  'without its disks'(model, home) {
    for (const [id, { row }] of model.disks) if (row.parent === home) model.disks.delete(id)
    for (const one of model.node(home).containers.values()) one.hangs = true
  },
  dead: (model, home) => model.node(home).cutPower(model.now - NOTICED_MS),
  removed: (model, home) => model.removeNode(home)
} satisfies Record<string, Step>

/** The oldest first. */
const COPIES = [[], ['backup'], ['standby'], ['backup', 'standby'], ['standby', 'backup']]

interface Situation {
  readonly state: keyof typeof STATES
  readonly application: keyof typeof APPLICATIONS
  readonly node: keyof typeof NODES
  readonly copies: readonly string[]
}

const isBlank = (state: string): boolean => ['empty', 'unplaced', 'wiping'].includes(state)

function isPossible({ state, node, copies }: Situation): boolean {
  if (node === 'without its disks' && (isBlank(state) || state === 'filling')) return false
  if (isBlank(state)) return !copies.includes('standby')
  return state === 'replacement' ? copies.includes('backup') : state !== 'promoting' || copies.includes('standby')
}

/** @returns the model, and the content of the disk and of each copy */
async function arrange({ state, application, node, copies }: Situation, names = ['data']) {
  const model = new RecoveryModel()
  const protection = {
    ...(copies.includes('backup') && { backup: 'daily' }),
    ...(copies.includes('standby') && { standbySeconds: 3_600 })
  }
  model.file = { db: { image: 'good', volumes: names.map(name => ({ name, path: `/${name}`, ...protection })) } }
  await applyOnce(model, {})
  const contents = new Map<string, number>()
  for (const copy of [...copies, 'disk']) {
    contents.set(copy, model.write())
    if (copy === 'backup') model.backUp()
    if (copy === 'standby') model.transfer()
  }
  const home = model.volumes[0]?.parent ?? ''
  await APPLICATIONS[application](model)
  await model.settle([])
  model.isPaused = true
  await STATES[state](model, home)
  NODES[node](model, home)
  model.isPaused = false
  await model.settle()
  return { model, contents }
}

/** The commands in a text that change something. The removal of a node is advised in words. */
function ordersIn(text: string): readonly string[] {
  const [, node] = /Bring (\w+) back.*remove it from the cluster/.exec(text) ?? []
  if (node !== undefined) return [`node remove ${node}`]
  return commandsOf(text).filter(line => /restore|promote|adopt|define|remove/.test(line))
}

const dryRun = async (model: RecoveryModel, line: string): Promise<readonly string[]> =>
  await model.type(line, true).catch(({ message }: Error) => [message])

/** What `plan`, the problems and both restores advise. A restore that is possible needs no advice. */
async function adviceIn(model: RecoveryModel): Promise<readonly string[]> {
  const problems = model.problems.filter(({ type }) => type !== 'kept-disks' && type !== 'promotion-failed')
  const texts = [...(await dryRun(model, 'apply')), ...problems.map(({ remedy }) => remedy)]
  for (const line of ['volume restore shop_data', 'app restore shop --volume data'])
    texts.push(...(await dryRun(model, line)).filter(text => text.includes('instead')))
  // Any restore can be cancelled, which is no advice about the data.
  return texts.filter(text => ordersIn(text).length > 0 && !text.startsWith('shop is being restored'))
}

/** Type the advised commands until the data is served, and `apply` when there are none. */
async function follow(model: RecoveryModel) {
  const [typed, read, conflicts]: [string[], string[], Array<readonly string[]>] = [[], [], []]
  while (model.served === undefined && typed.length <= COMMANDS_MAX) {
    const advice = await adviceIn(model)
    if (new Set(advice.map(text => ordersIn(text)[0]?.replace(/ --at .*/, ''))).size > 1) conflicts.push(advice)
    read.push(...advice)
    for (const line of advice[0] === undefined ? ['apply'] : ordersIn(advice[0])) {
      typed.push(line)
      await model.type(line)
      await model.settle()
    }
  }
  return { typed, read, conflicts }
}

/** @returns what has gone wrong */
async function run(situation: Situation): Promise<readonly unknown[]> {
  const { state, application, node, copies } = situation
  const { model, contents } = await arrange(situation)
  const { typed, read, conflicts } = await follow(model)
  // A serving release goes on with a volume that somebody has wiped, and what somebody has ordered takes effect.
  const ordered =
    typed.every(line => line === 'apply') && { replacement: 'backup', promoting: 'standby' }[state as string]
  // A standby loses its date when it becomes a kept disk, and the advice has to admit that.
  const isUndated = state === 'kept' && read.some(text => /newer or older than the backup .* --as /.test(text))
  const newest = node === 'alive' && !isBlank(state) ? 'disk' : isUndated ? 'standby' : copies.at(-1)
  const isGivenUp = isBlank(state) && (application === 'serving' || state === 'unplaced')
  const expected = isGivenUp ? 0 : (contents.get(ordered || (newest ?? '')) ?? 0)
  // Nothing remembers a removed volume that has no copy, and that no release names.
  const isUnknown = isBlank(state) || (state === 'kept' && application !== 'serving' && application !== 'failed')
  const faults = [
    ...conflicts,
    ...model.violations,
    ...(typed.length > COMMANDS_MAX ? ['too many commands'] : []),
    ...(model.served?.join() === String(expected) ? [] : [`${model.served} is served instead of ${expected}`]),
    ...(read.join().includes('which is lost') === (expected === 0 && !isUnknown) ? [] : ['the loss is misreported'])
  ]
  return faults.length === 0 ? [] : [...faults, { typed, read }]
}

const keysOf = <Key extends string>(steps: Record<Key, Step>): Key[] => Object.keys(steps) as Key[]

t.test('all advice agrees, and leads to the newest data in three commands', async t => {
  const all = keysOf(STATES).flatMap(state =>
    keysOf(APPLICATIONS).flatMap(application =>
      keysOf(NODES).flatMap(node => COPIES.map(copies => ({ state, application, node, copies })))
    )
  )
  for (const situation of all.filter((one, index) => index % STRIDE === 0 && isPossible(one)))
    t.same(await run(situation).catch(({ message }: Error) => [message]), [], JSON.stringify(situation))
})

t.test('volumes that run together come back with one command', async t => {
  for (const copy of ['backup', 'standby']) {
    const { model, contents } = await arrange(
      { state: 'ready', application: 'removed', node: 'removed', copies: [copy] },
      ['data', 'wal']
    )
    t.same([(await follow(model)).typed.length, model.served], [2, [contents.get(copy), contents.get(copy)]])
  }
})

t.test('a promotion is not advised while the node of the standby is drained', async t => {
  const { model } = await arrange({ state: 'ready', application: 'serving', node: 'removed', copies: ['standby'] })
  const [, name = ''] = /its standby is on (\w+)/.exec(model.problems.map(({ cause }) => cause).join()) ?? []
  model.node(name).isDraining = true
  await model.settle()
  const advised = model.problems.flatMap(({ remedy }) => commandsOf(remedy))
  t.same([...new Set(advised.filter(line => /promote|drain/.test(line)))], [`node drain ${name} --undo`])
})

/** The volume is on b. Its standby is on a, which the constraint forbids, because c is drained. */
async function withForbiddenStandby() {
  const model = new RecoveryModel()
  model.node('a').tags = { at: 'a' }
  model.node('c').isDraining = true
  const volumes = [{ name: 'data', path: '/data', standbySeconds: 3_600 }]
  model.file = { db: { image: 'good', container: { nodeTags: 'at!=a' }, volumes } }
  await applyOnce(model, {})
  const content = model.write()
  model.transfer()
  await model.settle([])
  return { model, content }
}

const remediesOf = ({ problems }: RecoveryModel, ...types: string[]): readonly string[] =>
  problems.filter(({ type }) => types.includes(type)).map(({ remedy }) => remedy)

t.test('a standby leaves a forbidden node as soon as a permitted one can take it', async t => {
  const { model } = await withForbiddenStandby()
  t.match(remediesOf(model, 'standby-unusable'), [/^Give a the tags/])
  model.node('c').isDraining = false
  await model.settle([])
  t.match(remediesOf(model, 'standby-unusable'), [/^Wait until the standby has moved to c/])
  model.transfer()
  await model.settle([])
  t.same(
    model.log
      .ofKind('vm')
      .filter(({ name }) => name.includes('.standby-'))
      .map(({ parent }) => parent),
    ['c']
  )
})

t.test('two promotions bring the data from a standby on a forbidden node to its service', async t => {
  const promote = 'volume promote shop_data'
  for (const lose of [NODES.dead, NODES.removed]) {
    const { model, content } = await withForbiddenStandby()
    lose(model, 'b')
    model.node('c').isDraining = false
    await model.settle()
    for (const texts of [remediesOf(model, 'volume-lost'), await dryRun(model, promote)])
      t.same(texts.flatMap(ordersIn), [`${promote} --force`, promote])
    t.match(await model.type(`${promote} --force`), [/^a cannot run its containers: it does not match at!=a.* on c/])
    await model.settle()
    model.transfer()
    await model.settle([])
    t.same(remediesOf(model, 'replicas-missing', 'no-node').map(ordersIn), [[promote], [promote]])
    await model.type(promote)
    await model.until(() => {
      model.transfer()
      return model.served !== undefined
    })
    t.same([model.served, model.volumes[0]?.parent, model.violations], [[content], 'c', []])
  }
})

t.test('a removal that waits for a dead node is no dead end', async t => {
  const { model, contents } = await arrange({
    state: 'ready',
    application: 'serving',
    node: 'dead',
    copies: ['backup']
  })
  await model.type('app remove shop')
  await model.settle()
  t.same((await follow(model)).typed, [
    'node remove a --force --reason TEXT',
    'app restore shop --volume data',
    'apply'
  ])
  t.same(model.served, [contents.get('backup')])
})

t.test('the disk that a promotion has replaced is the last resort', async t => {
  const { model, contents } = await arrange({
    state: 'promoting',
    application: 'serving',
    node: 'alive',
    copies: ['standby']
  })
  model.removeNode(model.volumes[0]?.parent ?? '')
  await model.settle()
  t.same(
    [(await follow(model)).typed, model.served],
    [['app restore shop --volume data --undo'], [contents.get('disk')]]
  )
})

t.test('a restore names the newer data that it would pass over', async t => {
  const [intact, lost, kept] = await Promise.all(
    (
      [
        ['ready', 'alive'],
        ['ready', 'removed'],
        ['kept', 'alive']
      ] as const
    ).map(async ([state, node]) => {
      const { model } = await arrange({ state, application: 'removed', node, copies: ['backup', 'standby'] })
      return (await dryRun(model, 'app restore shop')).join('\n')
    })
  )
  t.match(intact, /^shop was removed, .* To use it: hivemind apply\nthis replaces the newer data of shop_data on a,/)
  t.match(lost, /^the standby of shop_data on \w has newer data, .*: hivemind volume promote shop_data$/)
  t.equal(kept, 'a keeps a disk of shop_data that may have newer data: hivemind volume disks')
})

t.test('a restore after the loss of one volume names the healthy ones that it would roll back', async t => {
  const situation = { state: 'ready', application: 'serving', node: 'alive', copies: ['backup'] } as const
  const { model } = await arrange(situation, ['data', 'files'])
  const warnings = async (options = ''): Promise<readonly string[]> =>
    (await dryRun(model, `app restore shop${options}`)).filter(line => line.includes('rolls back'))
  t.same(await warnings(), [])
  for (const { id, name } of model.volumes) if (name.endsWith('_data')) model.disks.delete(id)
  await model.settle([])
  t.same(await warnings(), ['this also rolls back volumes that are not lost: files. To keep them, add --volume data'])
  t.same(await warnings(' --volume data'), [])
})
