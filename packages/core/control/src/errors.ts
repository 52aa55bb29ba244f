/** Errors of the applied state. Pure. */
import {
  defineErrors,
  type ErrorCode,
  type ErrorDetails,
  errorFactory,
  type NodeId,
  sharedErrors
} from '@hivemind/base'

const FINAL = { changed: 'no', retry: 'no' } as const
const invalid = (about: string, hint: string) => ({ about, hint, exit: 2, status: 400, ...FINAL }) as const
const policy = (about: string, hint: string) => ({ about, hint, exit: 9, status: 403, ...FINAL }) as const
const conflict = (about: string, hint: string) => ({ about, hint, exit: 6, status: 409, ...FINAL }) as const
const missing = (about: string, hint: string) => ({ about, hint, exit: 5, status: 404, ...FINAL }) as const

export const errors = defineErrors({
  HIVE_FACT_MALFORMED: invalid('A field of the entry is invalid.', 'Correct the field named in the message.'),
  HIVE_FACT_RESERVED: policy('Only the leader itself writes entries of this type.', 'Use the command for this change.'),
  HIVE_WRITE_DENIED: policy(
    'A non-voting member cannot make this change on its own.',
    'Run the command on a voter (hivemind cp peers), or sign in here: hivemind auth login.'
  ),
  HIVE_FACT_ORDER: conflict(
    'The entry conflicts with earlier log entries.',
    'None: this is a bug in the program that wrote the entry.'
  ),
  HIVE_TOKEN_UNKNOWN: policy(
    'The join token does not exist in this cluster.',
    'Create a new token on a member: hivemind join-token create.'
  ),
  HIVE_TOKEN_NOT_FOUND: missing('No join token has this id.', 'List them: hivemind join-token list.'),
  HIVE_TOKEN_FORGED: policy(
    "The join token's secret is wrong.",
    'Copy the token again, or create a new one: hivemind join-token create.'
  ),
  HIVE_TOKEN_EXPIRED: policy('The join token has expired.', 'Create a new token: hivemind join-token create --ttl 1h.'),
  HIVE_TOKEN_USED: policy('The join token has no uses left.', 'Create a new token: hivemind join-token create.'),
  HIVE_TOKEN_REVOKED: policy('The join token was revoked.', 'Create a new token: hivemind join-token create.'),
  HIVE_TOKEN_NOT_FOR_VOTER: policy(
    'The join token does not admit voters.',
    'Join without --voter, or create a voter token: hivemind join-token create --voter.'
  ),
  HIVE_TOKEN_TAKEN: conflict('A join token with this id already exists.', 'Choose another id.'),
  HIVE_TOKEN_LIMIT: conflict(
    'The cluster has the maximum number of join tokens.',
    'Remove used and expired tokens: hivemind epoch bump.'
  ),
  HIVE_JOIN_DENIED: policy('An operator denied the join request.', 'Ask the operators of the cluster.'),
  HIVE_JOIN_EXPIRED: policy('The join request was not approved in time.', 'Join again: hivemind join.'),
  HIVE_JOIN_LIMIT: conflict(
    'The cluster has the maximum number of pending join requests.',
    'Approve or deny some: hivemind join-request list.'
  ),
  HIVE_REQUEST_UNKNOWN: missing('No join request has this id.', 'List them: hivemind join-request list.'),
  HIVE_REQUEST_DECIDED: conflict(
    'The join request is already approved or denied.',
    'See the decision: hivemind join-request show ID.'
  ),
  HIVE_NAME_TAKEN: conflict(
    'Another member has this name.',
    'Choose another --name. To take the place of a dead node, join with --replace NAME.'
  ),
  HIVE_REPLACE_NOBODY: missing(
    'The node to replace is not a member of the cluster.',
    'List the members: hivemind member list. If the name is unused, omit --replace.'
  ),
  HIVE_REPLACE_ALIVE: conflict(
    'The member to replace is reachable.',
    'Stop its agent and wait until hivemind member list shows it as unreachable, or choose another --name.'
  ),
  HIVE_REPLACE_VOTER: conflict(
    'The member to replace is a voter, so its successor must be one as well.',
    'Join with --voter, or remove the old voter first: hivemind cp remove NAME.'
  ),
  HIVE_SECRET_UNKNOWN: missing('No secret has this name.', 'List them: hivemind secret list.'),
  HIVE_SECRET_CHANGED: conflict('The secret or its key was changed in the meantime.', 'Try again.'),
  HIVE_SECRET_LIMIT: conflict('The cluster has too many secrets.', 'Remove some: hivemind secret remove NAME.'),
  HIVE_MEMBER_UNKNOWN: missing('No member has this identity.', 'List them: hivemind member list.'),
  HIVE_MEMBER_UNREACHABLE: conflict(
    'The member is already unreachable.',
    'See the evidence: hivemind member why NAME.'
  ),
  HIVE_MEMBER_REACHABLE: conflict('The member is not unreachable.', 'See its state: hivemind node show NAME.'),
  HIVE_MEMBER_TAGS: conflict('The member would have too many tags.', 'Remove some: hivemind node tag NAME KEY-.'),
  HIVE_MEMBER_STALE: conflict(
    "The member's report is older than its last recorded report.",
    'None: the member sends a newer one automatically.'
  ),
  HIVE_MEMBER_KEPT: policy(
    'The members.failed setting does not allow removing unreachable members.',
    'Start the member again, or allow the removal: hivemind config set members.failed keep.'
  ),
  HIVE_SETTING_UNKNOWN: missing('There is no setting with this name.', 'List them: hivemind config get.'),
  HIVE_SETTING_VALUE: invalid('The value of the setting is invalid.', 'Use a value as described in the message.'),
  HIVE_MEMBER_REMOVED: policy(
    'The node was removed from the cluster, and cannot rejoin with the same identity.',
    'Run hivemind agent reset, and join again.'
  ),
  HIVE_MEMBER_LIMIT: conflict(
    'The cluster has the maximum number of members.',
    'Remove members that no longer exist: hivemind node remove NAME.'
  ),
  HIVE_MEMBER_IS_VOTER: conflict(
    'The member is a voter or learner.',
    'Remove it from the control plane first: hivemind cp remove NAME.'
  ),
  HIVE_VOTER_LAST: conflict('The last voter cannot be removed.', 'Add another voter first: hivemind cp add NAME.'),
  HIVE_VOTER_NOT: conflict('The member to replace is not a voter.', 'List the voters: hivemind cp peers.'),
  HIVE_VOTER_ALREADY: conflict(
    'The replacement is already a voter, or will be one.',
    'Choose a member that is not a voter, or just remove the old voter: hivemind cp remove NAME.'
  ),
  HIVE_VOTER_UNREACHABLE: conflict(
    'The replacement is unreachable.',
    'Start its agent first, or choose another member.'
  ),
  HIVE_VOTER_LIMIT: conflict(
    'The cluster has the maximum number of voters.',
    'Remove one first: hivemind cp remove NAME.'
  ),
  HIVE_EPOCH_MISMATCH: conflict(
    'The epoch has changed.',
    'Check the current epoch and repeat the command: hivemind epoch show.'
  ),
  HIVE_EPOCH_QUORUM: conflict(
    'Shutting out the absent voters could leave the cluster without a quorum.',
    'Wait until hivemind cp peers shows no change in progress. Start the absent voters, or remove them as voters: ' +
      'hivemind cp remove NAME.'
  ),
  HIVE_MEMBER_SHUT_OUT: policy(
    "The node was offline during hivemind epoch bump --require-approval, and needs an admin's approval to return.",
    'On a voter, approve it (hivemind join-request approve NAME), or remove it permanently (hivemind node remove NAME).'
  ),
  HIVE_ROLE_UNKNOWN: missing('No role with this name is enabled.', 'List them: hivemind role list.'),
  HIVE_ROLE_CHANGED: conflict(
    "The role's revision or assignment has changed since the command read it.",
    'Check the role and repeat the command: hivemind role show NAME.'
  ),
  HIVE_ROLE_LIMIT: conflict('The cluster has the maximum number of roles.', 'Disable one: hivemind role disable NAME.'),
  HIVE_ROLE_HOLDER: conflict(
    'The role cannot be assigned to the member.',
    'None: the leader reassigns the role automatically.'
  ),
  HIVE_ROLE_KIND: conflict(
    'The role defines a kind that already has a different schema.',
    'Compare them: hivemind kind show KIND. Then change the role, or change or remove the schema.'
  ),
  HIVE_ROLE_UPDATING: conflict(
    'The role is already being updated.',
    'See its progress: hivemind role show NAME. Abort it: hivemind role update NAME --abort.'
  ),
  HIVE_ROLE_UPDATE: conflict(
    'No update is in progress, or the new version has a different number of holders.',
    'See the role: hivemind role show NAME. To change the number of holders, use: hivemind role enable SOURCE.'
  ),
  HIVE_ROLE_TURN: conflict("It is not this member's turn in the rolling update.", 'None: the update continues.'),
  HIVE_ROLE_FENCED: conflict(
    "The role's fencing token is no longer valid: the role has changed or moved to another member.",
    'None: the current holder does the work.'
  ),
  HIVE_ROLE_UNDECLARED: policy(
    "The role's manifest does not declare this write.",
    'Add it to `proposes` in the manifest and enable the role again.'
  ),
  HIVE_CONSUMER_UNKNOWN: missing('The role has no consumer with this name.', 'List them: hivemind role show NAME.'),
  HIVE_CONSUMER_POSITION: conflict(
    'The consumer cannot be moved to this log position.',
    'See its position: hivemind role show NAME. See the valid positions: hivemind role seek --help.'
  ),
  HIVE_EVENT_INVALID: invalid(
    'The payload does not match the schema of its event type.',
    'Correct the field named in the message. See the schema: hivemind event-type show TYPE.'
  ),
  HIVE_EVENT_FORBIDDEN: {
    about: 'The author is not allowed to append events of this type.',
    hint: 'See who may append it: hivemind event-type show TYPE. To use a token: hivemind auth login.',
    exit: 4,
    status: 403,
    ...FINAL
  },
  HIVE_EVENT_GAP: conflict(
    'A role appended a numbered event whose predecessor is not in the log.',
    'Number the events without gaps, starting after context.lastSequence.'
  ),
  HIVE_EVENT_HOLDERS: policy(
    'A role with several elected holders used sequence numbers, which would conflict between the holders.',
    "Set holders to 'one' or 'every', or append without a sequence number."
  ),
  HIVE_EVENT_TYPE_UNKNOWN: missing('No role has declared this event type.', 'List them: hivemind event-type list.'),
  HIVE_EVENT_TYPE_TAKEN: conflict(
    'Another role has declared this event type.',
    'Leave it out of "events", and list it only where the role consumes or proposes it. To take over the type, ' +
      'for example when renaming a role, disable the other role first, and keep the schema and "needs".'
  ),
  HIVE_EVENT_TYPE_NARROWED: conflict(
    'The new schema of an event type rejects payloads that the current one accepts.',
    'Make new fields optional or give them a default. For any other change, declare a type with a new name.'
  ),
  HIVE_EVENT_TYPE_IN_USE: conflict(
    'An enabled role declares this event type.',
    'Disable that role first, or update it to a version without the type.'
  ),
  HIVE_EVENT_TYPE_LIMIT: conflict(
    'The cluster has too many declared event types.',
    'Remove unused ones: hivemind event-type remove TYPE.'
  ),
  HIVE_MEMBER_PHASE: conflict(
    'A node reported on a setup or a teardown that has ended.',
    'Check the state of the node: hivemind node show NAME.'
  ),
  HIVE_MEMBER_DRAINING: conflict(
    'The member is draining and accepts no new work.',
    'Choose another member, or cancel the drain: hivemind node drain NAME --undo.'
  ),
  HIVE_PROCESS_UNKNOWN: missing('No process has this id.', 'List them: hivemind process list.'),
  HIVE_PROCESS_ROLE: conflict(
    "The process's role does not run on the member.",
    'Add the role: hivemind node add MEMBER --role ROLE.'
  ),
  HIVE_PROCESS_TEMPLATE: missing(
    'The role has no such process template.',
    'List its templates: hivemind role show NAME.'
  ),
  HIVE_PROCESS_SETTING: invalid(
    'The template does not allow this setting or value.',
    'Omit it, or allow it in the manifest of the role and enable the role again.'
  ),
  HIVE_PROCESS_PORTS: conflict(
    "The member has no free port in the template's port range.",
    'Free a port, choose another member, or extend the range in the template.'
  ),
  HIVE_PROCESS_LIMIT: conflict(
    'The member has the maximum number of processes, or a definition would be too large.',
    'Choose another member, or remove processes: hivemind process list.'
  ),
  HIVE_PROCESS_UNMANAGED: conflict(
    'The process is not managed: hivemind only monitors it.',
    'Start or stop it on its host.'
  ),
  HIVE_PROCESS_UPDATE: conflict(
    'The process cannot be updated to the current template of its role.',
    'Remove the process, and add it again: hivemind process add ROLE.'
  ),
  HIVE_PROCESS_ONLINE: conflict(
    'The process may still be running, and would no longer be managed after its removal.',
    'Stop it first: hivemind process stop NAME. Or remove it anyway: --force --reason TEXT.'
  ),
  HIVE_PROCESS_FORCE: invalid(
    'Removing a process by force needs a reason.',
    'Add --reason TEXT; it is stored in the log.'
  ),
  HIVE_PROCESS_RESERVED: conflict(
    'Processes are managed with their own commands, not as generic resources.',
    'Use: hivemind process add, start, stop, update or remove.'
  ),
  HIVE_UPGRADE_PENDING: {
    ...conflict(
      'The command needs a newer release on every node, and the upgrade is not finished yet.',
      'Upgrade the nodes listed by hivemind upgrade status, or remove those that are gone. Then: hivemind upgrade ' +
        'finish.'
    ),
    retry: 'yes'
  },
  HIVE_TASK_UNKNOWN: missing(
    'No task has this id. Finished tasks are dropped after a while.',
    'List them: hivemind task list --all.'
  ),
  HIVE_TASK_TAKEN: conflict('A task with this id already exists.', 'Choose another id, or omit it.'),
  HIVE_TASK_ACTION: missing('The role has no such action.', 'List its actions: hivemind role show NAME.'),
  HIVE_TASK_TARGETS: conflict(
    'No eligible target, an unknown target, or too many targets.',
    'List the holders of the role: hivemind role show NAME. Or run the task on any one of them: --any.'
  ),
  HIVE_TASK_LIMIT: conflict(
    'The cluster has the maximum number of tasks.',
    'Wait for tasks to finish, or cancel some: hivemind task list.'
  ),
  HIVE_TASK_ENDED: conflict('The task is finished.', 'See its result: hivemind task show ID.'),
  HIVE_TASK_OPEN: conflict('The task is not finished yet.', 'Wait for it: hivemind task wait ID.'),
  HIVE_TASK_ATTEMPT: conflict(
    "This attempt is not the task's current attempt.",
    'None: the state in the log is correct.'
  ),
  HIVE_TASK_ORDER: conflict(
    'Another task in the queue must finish first.',
    'None: the task starts when it reaches the front of the queue.'
  ),
  HIVE_CRON_UNKNOWN: missing('No job has this name.', 'List them: hivemind cron list.'),
  HIVE_CRON_TAKEN: conflict(
    'A job with this name already exists.',
    'Choose another name, or remove it first: hivemind cron remove NAME.'
  ),
  HIVE_CRON_LIMIT: conflict('The cluster has the maximum number of jobs.', 'Remove one: hivemind cron remove NAME.'),
  HIVE_CRON_PAUSED: conflict('The job is paused.', 'Resume it: hivemind cron resume NAME.'),
  HIVE_CRON_TICKED: conflict('This scheduled run, or a later one, was already recorded.', 'None: a tick counts once.'),
  HIVE_KEY_TAKEN: conflict(
    'The unique key is already in use.',
    'Choose another key, or see its holder: hivemind key show KEY.'
  ),
  HIVE_KEY_TWICE: invalid(
    'A resource lists the same unique key twice.',
    "List each key once. The key for the resource's name is claimed automatically."
  ),
  HIVE_KEY_UNKNOWN: missing('The unique key has no holder.', 'List them: hivemind key list.'),
  HIVE_KEY_HOLDER: conflict(
    'Only the holder of a unique key can release it.',
    'See its holder: hivemind key show KEY.'
  ),
  HIVE_KEY_OF_RESOURCE: conflict(
    'The unique key belongs to a resource and is released with it.',
    'Change or remove the resource: hivemind resource show NAME.'
  ),
  HIVE_KEY_LIMIT: conflict('The cluster has the maximum number of unique keys.', 'Release some: hivemind key list.'),
  HIVE_RESOURCE_DEFINITION: invalid(
    'The definition does not match the schema of its kind.',
    'See the schema: hivemind kind show KIND.'
  ),
  HIVE_KIND_SCHEMA: invalid('The schema is invalid.', 'List the supported keywords: hivemind kind define --help.'),
  HIVE_KIND_UNKNOWN: missing('The kind has no schema.', 'List the kinds with a schema: hivemind kind list.'),
  HIVE_KIND_CHANGED: conflict(
    'The kind has changed since the command read it.',
    'Check the schema and repeat the command: hivemind kind show KIND.'
  ),
  HIVE_KIND_IN_USE: conflict(
    'Existing resources do not match the schema, or hold unique keys that it defines.',
    'Change or remove them first: hivemind resource list --kind KIND.'
  ),
  HIVE_KIND_OF_ROLE: conflict(
    'The kind is defined by an enabled role and can only be changed by updating the role.',
    'Update the role, or disable it first: hivemind role show NAME.'
  ),
  HIVE_KIND_LIMIT: conflict(
    'The cluster has the maximum number of kinds with a schema.',
    'Remove one: hivemind kind remove KIND.'
  ),
  HIVE_RESOURCE_UNKNOWN: missing('No resource has this id.', 'List them: hivemind resource list.'),
  HIVE_RESOURCE_TAKEN: conflict('A resource with this id already exists.', 'Choose another id, or omit it.'),
  HIVE_RESOURCE_CHANGED: conflict(
    'The resource has changed since the command read it.',
    'Check the resource and repeat the command: hivemind resource show NAME.'
  ),
  HIVE_RESOURCE_PARENT: conflict(
    'The parent is unknown, the resource has children, or the tree would have a cycle or too many levels.',
    'See the tree: hivemind node tree.'
  ),
  HIVE_RESOURCE_LIMIT: conflict(
    'The cluster has the maximum number of resources.',
    'Remove some: hivemind resource list.'
  ),
  HIVE_SESSION_FORGOTTEN: {
    about: 'The command is older than the results stored for its session, so it is unknown whether it was applied.',
    hint: 'Read the log before repeating the command.',
    exit: 1,
    status: 409,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_STATE_DAMAGED: {
    about: 'A stored or received snapshot is damaged.',
    hint: 'None: the agent rebuilds the state from the log or from another member.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  }
})

export const errorOf = errorFactory({ ...sharedErrors, ...errors })

export const unknownMember = (id: NodeId): ErrorDetails => errorOf('HIVE_MEMBER_UNKNOWN', `${id} is no member`)

/** Make an error from a code that was stored or received. An unknown code cannot be retried. */
export function errorFromCode(code: string, message: string): ErrorDetails {
  if (Object.hasOwn({ ...sharedErrors, ...errors }, code)) return errorOf(code as keyof typeof errors, message)
  const hint = 'Look the code up in docs/errors.md.'
  return { code: code as ErrorCode, message, hint, exit: 1, status: 409, changed: 'no', retry: 'no' }
}
