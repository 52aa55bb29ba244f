/** The releases of `billing` that the team writes, as edits of the example's source. Pure. */

export interface Release {
  readonly role: string
  readonly version: string
  /** Null if the consumer has moved to another role. */
  readonly consumer: string | null
  readonly sql: keyof ReturnType<typeof valuesOf>
  /** How many types of events it bills beside the meters' reports. */
  readonly extras: number
  /** For a role that takes over the consumer, but not the event types, of another role. */
  readonly formerly?: string
}

/** Right amounts are even, so the team can find the wrong ones in its table. */
const valuesOf = (trigger: string) => ({
  right: '$3',
  failing: '$3::bigint / 0',
  /** An update stops at SQL that fails at once. This fails only while the file `trigger` exists. */
  fragile: `$3::bigint / ' + Number(!process.getBuiltinModule('fs').existsSync('${trigger}')) + '`,
  overcharging: '$3::bigint + 1'
})

export const IS_OVERCHARGED = 'cents % 2 = 1'
export const FIRST_RELEASE: Release = { role: 'billing', version: '1.0.0', consumer: 'usage', sql: 'right', extras: 0 }
/** The names under which the consumer works for a while. */
export const OTHER_ROLES = { renamed: 'invoicing', second: 'charging' } as const

export const extraType = (number: number): string => `extra.kind${number}`

/** @throws {Error} if the example no longer has a part that releases change */
export function sourceOf(example: string, release: Release, trigger: string): string {
  const { role, version, consumer, sql, extras, formerly } = release
  const types = Array.from(
    { length: extras },
    (_, at) => `defineEvent('${extraType(at + 1)}', { node: z.string(), connections: z.int() })`
  )
  const edits: ReadonlyArray<readonly [RegExp, string]> = [
    [/^const setup/m, `import { defineEvent } from '@hivemind/role'\nconst EXTRAS = [${types.join()}]\nconst setup`],
    [/name: 'billing'/, `name: '${role}'`],
    [/version: '1\.0\.0'/, `version: '${version}'`],
    [
      /events: \[USAGE, INVOICED\]/,
      formerly === undefined ? 'events: [USAGE, INVOICED, ...EXTRAS]' : 'proposes: { events: [INVOICED] }'
    ],
    [/usage: inPostgres\(/, `${consumer}: inPostgres(`],
    [/\[USAGE\]/, '[USAGE, ...EXTRAS]'],
    [/\$3\)/, `${valuesOf(trigger)[sql]})`],
    [/\{ setup \}/, formerly === undefined ? '{ setup }' : `{ setup, formerly: '${formerly}' }`],
    ...(consumer === null ? [[/^ {2}consumes: \{.*^ {2}\}/ms, ''] as const] : [])
  ]
  return edits.reduce((source, [part, edited]) => {
    if (!part.test(source)) throw new Error(`the example of billing lacks ${part}`)
    return source.replace(part, () => edited)
  }, example)
}
