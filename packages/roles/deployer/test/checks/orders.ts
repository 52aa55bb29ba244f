/** Every order of the deployer as one that concerns the service `web`, with the history that it needs. */
import type { Plan, ServiceTemplates } from '@hivemind/contracts'
import { ADMIN, accepting, compiled, type Deployer, idOf, imageOf, lossesOf, type Services } from '../deployer.ts'
import { addBackedUpVolume, addSource, closeVolume, JOB, keepDisk, upgraded } from './states.ts'

export type Terms = NonNullable<Parameters<Deployer['order']>[2]>

/** What an order finds, and how it is given. */
export interface Scene {
  /** The fields of `web`, and those that differ in the file to which `apply`, `rollback` and a first start lead. */
  readonly web?: object
  readonly next?: object
  /** The services beside `web` in both files, and those that the next file lacks. */
  readonly others?: Services
  readonly dropped?: Services
  /** Where the stored variables go in `web`. */
  readonly templates?: ServiceTemplates
  /** These change the cluster before the first release, and just before the order. */
  readonly before?: (deployer: Deployer) => unknown
  readonly disturb?: (deployer: Deployer) => unknown
  readonly terms?: Terms
  /** More input, by the verb of an ask. */
  readonly options?: Readonly<Record<string, object>>
}

export const USES_KEY: ServiceTemplates = {
  environment: [{ entries: { KEY: [{ name: 'KEY', operator: '-' }] } }],
  secrets: {}
}

const presentFile = ({ web, others, dropped }: Scene): Services => ({ web: { ...web }, ...others, ...dropped })
const nextFile = ({ web, next, others }: Scene): Services => ({
  web: { ...web, content: 'v2', environment: { VERSION: '2' }, ...next },
  ...others
})

const templatingOf = ({ templates: web }: Scene) =>
  web === undefined ? {} : { templating: { templates: { web }, stored: [], lackingDotEnv: [] } }

type Preparation = (deployer: Deployer, scene: Scene) => Promise<unknown>

async function deploy(deployer: Deployer, file: Services, scene: Scene): Promise<void> {
  await lossesOf(async terms => await deployer.apply(file, templatingOf(scene), terms), ADMIN)
  deployer.end('succeeded')
}

const inTurn =
  (...steps: readonly Preparation[]): Preparation =>
  async (deployer, scene) => {
    for (const step of steps) await step(deployer, scene)
  }
const ordering =
  (verb: string, input = {}): Preparation =>
  async deployer =>
    await deployer.order(verb, input, ADMIN)
const withJob =
  (step: Preparation): Preparation =>
  async (deployer, scene) =>
    await step(deployer, { ...scene, others: { report: JOB, ...scene.others } })
const withVariables =
  (step: Preparation): Preparation =>
  async (deployer, scene) =>
    await step(deployer, { templates: USES_KEY, ...scene })
const creating =
  (fileOf: typeof nextFile): Preparation =>
  async (deployer, scene) =>
    await lossesOf(
      async terms => await deployer.apply(fileOf(scene), { noStart: true, ...templatingOf(scene) }, terms),
      ADMIN
    )

const serve: Preparation = async (deployer, scene) => await deploy(deployer, presentFile(scene), scene)
const serveNext: Preparation = async (deployer, scene) => await deploy(deployer, nextFile(scene), scene)
const tryCanary: Preparation = async (deployer, scene) => {
  const more = { canaryPercent: 10, ...templatingOf(scene) }
  await lossesOf(async terms => await deployer.apply(nextFile(scene), more, terms), ADMIN)
  deployer.end('canary')
}
/** A release without mounts lies between the two files, so that each of them may have anything at a path. */
const serveAfterNext: Preparation = async (deployer, scene) => {
  await serveNext(deployer, scene)
  if (scene.next !== undefined && 'volumes' in scene.next)
    await deploy(deployer, presentFile({ ...scene, web: { ...scene.web, volumes: [] } }), scene)
  await serve(deployer, scene)
}
const backUp: Preparation = async deployer => addBackedUpVolume(deployer)

const NEW_VALUE = { variables: [{ name: 'KEY', value: 'new' }] }

