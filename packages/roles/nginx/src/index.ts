/**
 * The role `nginx`: each node runs an nginx of its own, which sends requests to the services of the cluster. See
 * docs/how-to/traffic.md.
 */

import { fileURLToPath } from 'node:url'
import {
  ADDRESS,
  APPLICATION_USERS_PREFIX,
  CERTIFICATE,
  CERTIFICATE_KEY_PREFIX,
  type DeclaredImpact,
  GUEST_KINDS,
  logSchemas,
  MACHINE,
  POOL,
  ROUTE,
  ROUTE_GROUPS,
  ROUTES,
  SHADOW,
  SHADOW_TALLIES,
  shadowSchemas,
  WAITS
} from '@hivemind/contracts'
import { ADMISSION, defineRole, SERVICES } from '@hivemind/role'
import { SelfCheck } from '@hivemind/system'
import { admissionAsks } from './commands/admission.ts'
import { updateHistory } from './commands/history.ts'
import { loadTestAsks, recordingAsks } from './commands/load-tests.ts'
import { commands, routeAsks } from './commands/routes.ts'
import { shadowAsks, shadowCommands, shadowLosses } from './commands/shadows.ts'
import { config } from './config.ts'
import { checkConfig, rolePorts, systemPackages } from './config-check.ts'
import { purgeTopics } from './control/cache-purge.ts'
import { askGeneration } from './control/client.ts'
import { ADMITTED, reportAdmitted } from './control/shared-limits.ts'
import { lostBySettings } from './listeners/settings-losses.ts'
import { cleanUp, renameLargeLog } from './nginx/directory.ts'
import { PROGRAM, WebProxy } from './proxy.ts'
import { Reservations, reservationTopics } from './replay/reservation.ts'
import { checkResource } from './resource-check.ts'
import { ADMIN_RULES, routeLosses } from './routes/protection.ts'
import { CLOSED_SERVICES, TARGET_RULE } from './routes/target-rule.ts'
import { BUCKET_KEYS } from './secrets/bucket-keys.ts'
import { Shadows } from './shadow/shadows.ts'
import { TapQueue } from './taps/tap-queue.ts'
import { selectView, type View } from './view.ts'
import { warningOf } from './warning-types.ts'

/** The launcher must keep its path, because the agent restarts a program whose command has changed. */
const LAUNCHER = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? './nginx/launcher.ts' : './nginx/launcher.js', import.meta.url)
)

const proxy = new WebProxy()
const taps = new TapQueue()
const shadows = new Shadows(taps)
const reservations = new Reservations(view => proxy.poolsOf(view))

const followShadows = (view: View): void =>
  shadows.follow(
    view,
    () => proxy.poolsOf(view),
    endpoint => proxy.guard.refusal(endpoint, view.targetRule)
  )

export const role = defineRole({
  name: 'nginx',
  version: '1.0.0',
  about: 'Web traffic: an nginx on each node sends requests to the services of the cluster.',
  holders: 'every',
  degraded: 'continue',
  stallMs: 300_000,
  performs: [ADMISSION.capability, TARGET_RULE, ADMIN_RULES, CLOSED_SERVICES],
  watches: {
    members: true,
    resources: [
      ROUTE.name,
      CERTIFICATE.name,
      POOL.name,
      MACHINE.name,
      ADDRESS.name,
      SHADOW.name,
      GUEST_KINDS.network,
      GUEST_KINDS.guest
    ],
    feeds: [SERVICES, ROUTES.name, SHADOW_TALLIES.name]
  },
  publishes: {
    [SERVICES]: {},
    [ROUTES.name]: {},
    [WAITS.name]: {},
    [ROUTE_GROUPS.name]: { kiB: ROUTE_GROUPS.kiB },
    [SHADOW_TALLIES.name]: { kiB: SHADOW_TALLIES.kiB }
  },
  observes: [ROUTE.name],
  proposes: { resources: [ROUTE.name, SHADOW.name] },
  protects: {
    reserved: ['route', SHADOW.name],
    admin: [`${SHADOW.name}.credentials`, `${SHADOW.name}.adminTargets`, 'route.adminTargets', 'route.inheritedTargets']
  },
  secrets: [BUCKET_KEYS, `${CERTIFICATE_KEY_PREFIX}*`, `${APPLICATION_USERS_PREFIX}*`],
  kinds: { ...logSchemas(ROUTE), ...shadowSchemas() },
  config,
  checkConfig,
  systemPackages,
  ports: rolePorts,
  select: selectView,
  checkResource: (row, view, config, write) => checkResource(row, view, config, write, proxy.guard),
  losses(change, view, config): readonly DeclaredImpact[] {
    if (change.type === 'resource')
      return [...routeLosses(change, view), ...warningOf('serving-stops', shadowLosses(change, view))]
    return change.type === 'settings'
      ? warningOf('serving-stops', [...lostBySettings(config, change.config, view)])
      : []
  },
  processes: {
    [PROGRAM]: {
      lifetime: 'role',
      command: [process.execPath, LAUNCHER],
      ready: async () => (await askGeneration()) !== null,
      stop: { signal: 'SIGQUIT' },
      outlives: ['updating', 'stopping', 'degraded']
    }
  },
  async reconcile(view, context) {
    followShadows(view)
    await proxy.reconcile(view, context)
  },
  pending: () => proxy.isPending,
  release(reason) {
    shadows.stop()
    if (reason === 'removed') cleanUp()
  },
  broadcasts: [ADMITTED, ...purgeTopics, ...reservationTopics],
  receives: {
    [ADMITTED]: async (value, from, context) => await proxy.admitted.receive(value, from, context),
    ...reservations.receives,
    ...proxy.purges.receives
  },
  every: {
    limits: { ms: 250, run: reportAdmitted },
    instances: { ms: 1_000, run: async context => await proxy.checkInstances(context) },
    clusters: {
      ms: 1_000,
      run: async ({ view, cluster }) =>
        await proxy.clusters.check(view.routes, () => proxy.candidatesOf(view), cluster.id)
    },
    groups: { ms: 500, run: async context => await proxy.reportGroups(context) },
    shadows: {
      ms: 2_000,
      run(context) {
        followShadows(context.view)
        shadows.publish(context)
      }
    },
    probe: { ms: SelfCheck.EVERY_MS, run: async context => await proxy.checkProgram(context) },
    handshakes: { ms: 5_000, run: async () => await proxy.checkCertificates() },
    servers: { ms: 30_000, run: async context => await proxy.refreshServers(context) },
    waits: { ms: 2_000, run: async context => await proxy.reportWaits(context) },
    // Twice in each slot of ten seconds, so that a late timer skips none.
    history: { ms: 5_000, run: async context => await updateHistory(proxy, context) },
    'history-files': { ms: 30_000, run: () => proxy.history.save() },
    'access-log': {
      ms: 60_000,
      run: async ({ config, process }) => {
        if (renameLargeLog(config)) await process(PROGRAM).signal('SIGUSR1')
      }
    }
  },
  problems: async context => [...(await proxy.problems(context)), ...shadows.problems(context.view)],
  metrics: async context => await proxy.metrics(context),
  asks: {
    ...routeAsks(proxy),
    ...admissionAsks(proxy),
    ...shadowAsks(shadows),
    ...recordingAsks(taps),
    ...loadTestAsks(proxy, reservations)
  },
  commands: { ...commands, ...shadowCommands }
})

/** For the catalogue: routes are not served while no node holds this role, which the agent reports as a problem. */
export const monitoring = { serves: [{ kind: ROUTE.name, noun: 'route', list: 'route list' }] }

export { problemTypes } from './problem-types/index.ts'
