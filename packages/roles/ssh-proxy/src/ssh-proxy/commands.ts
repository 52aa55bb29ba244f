/**
 * Commands of `hivemind user` that read: each proxy knows the users, its sessions, and what the others have applied.
 */
import { type Ask, type CommandInput, type Context, defineAsk, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import { type Access, decideAccess, describeUser } from '../shared/access.ts'
import { plainAddress } from '../shared/address-ranges.ts'
import { USER_COLUMNS, unknownUser, userName } from '../shared/user.ts'
import type { Config } from './config.ts'
import { instructionsFor, resolveService } from './discovery/connection.ts'
import { isLoggedIn } from './limits.ts'
import { digestOfAccess } from './proxy.ts'
import { readState } from './sessions.ts'
import type { View } from './view.ts'

const accessIn = ({ config, view }: Context<Config, View>): readonly Access[] =>
  decideAccess(view.users, config, steadyNow())

/** For each proxy, whether it has applied the same access as this node computes. */
function syncRows(context: Context<Config, View>) {
  const digest = digestOfAccess(accessIn(context))
  return context.view.nodes().map(({ name, reachable, facts }) => ({
    node: name,
    state: !reachable
      ? 'unreachable'
      : facts === null
        ? 'unknown'
        : facts.problem !== ''
          ? 'failed'
          : facts.digest === digest
            ? 'synced'
            : 'behind',
    index: facts?.index ?? null,
    users: facts?.users ?? null,
    allowed: facts?.allowed ?? null,
    problem: facts?.problem ?? ''
  }))
}

export const reportAsks: Readonly<Record<string, Ask<Config, View>>> = {
  'user-list': defineAsk(
    z.strictObject({}),
    (_, context) => {
      const users = new Map(context.view.users.map(user => [user.id, user]))
      return accessIn(context).map(({ id, name, refusal, keys }) => ({
        name,
        access: refusal ?? 'allowed',
        groups: users.get(id)?.groups ?? [],
        keys: keys.length,
        expires: users.get(id)?.expires ?? '',
        quota: users.get(id)?.quota ?? ''
      }))
    },
    { fromLog: true }
  ),
  'user-show': defineAsk(
    z.strictObject({ name: userName }),
    async ({ name }, { config, view }) => {
      const { users } = view
      const user = users.find(user => user.name === name)
      if (user === undefined) throw unknownUser(name)
      const shown = describeUser(user, users, config, steadyNow())
      const service = await resolveService(config.service, view.zone())
      return { ...shown, ...instructionsFor(shown, config, view.proxies(), service) }
    },
    { fromLog: true }
  ),
  'user-sessions': defineAsk(
    z.strictObject({}),
    () =>
      (readState()?.connections ?? [])
        .filter(isLoggedIn)
        .map(({ user, from, since }) => ({ user, from: plainAddress(from), since: new Date(since).toISOString() })),
    {
      reads: true,
      local: true
    }
  ),
  'user-sync': defineAsk(z.strictObject({}), (_, context) => syncRows(context), { reads: true })
}

export const reportCommands: Readonly<Record<string, CommandInput>> = {
  'user list': {
    about: 'List users, and whether they may log in.',
    columns: USER_COLUMNS,
    examples: ['hivemind user list']
  },
  'user show': {
    about: 'Show the keys and targets of a user, and how to connect.',
    arguments: ['name'],
    notes: 'notes',
    examples: ['hivemind user show ada']
  },
  'user sessions': {
    about: 'List the sessions on a node.',
    columns: ['user', 'from', 'since'],
    examples: ['hivemind user sessions --on all']
  },
  'user sync': {
    about: 'Show which nodes have the current user list.',
    examples: ['hivemind user sync'],
    columns: ['node', 'state', 'index', 'users', 'allowed', 'problem']
  }
}