/** For each order: what comes before it, the verb of its ask, and its input. */
const ORDERS = {
  apply: [serve, 'apply', {}],
  'apply --no-start': [creating(presentFile), 'apply', { noStart: true }],
  rollback: [serveAfterNext, 'rollback', { release: 1 }],
  restart: [serve, 'restart', {}],
  env: [withVariables(serve), 'env-set', NEW_VALUE],
  'env before start': [withVariables(creating(presentFile)), 'env-set', NEW_VALUE],
  'scale up': [serve, 'scale', { replicas: { web: 2 } }],
  'scale from 0': [inTurn(serve, ordering('scale', { replicas: { web: 0 } })), 'scale', { replicas: { web: 1 } }],
  'scale to 0': [serve, 'scale', { replicas: { web: 0 } }],
  start: [inTurn(serve, ordering('stop')), 'start', {}],
  'first start': [creating(nextFile), 'start', {}],
  'early start': [withJob(creating(nextFile)), 'start', { services: ['web'] }],
  stop: [serve, 'stop', { services: ['web'] }],
  promote: [inTurn(serve, tryCanary), 'promote', {}],
  remove: [serve, 'remove', {}],
  restore: [serve, 'restore', {}],
  undo: [serve, 'restore', { undo: true }],
  'restore --cancel': [inTurn(serve, backUp, ordering('restore')), 'restore', { cancel: true }],
  refresh: [inTurn(serve, addSource), 'restore', { name: 'origin', as: 'shop', replace: true }],
  copy: [serve, 'restore', { as: 'staging' }],
  verify: [serve, 'restore', { as: 'staging', temporary: true }],
  run: [withJob(serve), 'run', { service: 'web', command: ['sh'] }],
  'run before start': [creating(nextFile), 'run', { service: 'web', command: ['sh'] }],
  'cp before start': [creating(nextFile), 'copy', { service: 'web', path: '/data', arrivesAs: '.' }],
  'run job': [withJob(serve), 'run', { service: 'report' }],
  trigger: [withJob(serve), 'trigger', { service: 'report' }],
  cp: [inTurn(serve, ordering('stop')), 'copy', { service: 'web', path: '/data', arrivesAs: '.' }],
  cancel: [inTurn(withJob(serve), ordering('trigger', { service: 'report' })), 'cancel', { service: 'report', run: 1 }]
} as const

export type Order = keyof typeof ORDERS
export const ALL_ORDERS = Object.keys(ORDERS) as Order[]

const WITHOUT_DRY_RUN: readonly string[] = ['run', 'trigger', 'copy', 'cancel']

const linesOf = ({ refusals, consequences = [], notes }: Plan): string[] => [
  ...refusals.map(text => `refusal: ${text}`),
  ...consequences.map(
    ({ kind, isReported, text, loss }) =>
      `${loss ? `loss ${idOf(loss)}` : kind}${isReported ? ', reported' : ''}: ${text}`
  ),
  ...notes.map(text => `note: ${text}`)
]

/** Bring a new cluster to where the order makes sense. @returns a function that gives the order */
export async function prepareOrder(order: Order, scene: Scene): Promise<() => Promise<string[]>> {
  const [prepare, verb, fixed] = ORDERS[order]
  const deployer = upgraded()
  deployer.upload(imageOf('v2'))
  closeVolume(deployer) // While the volume is closed, an admin can give it to any file.
  await scene.before?.(deployer)
  await prepare(deployer, scene)
  addBackedUpVolume(deployer)
  if (order === 'undo') keepDisk(deployer)
  await scene.disturb?.(deployer)

  const subject =
    verb === 'apply' ? { application: compiled(nextFile(scene)), ...templatingOf(scene) } : { name: 'shop' }
  const input = { ...subject, ...fixed, ...scene.options?.[verb] }
  const { terms = ADMIN } = scene
  return async () => {
    if (WITHOUT_DRY_RUN.includes(verb))
      return await deployer.role.ask(`app-${verb}`, input, terms).then(
        () => [],
        (error: Error) => [`refusal: ${error.message}`]
      )
    const { result, losses } = await accepting(
      async given => (await deployer.role.ask(`app-${verb}`, input, given)) as Plan,
      { ...terms, dryRun: true }
    )
    const refused = new Set(losses)
    const consequences = result.consequences?.filter(({ loss }) => loss === undefined || refused.has(idOf(loss)))
    return linesOf({ ...result, consequences: consequences ?? [] })
  }
}
