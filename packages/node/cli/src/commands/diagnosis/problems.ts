/** `hivemind problems`: lists what is wrong in the cluster, and mutes a problem for a time. */
import type { ClusterProblem } from '@hivemind/api'
import { INCOMPLETE, verdictOf } from '@hivemind/api/health'
import { errorOf } from '@hivemind/api/internal'
import { didYouMean, EXIT, type ExitCode, HivemindError, hivemind, shellLine } from '@hivemind/base'
import { defineCommand, timeIn, usageError } from '@hivemind/command'
import { endedText, problemsText, reasonText, withRoleErrors } from '@hivemind/command/health'
import {
  formatDuration,
  printable,
  reasonOf,
  reasonOption,
  resultOf,
  type Style,
  showOrWatch,
  showWritten
} from '@hivemind/command/output'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'

export const problems = defineCommand({
  name: 'problems',
  about: 'List the problems of the cluster, with their causes and remedies.',
  details:
    'critical: users are affected. warning: users will be affected. info: worth knowing, and the cluster is healthy. ' +
    'A problem is listed after ten seconds, and cleared 15 seconds after it ends. The exit code is 0 even ' +
    'if there are problems, and 7 when no voter answers, so that the list is incomplete. For monitoring, use ' +
    'hivemind-lite health. For a failing service or role, the error is shown if you may read its log.',
  examples: ['hivemind problems', 'hivemind problems --since 12h', 'hivemind problems -w', 'hivemind problems -o json'],
  operands: [],
  options: {
    since: {
      kind: 'text',
      value: 'TIME',
      about:
        'Also list the problems that ended after this point: an age such as 12h, or a time. They are kept for 30 days.'
    }
  },
  watches: true,
  async run({ options }, context) {
    const since = options.since === undefined ? null : new Date(Math.max(0, timeIn('--since', options.since))).toJSON()
    const client = await context.client()
    const diagnose = await ROLE_CLIENTS.soleExtensionOf('problems')
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(
      context,
      async () => {
        const reply = await client.call('problem-list')
        const { apps } = reply
        const status = apps === undefined ? await client.call('status') : undefined // It is closed to deployers.
        const past = since === null ? null : await client.call('problem-history', { query: { since } })

        const items = await withRoleErrors(context, await diagnose(context, reply.items))
        const complete = reply.complete && past?.complete !== false
        exit = complete ? EXIT.ok : EXIT.degraded
        const verdict = status && verdictOf(status.item, status.meta)
        const unlisted = verdict?.reasons.filter(({ rule, listed }) => !listed && rule !== 'incomplete') ?? []
        // These explain the listed problems, which after a restart are there before them.
        const causes = unlisted.filter(
          ({ rule, severity }) => rule === 'no-quorum' || (rule === 'disk' && severity === 'critical')
        )
        const presentText = (style: Style): string =>
          [
            ...causes.map(reason => reasonText(reason, style)),
            problemsText(items, style),
            ...unlisted.filter(reason => !causes.includes(reason)).map(reason => reasonText(reason, style)),
            complete ? '' : INCOMPLETE
          ]
            .filter(text => text !== '')
            .join('\n') || `no problems${apps ? ` in ${apps.join(', ')}` : ''}`
        const shown = resultOf({ ...reply, items }, style =>
          since === null || past?.complete !== true
            ? presentText(style)
            : `${endedText(past.items, since, style)}\n\nNow:\n${presentText(style)}`
        )
        return {
          ...shown,
          more: { complete, ...(apps ? { apps } : { verdict }), ...(past !== null && { ended: past.items }) }
        }
      },
      () => exit
    )
  }
})

const objectOperand = { name: 'OBJECT', about: 'The affected object, as shown by hivemind problems.' } as const
const choiceOptions = {
  type: { kind: 'text', value: 'TYPE', about: 'Type of the problem, if the object has several.' },
  role: { kind: 'text', value: 'ROLE', about: 'Role that reports it, if several report that type.' }
} as const

