/** The options of `plan` and `apply` that set the terms of a release, such as a canary, and their validation. Pure. */
import { usageError, type Values } from '@hivemind/command'
import { type ApplyRequest, applyRequest, PREVIEW_SECONDS_MAX } from '@hivemind/contracts'

export const emptyOption = {
  kind: 'text',
  value: 'VOLUME',
  repeats: true,
  about: 'Start this volume empty, in place of an existing or removed one. The old data is kept.'
} as const

export const takeFromOption = {
  kind: 'text',
  value: 'APP',
  about: "Take over the file's routes from this application, without downtime, once the release passes."
} as const

export const noStartOption = {
  kind: 'flag',
  about: 'Create the volumes of a new or stopped application, and start nothing until "app start".'
} as const

export const canaryOption = {
  kind: 'text',
  value: 'PERCENT',
  about: 'Give the new release only this share of requests, until it is promoted.'
} as const

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function parseCanary(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (!/^[1-9]\d?%?$/.test(text)) throw usageError(`--canary must be 1% to 99%; found "${text}"`)
  return Number.parseInt(text, 10)
}

export const expiresOption = {
  kind: 'duration',
  value: 'TIME',
  minimum: 1_000,
  about: 'Create a preview, which is deleted with its volumes when this time has passed since its last apply.'
} as const

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function parseLifetime(ms: number | undefined): number | undefined {
  if (ms === undefined) return undefined
  if (ms > 1_000 * PREVIEW_SECONDS_MAX) throw usageError('--expires must be at most 365d')
  return Math.ceil(ms / 1_000)
}

export const shadowOptions = {
  shadow: {
    kind: 'flag',
    about: 'Start a clone of the release with copies of the volumes, and compare its responses to mirrored requests.'
  },
  promote: {
    kind: 'flag',
    about: 'With --shadow: roll the release out if the verdict is "same", and it is not clearly slower.'
  },
  for: {
    kind: 'duration',
    value: 'TIME',
    minimum: 1_000,
    about: 'With --shadow: longest time to wait for a verdict. The default is 30m.'
  },
  answers: {
    kind: 'count',
    value: 'COUNT',
    minimum: 1,
    about: 'With --shadow: responses to compare per route before the verdict is "same". The default is 3000.'
  },
  percent: {
    kind: 'text',
    value: 'PERCENT',
    about: 'With --shadow: share of GET and HEAD requests to copy. The default is 100.'
  },
  route: {
    kind: 'text',
    value: 'HOST[/PATH]',
    repeats: true,
    about: 'With --shadow: compare only the responses of this route.'
  },
  'ignore-path': {
    kind: 'text',
    value: 'PATH',
    repeats: true,
    about: 'With --shadow: ignore this path and its subpaths.'
  },
  'ignore-field': {
    kind: 'text',
    value: 'FIELD',
    repeats: true,
    about: 'With --shadow: a field that may differ, named as in the report.'
  },
  freeze: {
    kind: 'duration',
    value: 'TIME',
    minimum: 1_000,
    about: 'With --shadow: maximum time that writes are paused while volumes are copied. The default is 10s.'
  }
} as const

const OPTION_OF_FIELD: Readonly<Record<string, keyof typeof shadowOptions>> = {
  seconds: 'for',
  freezeSeconds: 'freeze',
  routes: 'route',
  ignorePaths: 'ignore-path',
  ignoreFields: 'ignore-field',
  answers: 'answers',
  percent: 'percent'
}

const secondsOf = (ms: number | undefined): number | undefined => (ms === undefined ? ms : ms / 1_000)

/** @returns undefined without --shadow @throws {HivemindError} HIVE_CLI_USAGE */
export function shadowOf(
  options: Values<typeof shadowOptions> & { readonly canary: string | undefined }
): ApplyRequest['shadow'] {
  const { shadow, promote, answers, percent, canary } = options
  const names = Object.keys(shadowOptions) as Array<keyof typeof shadowOptions>
  const stray = names.find(name => options[name] !== undefined && options[name] !== false)
  if (!shadow && stray !== undefined) throw usageError(`--${stray} needs --shadow`)
  if (!shadow) return undefined
  if (canary !== undefined && !promote) throw usageError('with --shadow, --canary needs --promote')
  const { data, error } = applyRequest.shape.shadow.safeParse({
    promote,
    answers,
    seconds: secondsOf(options.for),
    freezeSeconds: secondsOf(options.freeze),
    percent: percent === undefined ? percent : Number(percent.replace(/%$/, '')),
    routes: options.route?.map(route => route.replace(/(?<=.)\/$/, '')),
    ignorePaths: options['ignore-path'],
    ignoreFields: options['ignore-field']
  })
  const [issue] = error?.issues ?? []
  if (issue !== undefined) throw usageError(`--${OPTION_OF_FIELD[String(issue.path[0])] ?? 'shadow'}: ${issue.message}`)
  return data
}
