/**
 * The role `ssh-proxy`: each node runs an sshd of its own, through which the users of the cluster forward connections
 * to permitted targets. See docs/how-to/ssh-proxy.md.
 */

import {
  CONNECTIONS,
  type DeclaredImpact,
  GUEST_KINDS,
  HOST_KEY_SECRET,
  MACHINE,
  NAME_SERVERS,
  POOL,
  USER
} from '@hivemind/contracts'
import { defineRole, SERVICES, steadyNow } from '@hivemind/role'
import { LagGuard, SelfCheck } from '@hivemind/system'
import { PUBLISHED_KIB, USAGE } from '../shared/accounting.ts'
import { ALLOWANCES } from '../shared/allowances.ts'
import { KEPT_COUNTS } from '../shared/kept-counts.ts'
import { USERS } from '../shared/user.ts'
import { WITHDRAWN } from '../shared/withdrawals.ts'
import { warningOf } from '../warning-types.ts'
import { reportAsks, reportCommands } from './commands.ts'
import { addressOf, config } from './config.ts'
import { checkConfig, systemPackages } from './config-check.ts'
import { SESSIONS } from './discovery/candidates.ts'
import { expireForwards } from './gate/logs.ts'
import { lostBySecret, lostBySettings } from './losses.ts'
import { SshProxy } from './proxy.ts'
import { NODE_OPTIONS, scriptPath } from './scripts.ts'
import { readState } from './sessions.ts'
import { PROGRAM } from './statistics.ts'
import { trackView } from './view.ts'

const proxy = new SshProxy()

export const role = defineRole({
  name: 'ssh-proxy',
  version: '1.0.0',
  about: 'SSH proxy: users of the cluster forward connections to permitted targets.',
  holders: 'every',
  degraded: 'continue',
  stallMs: 300_000,
  watches: {
    members: true,
    resources: [USER.name, MACHINE.name, POOL.name, GUEST_KINDS.network],
    feeds: [USERS, SESSIONS, NAME_SERVERS.name, KEPT_COUNTS]
  },
  publishes: { [SERVICES]: {}, [USERS]: {}, [SESSIONS]: {}, [CONNECTIONS.name]: {}, [USAGE]: { kiB: PUBLISHED_KIB } },
  receives: {
    [WITHDRAWN]: (value, from, context) => {
      proxy.onWithdrawn(value, from, context)
    },
    [ALLOWANCES]: (value, from, context) => {
      proxy.onAllowances(value, from, context)
    }
  },
  secrets: [HOST_KEY_SECRET],
  config,
  checkConfig,
  systemPackages,
  ports({ port, ...settings }) {
    const address = addressOf(settings, '*', null)
    return [address === null ? { port, from: 'nodes' } : { port, onDemand: address !== undefined }]
  },
  track: trackView,
  losses: (change, view, config): readonly DeclaredImpact[] =>
    change.type === 'settings'
      ? [...lostBySettings(config, change.config, view)]
      : change.type === 'secret'
        ? warningOf('sessions-end', lostBySecret(change.name, view))
        : [],
  processes: {
    [PROGRAM]: {
      lifetime: 'role',
      command: [process.execPath, ...NODE_OPTIONS, scriptPath(new URL('../listener.ts', import.meta.url))],
      ready: async ({ process }) => readState()?.pid === (await process(PROGRAM).status()).pid,
      outlives: ['updating', 'stopping', 'degraded']
    }
  },
  reconcile: async (view, context) => await proxy.reconcile(view, context),
  release: async (reason, context) => {
    if (reason === 'removed') await proxy.cleanUp(context)
  },
  every: {
    sessions: { ms: 250, run: async context => await proxy.publishSessions(context) },
    connections: {
      ms: 5_000,
      run: context => {
        proxy.reportConnections(context)
      }
    },
    probe: { ms: SelfCheck.EVERY_MS, run: async () => await proxy.probe() },
    lag: { ms: LagGuard.EVERY_MS, run: async context => await proxy.checkLag(context) },
    forwards: {
      ms: 60_000,
      run: ({ config }) => {
        expireForwards(config.forwardLogDays, steadyNow())
      }
    },
    usage: { ms: 250, run: async context => await proxy.publishUsage(context) }
  },
  problems: context => proxy.problems(context),
  metrics: () => proxy.metrics(),
  asks: reportAsks,
  commands: reportCommands
})

/** For the catalogue: the resources that go unserved while no node holds this role. */
export const monitoring = { serves: [{ kind: 'user', noun: 'user', list: 'user list' }] }

export { problemTypes } from './problem-types.ts'
