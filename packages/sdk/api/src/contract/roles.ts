
import type { RouteContract } from '../contract.ts'
import { list, one } from '../schemas/envelope.ts'
import * as roles from '../schemas/roles.ts'
import { found, waits } from './route-errors.ts'

export const roleContract = {
  'role-list': {
    about: 'List enabled roles, their holders, and their state on this node.',
    response: list('RoleList', roles.role),
    errors: []
  },
  'role-show': {
    about: 'Show a role.',
    response: one('Role', roles.role),
    errors: found
  },
  'role-enable': {
    about: 'Enable a role, or change its settings, members or version. This agent reads its code.',
    response: one('RoleEnabled', roles.roleWritten),
    errors: [...waits, ...found]
  },
  'role-update': {
    about: 'Start a rolling update of a role, one holder at a time. It stops at the first failure. Or ' +
      'change its members.',
    response: one('RoleUpdating', roles.roleWritten),
    errors: [...waits, ...found]
  },
  'role-update-decide': {
    about: 'Resume a stopped update, or return to the previous version.',
    response: one('RoleUpdateDecided', roles.roleWritten),
    errors: [...waits, ...found]
  },
  'role-describe': {
    about: 'Compare the code of a role on this node with the enabled version.',
    response: one('RoleDescribed', roles.described),
    errors: found
  },
  'role-code-send': {
    about: 'Send a part of an archive with the code of a role to this agent.',
    response: one('RoleCodeReceived', roles.codeReceived),
    errors: waits
  },
  'role-code-share': {
    about: 'Distribute an archive to the voters. A role can be enabled when a majority of them has its code.',
    response: one('RoleCodeShared', roles.codeShared),
    errors: waits
  },
  'role-look': {
    about: 'Send a read-only query to a role; with Accept: application/x-ndjson, get a streamed answer as it comes.',
    response: one('RoleAnswer', roles.roleAnswer),
    stream: { media: 'application/x-ndjson', row: roles.roleAnswerRow, when: 'accepted' },
    errors: [...waits, ...found]
  },
  'role-ask': {
    about: 'Send a request to a role. The answer is that of a query.',
    response: one('RoleAnswer', roles.roleAnswer),
    stream: { media: 'application/x-ndjson', row: roles.roleAnswerRow, when: 'accepted' },
    errors: [...waits, ...found]
  },
  'role-nodes': {
    about: 'Show the processes of a role on its nodes, with their latest output.',
    response: list('RoleNodeList', roles.roleNode),
    errors: [...waits, ...found]
  },
  'role-facts': {
    about: 'Show the facts that the nodes of a role publish. The name can be that of a role or of a topic.',
    response: list('RoleFactsList', roles.roleFacts),
    errors: [...waits, ...found]
  },
  'command-list': {
    about: 'List the commands that enabled roles add to hivemind.',
    response: list('RoleCommandsList', roles.roleCommands),
    errors: waits
  },
  'role-disable': {
    about: 'Disable a role, on all members or on one.',
    response: one('RoleDisabled', roles.roleWritten),
    errors: [...waits, ...found]
  }
} as const satisfies Readonly<Record<string, RouteContract>>
