/** Errors of roles: of their code, their manifest, their configuration, and their messages. */
import { defineErrors, type ErrorDetails, errorFactory, HivemindError, sharedErrors } from '@hivemind/base'

const FINAL = { changed: 'no', retry: 'no' } as const

export const errors = defineErrors({
  HIVE_ROLE_LOAD: {
    about: 'The code of a role cannot be loaded, or does not define a role.',
    hint: 'Test it: hivemind role test PATH.',
    exit: 2,
    status: 400,
    ...FINAL
  },
  HIVE_ROLE_CODE: {
    about: 'The code of a role cannot be packed, stored or fetched.',
    hint: 'Follow the advice in the message, and try again.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_ROLE_MANIFEST: {
    about: 'The manifest of a role is invalid.',
    hint: 'Correct the named field in defineRole.',
    exit: 2,
    status: 400,
    ...FINAL
  },
  HIVE_ROLE_CONFIG: {
    about: 'The configuration of a role is invalid.',
    hint:
      'Correct the named setting, or fix whatever prevents the node from using it. With --set, a ' +
      'string that looks like a number needs quotes: \'key="1"\'.',
    exit: 2,
    status: 400,
    ...FINAL
  },
  HIVE_ROLE_ACTION: {
    about: 'The role has no such action, or the input or the result of the action is invalid.',
    hint: 'Follow the advice in the message, and add the task again.',
    exit: 2,
    status: 400,
    ...FINAL
  },
  HIVE_ROLE_VERSION: {
    about: "This node has an incompatible version of the role's code, or of its protocol.",
    hint: 'Install the enabled major version on this node, or enable the installed version.',
    exit: 6,
    status: 409,
    ...FINAL
  },
  HIVE_ROLE_PROTOCOL: {
    about: 'The role process sent an invalid or oversized message.',
    hint: 'The process restarts automatically. Report the error to the author of the role.',
    exit: 1,
    status: 502,
    ...FINAL
  },
  HIVE_ROLE_USER: {
    about: 'A role cannot run as its account on this node.',
    hint: 'Create the account and let it read the code of the role, or enable the role on other nodes.',
    exit: 6,
    status: 409,
    ...FINAL
  },
  HIVE_ROLE_REVOKED: {
    about: 'This node no longer holds the role, so the role cannot write.',
    hint: 'No action is needed: the current holder takes over.',
    exit: 6,
    status: 409,
    ...FINAL
  },
  HIVE_ROLE_ASK: {
    about: 'The role has no such request, or its input is invalid.',
    hint: "Fix the reported problem. If the request is unknown, the message lists the role's requests.",
    exit: 2,
    status: 400,
    ...FINAL
  },
  HIVE_ROLE_FORBIDDEN: {
    about: 'The caller lacks the permission that this role request requires.',
    hint:
      'Run the command as root on the node concerned, or sign in with the permission that it needs. ' +
      'During an upgrade, run it on an upgraded voter.',
    exit: 4,
    status: 403,
    ...FINAL
  },
  HIVE_ROLE_DECLINED: {
    about: 'The role refused a request, for the reason in the message.',
    hint: 'Follow the advice in the message, and try again.',
    exit: 6,
    status: 409,
    ...FINAL
  },
  HIVE_ROLE_INCOMPLETE: {
    about: 'The role started the requested operation, but it did not complete.',
    hint: 'Follow the advice in the message.',
    exit: 1,
    status: 409,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_ROLE_UNCHECKED: {
    about: 'A role must validate the write, or tell what it would take away, but is currently unavailable.',
    hint:
      'Try again in a moment. If the error persists, check whether the role is enabled and works: hivemind role ' +
      'list',
    exit: 1,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_ROLE_ELSEWHERE: {
    about: 'The role is not active on this node right now.',
    hint:
      'Find its holders: hivemind role list. Commands and requests choose one with --on NODE. ' +
      'If it fails or crashes on a holder, see why: hivemind problems',
    exit: 5,
    status: 404,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_ROLE_FACTS: {
    about: 'A role published too many facts, or used a topic that its manifest does not declare.',
    hint: 'Publish less, or add the topic to "publishes" in the manifest.',
    exit: 1,
    status: 409,
    ...FINAL
  },
  HIVE_CRON_SCHEDULE: {
    about: 'A schedule is not a cron expression, has an unknown time zone, or never matches.',
    hint: 'Use five fields such as "30 2 * * *" or @daily, and a time zone such as Europe/Amsterdam.',
    exit: 2,
    status: 400,
    ...FINAL
  },
  HIVE_ROLE_BEHIND: {
    about: 'A write of the role is in the log, but the role has not received it within the time limit.',
    hint: 'Do not write it again: reconcile will see the write when this node catches up.',
    exit: 8,
    status: 504,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_ROLE_STALE: {
    about: 'The node of the role did not catch up with the leader in time, so the role has not begun the request.',
    hint: 'Try again, or choose another holder with --on NODE. To see which node is behind: hivemind problems',
    exit: 8,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_SECRET_BINARY: {
    about: 'A secret is not text.',
    hint: 'Read it with context.secretBytes.',
    exit: 1,
    status: 409,
    ...FINAL
  },
  HIVE_ROLE_PROCESS: {
    about: 'A program that a role runs exited before it was ready, or the role declares no such program.',
    hint:
      'Follow the advice in the message. All its output is in processes/ROLE.NAME/output.log in the data ' +
      'directory.',
    exit: 1,
    status: 502,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_ROLE_ENDED: {
    about: 'The role process exited before it answered. The request may have been carried out fully or in part.',
    hint: 'See the cause and the last output: hivemind role show NAME.',
    exit: 1,
    status: 502,
    changed: 'no',
    retry: 'yes'
  }
})

export const errorOf = errorFactory({ ...sharedErrors, ...errors })

const REFUSALS: readonly unknown[] = [
  'HIVE_ROLE_DECLINED',
  'HIVE_KEY_TAKEN',
  'HIVE_RESOURCE_DEFINITION',
  'HIVE_FACT_MALFORMED'
]

/**
 * Whether the write of a resource was refused for its content: an invalid name or field, a name or unique key that is
 * taken, or the check of another role. Nothing was written, and a retry would fail again. Throw all other errors, so
 * that the work is repeated.
 */
export const isRefusal = (error: unknown): error is Error & { readonly code: string } =>
  error instanceof Error && 'code' in error && REFUSALS.includes(error.code)

/** The refusal of an ask that no token permits. */
export class RootNeededError extends HivemindError {}

/** An error as it goes between an agent and a role. Only its sender knows whether something was changed. */
export interface Refusal {
  readonly code: string
  readonly message: string
  readonly changed?: ErrorDetails['changed'] | undefined
}

export const refusalError = ({ code, message, changed }: Refusal): HivemindError =>
  new HivemindError({ ...errorFrom(code, message), ...(changed !== undefined && { changed }) })

/** The error for a code that another process sent. An invalid code becomes HIVE_ROLE_PROTOCOL. */
export function errorFrom(code: string, sent: string): ErrorDetails {
  // A message may quote hostile input, or cut a character in two. The role must still be able to store it.
  const message = sent.toWellFormed().replaceAll('\0', '\uFFFD')
  if (Object.hasOwn({ ...sharedErrors, ...errors }, code)) return errorOf(code as keyof typeof errors, message)
  const known = /^HIVE_[A-Z0-9_]{1,59}$/.test(code) ? code : 'HIVE_ROLE_PROTOCOL'
  const hint = 'Look the code up in docs/errors.md.'
  return { code: known as ErrorDetails['code'], message, hint, exit: 1, status: 409, changed: 'no', retry: 'no' }
}

export const roleError = (...args: Parameters<typeof errorOf>): HivemindError => new HivemindError(errorOf(...args))
