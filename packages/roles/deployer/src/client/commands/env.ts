/** `hivemind app env`: sets, lists and unsets the variables that the cluster stores for an application. */

import { isUtf8 } from 'node:buffer'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, errorOf, usageError, type Values } from '@hivemind/command'
import { readSecretValue } from '@hivemind/command/input'
import { ageText, checkOption, printable, reasonOf, reasonOption, renderTable } from '@hivemind/command/output'
import { type EnvSetRequest, referencesIn, storedName, type VariablesPlan } from '@hivemind/contracts'
import { listed, someOf } from '../../lists.ts'
import { NO_STORED_VARIABLES } from '../../stored.ts'
import { sendAnnounced } from '../cluster/announcements.ts'
import { enableRoles } from '../cluster/needed-roles.ts'
import { fetchStoredNames, fetchVariables, storesVariables } from '../cluster/stored-variables.ts'
import { followOptions, followRollout, showPlan } from '../rollout/progress.ts'

const options = {
  file: {
    kind: 'text',
    short: 'f',
    value: 'FILE',
    about: 'With set: store all variables of this env file; - for stdin.'
  },
  yes: {
    kind: 'flag',
    short: 'y',
    about: 'Skip confirmation: interrupt services, and enable the application roles on a new cluster.'
  },
  ...followOptions,
  'dry-run': checkOption,
  reason: reasonOption
} as const

const VALUE_HINT =
  'Values cannot be passed as arguments. Type the value at the prompt, or run: hivemind app env set APP NAME < FILE'

export const appEnv = defineCommand({
  name: 'app env',
  about: 'Set, list or unset the stored environment variables of an application.',
  details:
    'A stored variable overrides the shell and .env in the environment, secrets and configs of services, so apply ' +
    'does not need its value. set asks for the value, or reads stdin; the trailing newline of a single line is ' +
    'removed. set and unset replace the services that use the variable, without a build. If that release fails, the ' +
    'previous value is restored and the exit code is 1. To unset a variable that a service uses, add --accept. ' +
    'Both need the same permissions as apply, and also work before the first apply. list shows no values.',
  examples: [
    'hivemind app env set shop STRIPE_KEY',
    'hivemind app env set shop --file .env',
    'hivemind app env list shop',
    'hivemind app env unset shop STRIPE_KEY'
  ],
  operands: [
    { name: 'ACTION', about: 'One of set, list and unset.' },
    { name: 'APP', about: 'Name of the application.' },
    { name: 'NAME', about: 'The variable to set, or the variables to unset.', optional: true, many: true }
  ],
  options,
  async run({ operands: [action, app = '', ...names], options }, context) {
    if (action !== 'set' && action !== 'list' && action !== 'unset')
      throw usageError('expected set, list or unset after "app env"', 'For example: hivemind app env list shop')
    // No message quotes a name that is wrong, because it may be a value.
    if (names.some(name => !storedName.safeParse(name).success))
      throw usageError('expected the name of a variable, such as API_KEY', VALUE_HINT)
    if (action === 'set') return await set(context, app, names, options)
    if (options.file !== undefined) throw usageError('--file is only for "app env set"')
    if (action === 'list' && names.length > 0) throw usageError('"app env list" takes only the name of the application')
    if (action === 'list') return await list(context, app)
    if (names.length === 0) throw usageError('name the variables to unset', `List them: hivemind app env list ${app}`)
    return await order(context, 'unset', { name: app, variables: names }, options)
  }
})

async function list(context: Context, app: string): Promise<ExitCode> {
  const items = (await storesVariables(context)) === false ? [] : await fetchVariables(context, app)
  context.output.show({
    kind: 'StoredVariableList',
    items,
    text: style =>
      renderTable(
        {
          columns: ['NAME', 'AUTHOR', 'CHANGED'].map(title => ({ title })),
          rows: items.map(({ name, author, at }) => [name, author, ageText(style, at)]),
          empty: `no stored variables; add one with: hivemind app env set ${app} NAME`
        },
        style
      )
  })
  return EXIT.ok
}

