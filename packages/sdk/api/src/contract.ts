/**
 * The contract of the API: purpose, response and errors of each route. paths.ts has the paths, requests.ts the
 * parameters. The types of the client and the OpenAPI document are made from these three.
 */
import * as z from 'zod'
import { accessContract } from './contract/access.ts'
import { debugContract } from './contract/debug.ts'
import { monitoringContract } from './contract/monitoring.ts'
import { processContract } from './contract/processes.ts'
import { registryContract } from './contract/registry.ts'
import { roleContract } from './contract/roles.ts'
import { found, waits } from './contract/route-errors.ts'
import { secretContract } from './contract/secrets.ts'
import { taskContract } from './contract/tasks.ts'
import type { ApiErrorCode } from './errors.ts'
import type { RouteName } from './paths.ts'
import * as broadcasts from './schemas/broadcasts.ts'
import * as config from './schemas/config.ts'
import { list, one } from './schemas/envelope.ts'
import { epochBumped, epochState } from './schemas/epoch.ts'
import * as joins from './schemas/joins.ts'
import * as log from './schemas/log.ts'
import * as members from './schemas/members.ts'
import { exportedState, status } from './schemas/status.ts'
import { explanation } from './schemas/why.ts'

export interface RouteContract {
  readonly about: string
  readonly response: z.ZodType
  /** Media type of `response` when it is not JSON. */
  readonly media?: string
  /** Set if the route sends a stream: always, or when the client accepts its media type. */
  readonly stream?: {
    readonly media: 'text/event-stream' | 'application/x-ndjson' | 'application/octet-stream'
    readonly row: z.ZodType
    readonly when: 'always' | 'accepted'
  }
  /** Error codes besides the common ones. */
  readonly errors: readonly ApiErrorCode[]
}

const read: readonly ApiErrorCode[] = [...waits, 'HIVE_LOG_COMPACTED']

