/**
 * Recognises the columns of a table of users. An unknown column may restrict access, and skipping it could admit
 * somebody by mistake. So the import fails if a column looks like that, until it is renamed or ignored. Pure.
 */
import { parseTable, type Table, type TableRow } from '@hivemind/role'

const PERIOD = 'daily|weekly|monthly|(?:per|a|/) ?(?:day|week|month)'
const UNIT = '[KMGT]i?B'

/** Columns by the names that people give them, in the order of a table without a header. */
const COLUMNS = {
  name: /^(?:user ?-?_?name|user|name|login|account)$/i,
  key: /^(?:(?:ssh|public|pub)[ _-]?)*keys?$/i,
  groups: /^(?:ssh[ _-]?)?(?:groups?|roles?|teams?)$/i,
  expires: new RegExp(
    '^(?:expir(?:y|es?|ation)(?:[ _-]?(?:date|at|on|time))?|valid[ _-]?(?:until|to)|until|' +
      String.raw`end(?:[ _-]?date)?)(?:[ _(-]+(?:UTC|GMT)\)?)?$`,
    'i'
  ),
  quota: new RegExp(
    `^(?:(?:${PERIOD})[ _-]?)?(?:(?:data|traffic|bandwidth)[ _-]?)?(?:quota|limit)` +
      `(?:[ _()-]*(?:${PERIOD}|${UNIT})){0,2}[ )]*$`,
    'i'
  ),
  enabled: /^(?:is[ _-]?)?(?:enabled|active|status|state|allowed)\??$/i,
  disabled: /^(?:is[ _-]?)?(?:disabled|inactive|blocked|locked|suspended|banned)\??$/i
}
export type Column = keyof typeof COLUMNS
export type UserRow = TableRow<Column>
/** A table without a header has no column `disabled`. */
const PLAIN_WIDTH = 6

/** Headings that may be about access: to skip their column could admit somebody, or take a key away. */
const IMPORTANT = new RegExp(
  String.raw`expir|valid|until|\bends?\b|quota|limit|abled|activ|status|block|lock|suspend|` +
    'banned|revok|cancel|delet|key|group|offboard|terminat',
  'i'
)

/** A column of yes and no, in any language, may be about access whatever its heading says. */
const FLAG = /^(?:|yes|no|y|n|true|false|x|ja|nein|nee|wahr|falsch|oui|non|vrai|faux|s[ií]|verdadero|falso)$/i

/** Dates and amounts may be an end or a quota under any heading: `31.01.2027`, `Jan 31, 2027`, `50`, `1,5 GB/month`. */
const DATE =
  /^\d{1,4}[-./]\d{1,2}[-./]\d{1,4}(?!\d)|^(?:\d{1,2}\.?[ -])?\p{L}{3,10}\.?[ -](?:\d{1,2},? )?\d{2}(?:\d{2})?$/u
const AMOUNT = new RegExp(String.raw`^\d[\d.,]{0,15} ?(?:${UNIT}|[KMGT]o?)?(?: ?(?:${PERIOD}))?$`, 'i')

/** @param cells - of a column that is not read */
const mayBeAboutAccess = (heading: string, cells: readonly string[]): boolean =>
  IMPORTANT.test(heading) ||
  (heading !== '' && cells.every(cell => FLAG.test(cell))) ||
  cells.some(cell => DATE.test(cell) || AMOUNT.test(cell))

export interface UserTable {
  readonly rows: readonly UserRow[]
  /** The number of columns. */
  readonly width: number
  /** The heading of the quotas, which may have their unit and period. */
  readonly quotaHeading: string
  /** Sentences about the columns that are not read. */
  readonly notes: readonly string[]
}

/** @param ignored - headings of unknown columns that may be skipped */
export function readUserTable(text: string, ignored: readonly string[]): UserTable {
  const table = parseTable(text, COLUMNS, ['name'])
  const { header, headings, rows } = table
  if (rows.length === 0) throw new Error('the file has a header but no users')
  if (header === null) expectHeaderlessTable(table)
  const read = new Set(Object.values(COLUMNS).map(form => headings.findIndex(heading => form.test(heading))))
  const skipped = [...headings.entries()].filter(
    ([index]) => !read.has(index) && rows.some(({ cells }) => (cells[index] ?? '') !== '')
  )
  const important = skipped.find(
    ([index, heading]) =>
      mayBeAboutAccess(
        heading,
        rows.map(({ cells }) => cells[index] ?? '')
      ) && !ignored.some(one => one.toLowerCase() === (heading || String(index + 1)).toLowerCase())
  )
  if (important !== undefined) {
    throw new Error(
      `the column ${shown(...important)} may affect access, but is unknown or a duplicate. Rename it to one of ` +
        `${Object.keys(COLUMNS).join(', ')}, or skip it with --ignore; nothing was changed`
    )
  }
  return {
    rows,
    width: header === null ? PLAIN_WIDTH : headings.length,
    quotaHeading: headings.find(heading => COLUMNS.quota.test(heading)) ?? '',
    notes: skipped.map(column => `ignores the column ${shown(...column)}`)
  }
}

const shown = (at: number, heading: string): string =>
  heading === '' ? `${at + 1}` : JSON.stringify(heading.slice(0, 60))

/** A table without a header is read by position. Refuse one that seems to have an unrecognised header, or no keys. */
function expectHeaderlessTable({ rows }: Table<Column>): void {
  const header = rows.find(({ cells }) => cells.some(cell => COLUMNS.key.test(cell)))
  if (header !== undefined && !header.fields.key.includes('AAAA'))
    throw new Error(
      `line ${header.line} is a header without a column "name", or is too far down in the file; nothing was changed`
    )
  if (!rows.some(({ fields }) => fields.key.includes('AAAA')))
    throw new Error(
      'expected lines of authorized_keys, or a table with a header such as "name,key,groups,expires,quota"'
    )
}

/** Complete `50` or `50GB` with what a heading such as `Monthly quota (GB)` says. Decimal commas work. */
export function withHeading(quota: string, heading: string): string {
  if (/^[1-9]\d{0,2}(?:\.\d{3}$|,\d{3}(?!\d))/.test(quota))
    throw new SyntaxError(
      `a quota with an unambiguous separator; "${quota.slice(0, 40)}" may have thousands or decimals`
    )
  const [unit] = new RegExp(`(?<![a-z])${UNIT}(?![a-z])`, 'i').exec(heading) ?? []
  const [period] = /daily|day|week|month/i.exec(heading) ?? []
  const size = unit !== undefined && /^[\d.,]+$/.test(quota) ? `${quota}${unit}` : quota
  const whole = period !== undefined && /^[\d.,]+\s*[a-z]*$/i.test(size) ? `${size}/${period}` : size
  return whole.replace(/^(\d+),(?=\d)/, '$1.')
}
