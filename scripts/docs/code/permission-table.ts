/**
 * Prints the table of who may use each command, from which an agent tells who can take a step of a remedy. It has the
 * sources of `hivemind auth can`: the permission that a command declares, or else that of the route with its name.
 *
 * It loads all commands and roles, in a process of its own so that it sees the catalogue that was just written.
 */
import type { AskPermission, RouteName } from '@hivemind/api'
import { isOpenToDeployers, permissionOf } from '@hivemind/api/internal'
import { SHIPPED_ROLES, type ShippedRole, shippedPermission } from '@hivemind/catalogue'
import type { AnyCommand } from '@hivemind/command'
import type { Role } from '@hivemind/role'
import { routeNamed } from '../../../packages/node/cli/src/access/command-routes.ts'
import { loadAll } from '../../../packages/node/cli/src/program/catalogue.ts'
import { commandName } from '../../../packages/node/cli/src/role-commands/commands.ts'
import { nameOptions } from '../../../packages/node/cli/src/role-commands/options.ts'

type Right = Omit<AskPermission, 'stricter'>

function ofRoute(route: RouteName): Right {
  const needs = permissionOf(route)
  return { needs: needs === 'none' ? 'viewer' : needs, ...(isOpenToDeployers(route) && { scoped: {} }) }
}

/** The commands for which neither source has the answer, because they work on files or make several calls. */
const OTHERS: ReadonlyArray<readonly [Right | undefined, readonly string[]]> = [
  [
    { needs: 'root', ownNode: true },
    [
      'agent run',
      'agent start',
      'agent stop',
      'agent reset',
      'init',
      'join',
      'backup restore',
      'recover inspect',
      'recover plan',
      'recover apply',
      'setup'
    ]
  ],
  [{ needs: 'admin', ownNode: true }, ['agent https', 'leave']],
  // Operators may write resources, but not of these kinds.
  [{ needs: 'admin' }, ['access-token create', 'access-token revoke', 'person add', 'person link', 'person remove']],
  [
    { needs: 'viewer' },
    [
      'status',
      'doctor',
      'cp peers',
      'upgrade status',
      'role doctor',
      'role logs',
      'process logs',
      'log search',
      'log tail',
      'access-token list',
      'service list',
      'dns check',
      'task wait'
    ]
  ],
  [ofRoute('problem-list'), ['problems']],
  [ofRoute('debug-set'), ['debug log-level', 'debug trace']],
  [ofRoute('problem-mute'), ['problems mute', 'problems unmute']],
  [ofRoute('why'), ['why']],
  [ofRoute('role-update'), ['upgrade finish', 'node add']],
  [shippedPermission('hivemind-deployer', 'app-apply'), ['apply', 'plan']],
  [shippedPermission('hivemind-deployer', 'app-env-set'), ['app env']],
  [shippedPermission('hivemind-backup', 'backup-read-back'), ['backup verify']]
]

function rightOf({ name, permission }: AnyCommand): Right | undefined {
  const [noun = '', verb = ''] = name.split(' ')
  const route = routeNamed(verb, noun)
  return (
    permission ??
    OTHERS.find(([, names]) => names.includes(name))?.[0] ??
    shippedPermission('hivemind-backup', `${noun}-${verb}`) ??
    (route && ofRoute(route))
  )
}

/** The options whose mere presence makes a command of a role need more, as its own rule says. */
async function stricterOptions({ name, module, commands }: ShippedRole) {
  const { role } = (await import(module)) as { readonly role: Role }
  return commands.flatMap(command => {
    const { stricter } = role.asks[command.ask] ?? {}
    if (stricter === undefined) return []
    // A rule that needs the whole input, or a certain value, says nothing about one option.
    const holds = (input: object): boolean => {
      try {
        return stricter.when(input as never)
      } catch {
        return false
      }
    }
    const options = nameOptions(command.fields)
      .filter(({ field }) => !holds({}) && holds({ [field.name]: true }))
      .flatMap(({ names }) => names.map(one => `--${one}`))
    return options.length === 0 ? [] : [[commandName(name, command), { needs: stricter.needs, options }] as const]
  })
}

async function permissionTable(): Promise<string> {
  const stricter = new Map((await Promise.all(SHIPPED_ROLES.map(stricterOptions))).flat())
  const rows = (await loadAll()).flatMap(command => {
    const { needs, ownNode, scoped } = rightOf(command) ?? {}
    const right = JSON.stringify({ needs, ownNode, scoped, stricter: stricter.get(command.name) })
    return needs === undefined ? [] : [`  ['${command.name}', ${right}],`]
  })
  return [
    '// Made by `npm run docs -- --fix` from the permissions of commands and routes; edit there.',
    "import type { CommandRight } from '../permissions.ts'\n",
    'export const COMMAND_RIGHTS = new Map<string, CommandRight>([',
    ...rows.sort(),
    '])\n'
  ].join('\n')
}

if (import.meta.main) process.stdout.write(await permissionTable())