export const contract = {
  'status': { about: 'Show the status of this agent and its cluster.', response: one('Status', status), errors: [] },

  'member-list': {
    about: 'List members, optionally by tags.',
    response: list('MemberList', members.member),
    errors: []
  },
  'member-show': {
    about: 'Show a member, with facts about its host.',
    response: one('Member', members.memberShown),
    errors: found
  },
  'member-why': {
    about: 'Show which observers reported a member unreachable, when and with what evidence.',
    response: one('MemberWhy', members.memberWhy),
    errors: found
  },
  'member-rename': {
    about: 'Rename a member.', response: one('MemberRenamed', members.renamed),
    errors: [...waits, ...found]
  },
  'member-tag': {
    about: 'Add and remove tags of a member.',
    response: one('MemberTagged', members.memberWritten),
    errors: [...waits, ...found]
  },
  'member-remove': {
    about: 'Remove a member permanently.',
    response: one('MemberRemoved', members.memberWritten),
    errors: [...waits, ...found]
  },
  'leave': {
    about: 'Leave the cluster with this agent.', response: one('MemberLeft', members.memberWritten), errors: waits
  },

  'control-plane-list': {
    about: 'List voters, and members that are becoming or ceasing to be voters.',
    response: list('ControlPlanePeerList', members.controlPlanePeer), errors: []
  },
  'control-plane-load': {
    about: 'Show how members are distributed over the voters.',
    response: list('ControlPlaneLoadList', members.controlPlaneLoad), errors: []
  },
  'control-plane-add': {
    about: 'Add a member to the control plane. It becomes a voter when it has caught up.',
    response: one('VoterWanted', members.memberWritten),
    errors: [...waits, ...found]
  },
  'control-plane-remove': {
    about: 'Remove a voter from the control plane. It remains a member.',
    response: one('VoterUnwanted', members.memberWritten),
    errors: [...waits, ...found]
  },
  'control-plane-replace': {
    about: 'Replace a voter with another member, in a single configuration change.',
    response: one('VoterReplaced', members.replaced),
    errors: [...waits, ...found]
  },
  'control-plane-transfer': {
    about: 'Transfer leadership to a voter; by default to the one with the most complete log.',
    response: one('LeadershipTransferred', members.transferred),
    errors: [...waits, ...found]
  },

  'join-token-list': {
    about: 'List join tokens, without their secrets.',
    response: list('JoinTokenList', joins.joinToken),
    errors: []
  },
  'join-token-create': {
    about: 'Create a join token. Only this response contains its text.',
    response: one('JoinTokenCreated', joins.joinTokenCreated),
    errors: waits
  },
  'join-token-revoke': {
    about: 'Revoke a join token.', response: one('JoinTokenRevoked', joins.tokenWritten),
    errors: [...waits, ...found]
  },

  'join-request-list': {
    about: 'List join requests.',
    response: list('JoinRequestList', joins.joinRequest),
    errors: []
  },
  'join-request-show': {
    about: 'Show a join request.',
    response: one('JoinRequest', joins.joinRequest),
    errors: found
  },
  'join-request-approve': {
    about: 'Approve a join request.', response: one('JoinApproved', joins.decided), errors: [...waits, ...found]
  },
  'join-request-deny': {
    about: 'Deny a join request. The joining node gets the reason.',
    response: one('JoinDenied', joins.decided),
    errors: [...waits, ...found]
  },

  ...registryContract,
  ...roleContract,
  ...taskContract,
  ...processContract,
  ...secretContract,
  ...accessContract,

  'epoch-show': { about: 'Show the epoch and its history.', response: one('Epoch', epochState), errors: [] },
  'epoch-bump': {
    about: 'Increase the epoch.',
    response: one('EpochBumped', epochBumped),
    errors: waits
  },

  'config-list': {
    about: 'List the settings of the cluster.',
    response: list('SettingList', config.setting), errors: []
  },
  'config-set': {
    about: 'Change a setting of the cluster.', response: one('SettingChanged', config.settingWritten), errors: waits
  },
  'config-unset': {
    about: 'Reset a setting to its default.',
    response: one('SettingChanged', config.settingWritten),
    errors: waits
  },

  'log-append': {
    about: 'Append events. The response has a log position or an error for each event, in the same order.',
    response: list('AppendResultList', log.appendResult),
    errors: [...waits, 'HIVE_API_TOO_LARGE']
  },
  'log-read': {
    about: 'Read a page of the log; with Accept: application/x-ndjson, all entries from an index on.',
    response: log.logPage,
    stream: { media: 'application/x-ndjson', row: log.logRow, when: 'accepted' },
    errors: read
  },
  'log-follow': {
    about: 'Stream new entries of the log. The event ID is the index; Last-Event-ID resumes after it.',
    response: log.logRow,
    stream: { media: 'text/event-stream', row: log.logRow, when: 'always' },
    errors: read
  },
  'log-search': {
    about: 'Find entries on the disk of this agent by actor and object, the latest first.',
    response: log.logMatches,
    errors: read
  },
  'log-show': {
    about: 'Show an entry of the log.', response: one('LogRow', log.logRow), errors: [...read, ...found]
  },
  'why': {
    about: 'Tell what is wrong with each object of a name, and how it came to its state, even if it was removed.',
    response: list('ExplanationList', explanation),
    errors: [...read, ...found, 'HIVE_API_NOT_KNOWN']
  },

  'joining-show': {
    about: 'Show the progress of the join of this agent.', response: one('Joining', joins.joining), errors: []
  },
  'joining-follow': {
    about: 'Stream the progress of the join, until the node is ready or rejected.',
    response: joins.joining, stream: { media: 'text/event-stream', row: joins.joining, when: 'always' }, errors: []
  },

  'broadcast-send': {
    about: 'Send a value to all nodes on a topic. It may be lost.',
    response: one('BroadcastSent', broadcasts.sent),
    errors: ['HIVE_BUSY', 'HIVE_API_TOO_LARGE']
  },
  'broadcast-watch': {
    about: 'Stream the broadcasts of a topic that reach this node.',
    response: broadcasts.broadcast,
    stream: { media: 'text/event-stream', row: broadcasts.broadcast, when: 'always' },
    errors: []
  },

  'state-export': {
    about: 'Export the applied state, including hashes of join tokens, with the chain hash of its last entry.',
    response: one('State', exportedState),
    errors: waits
  },
  'backup-save': {
    about: 'Download a backup of this agent (docs/how-to/backups.md).',
    response: z.string(),
    stream: { media: 'application/octet-stream', row: z.string(), when: 'always' },
    errors: waits
  },

  ...debugContract,
  'agent-stop': {
    about: 'Stop this agent, as SIGTERM does. It remains a member.',
    response: one('AgentStopping', z.object({ pid: z.int() })),
    errors: []
  },
  'openapi': {
    about: 'Get this contract as OpenAPI 3.1.',
    response: z.looseObject({ openapi: z.string() }),
    errors: []
  },

  ...monitoringContract
} as const satisfies Record<RouteName, RouteContract>

export type Contract = typeof contract
export { problem } from './schemas/envelope.ts'