async function set(
  context: Context,
  app: string,
  names: readonly string[],
  given: Values<typeof options>
): Promise<ExitCode> {
  const { file, yes } = given
  const [name = ''] = names
  if (names.length !== (file === undefined ? 1 : 0))
    throw usageError('expected either the name of one variable, or --file with an env file', VALUE_HINT)
  const variables =
    file === undefined ? [{ name, value: await readValue(context, name) }] : await readFile(context, app, file)
  const code = given['dry-run'] ? EXIT.ok : await enableRoles(context, [], { yes, 'agree-terms': false })
  return code === EXIT.ok ? await order(context, 'set', { name: app, variables }, given) : code
}

async function readValue(context: Context, name: string): Promise<string> {
  const bytes = await readSecretValue(context, undefined, name)
  if (!isUtf8(bytes) || bytes.includes(0))
    throw usageError(`the value of ${name} is not UTF-8 text`, 'Encode binary data, for example with base64.')
  return new TextDecoder().decode(bytes)
}

async function readFile(context: Context, app: string, file: string): Promise<EnvSetRequest['variables']> {
  const { io, progress } = context
  const { readEnvFile } = await import('@hivemind/compose')
  const { values, gaps, templates } = readEnvFile(file, { directory: process.cwd(), environment: io.env })
  if (values.size === 0)
    throw usageError(`${file === '-' ? 'stdin' : file} has no variables`, 'Write lines of NAME=VALUE.')
  // What follows a `$` may be a part of a password, so these lines name only the entry.
  const { incomplete = [], derived = [] } = Object.groupBy(
    [...values.keys()].filter(name => referencesIn(templates.get(name)).length > 0),
    name => (gaps.get(name)?.length ? 'incomplete' : 'derived')
  )
  const stored = incomplete.length === 0 ? [] : await fetchStoredNames(context, app)
  const needingStored = incomplete.filter(name =>
    gaps.get(name)?.some(gap => stored.includes(typeof gap === 'string' ? gap : gap.name))
  )
  if (needingStored.length > 0) {
    throw usageError(
      `these values refer to a stored variable, which this machine cannot read: ${someOf(needingStored)}`,
      'Build such a value under "environment" in the Compose file, where it tracks the stored variable.'
    )
  }
  if (incomplete.length > 0) {
    throw usageError(
      `in these values, a $ refers to an unset variable: ${someOf(incomplete)}`,
      'Use single quotes for a literal $, or set the variable.'
    )
  }
  const remarks = [
    ...listed('these are stored already expanded, and will not change with the variables that they refer to', derived),
    ...(templates.size > values.size ? ['lines with only the name of an unset variable are skipped'] : [])
  ]
  for (const remark of remarks) progress.print(printable(remark))
  return [...values].map(([name, value]) => ({ name, value }))
}

const formerValueAdvice = ({ app, variables }: VariablesPlan): string =>
  `${app} keeps the previous value of ${someOf(variables)}; if you have changed it elsewhere too, such as a password ` +
  'in a database, change it back there'

async function order(
  context: Context,
  verb: 'set' | 'unset',
  input: { readonly name: string; readonly variables: readonly unknown[] },
  given: Values<typeof options>
): Promise<ExitCode> {
  if ((await storesVariables(context)) === false)
    throw new HivemindError(errorOf('HIVE_CLI_REFUSED', NO_STORED_VARIABLES))
  const dryRun = given['dry-run']
  const plan = await sendAnnounced<VariablesPlan>(context, `app-env-${verb}`, input, {
    yes: given.yes,
    dryRun,
    ...reasonOf(given.reason)
  })
  if (dryRun) {
    await showPlan(context, plan)
    return plan.refusals.length === 0 ? EXIT.ok : EXIT.conflict
  }
  if (plan.changed) {
    const code = await followRollout(context, plan, given)
    if (code !== EXIT.ok) context.progress.print(printable(formerValueAdvice(plan)))
    return code
  }
  const { app, variables, notes } = plan
  context.output.show({
    kind: 'ApplicationPlan',
    item: plan,
    text: () => [`${verb} ${someOf(variables)} for ${app}; no service is replaced`, ...notes].map(printable).join('\n')
  })
  return EXIT.ok
}