export const problemsMute = defineCommand({
  name: 'problems mute',
  about: 'Silence a problem temporarily, so that it sends no alert and fails no health check.',
  details:
    'The problem stays listed, as info, and so do the warnings that it causes. The mute ends when the time is up, ' +
    'when the problem gets worse or more nodes report it, or when it ends and later returns. Repeat the command ' +
    'to extend the time. Security and backup problems can only be muted by an admin; others require an operator.',
  examples: [
    'hivemind problems mute node/d --for 7d --reason "away for repair"',
    'hivemind problems mute route/shop --type server-errors --reason "load test"'
  ],
  operands: [objectOperand],
  options: {
    ...choiceOptions,
    for: {
      kind: 'duration',
      value: 'TIME',
      default: '2h',
      minimum: 1_000,
      about: 'How long the mute lasts, up to 365d.'
    },
    reason: { ...reasonOption, about: 'Reason, shown with the problem. It is required.' }
  },
  async run({ operands: [text = ''], options }, context) {
    const { reason = '' } = options
    if (reason.trim() === '') throw usageError('--reason is missing', 'Tell others why the problem can wait.')
    const client = await context.client()
    const { role, type, object, severity } = selectProblem(
      (await client.call('problem-list')).items,
      text,
      options,
      'problem'
    )
    const forMs = Math.round(options.for)
    const reply = await client.call('problem-mute', { body: { role, type, object, forMs, reason } })
    showWritten(context, reply, `muted ${type} of ${printable(object)}, for at most ${formatDuration(forMs)}`)
    if (role === '' && type === 'unreachable' && severity === 'critical')
      context.progress.hint('(health checks still warn that the quorum lacks a voter)')
    return EXIT.ok
  }
})

export const problemsUnmute = defineCommand({
  name: 'problems unmute',
  about: 'Unmute a problem.',
  examples: ['hivemind problems unmute node/d'],
  operands: [objectOperand],
  options: { ...choiceOptions, reason: reasonOption },
  async run({ operands: [text = ''], options }, context) {
    const client = await context.client()
    const all = (await client.call('problem-list')).items.filter(({ muted }) => muted !== undefined)
    const { role, type, object, muted, causedBy } = selectProblem(all, text, options, 'muted problem')
    if (muted?.by === 'drain')
      throw usageError(`${object} is muted because ${muted.reason}`, 'End the drain: hivemind node drain NODE --undo.')
    if (muted?.by === 'cause')
      throw usageError(
        `${object} is muted because its cause is muted`,
        `Unmute that: ${shellLine(hivemind`problems unmute ${causedBy?.object ?? 'OBJECT'}`)}.`
      )
    const reply = await client.call('problem-unmute', { body: { role, type, object, ...reasonOf(options.reason) } })
    showWritten(context, reply, `${printable(type)} of ${printable(object)} counts again`)
    return EXIT.ok
  }
})

/** Select the one problem that the command line names. @throws {HivemindError} HIVE_NOT_FOUND, HIVE_CLI_USAGE */
function selectProblem(
  all: readonly ClusterProblem[],
  object: string,
  wanted: { readonly type: string | undefined; readonly role: string | undefined },
  noun: string
): ClusterProblem {
  const ofObject = all.filter(one => one.object === object)
  const named = ofObject.filter(({ type, role }) => type === (wanted.type ?? type) && role === (wanted.role ?? role))
  // A node that is down also has the problems that roles report about it. Its absence is the one that is meant.
  const [found, ...others] = named.length > 1 ? named.filter(({ causedBy }) => causedBy?.object !== object) : named
  if (found !== undefined && others.length === 0) return found
  const choices = ofObject.map(({ type, role }) => `--type ${type} --role ${role === '' ? '""' : role}`).join(', or ')
  if (found !== undefined) throw usageError(`${object} has several ${noun}s`, `Choose one: ${choices}.`)
  throw new HivemindError(
    ofObject.length > 0
      ? errorOf('HIVE_NOT_FOUND', `${object} has no such ${noun}`, { hint: `Choose one: ${choices}.` })
      : errorOf(
          'HIVE_NOT_FOUND',
          `there is no ${noun} of "${object}"${didYouMean(
            object,
            all.map(one => one.object)
          )}`,
          {
            hint: 'List them: hivemind problems.'
          }
        )
  )
}
