/** What there is to say about a place in a file: notes, and reasons to refuse it. */
import { errorFactory, escapeControls, HivemindError } from '@hivemind/base'
import { errors } from './errors.ts'

/** `line` counts from 1, and is 0 for the whole file. */
export interface Place {
  readonly file: string
  readonly line: number
}

export interface Remark extends Place {
  /** Such as `services.web.ports`; may be empty. */
  readonly key: string
  readonly message: string
  /** Set if the key is merely ignored, and the service works as well without it. */
  readonly isIgnored?: true
}

export const formatRemark = ({ file, line, key, message }: Remark): string =>
  escapeControls(`${file}${line === 0 ? '' : `:${line}`}: ${key === '' ? '' : `${key}: `}${message}`)

/** A line for each message: what many services share is said once. */
export function formatNotes(notes: readonly Remark[]): string[] {
  const groups = Map.groupBy(notes, ({ key, message }) => `${key.replace(/^\w+\.[^.]*/, '')}: ${message}`)
  return [...groups.values()].flatMap(([first, ...others]) =>
    first === undefined ? [] : [formatRemark(first) + (others.length === 0 ? '' : ` (and ${others.length} more)`)]
  )
}

const errorOf = errorFactory(errors)
const SHOWN_MAX = 30

/** HIVE_FILE_REFUSED, with a line for each reason. */
export class RefusedFile extends HivemindError {
  readonly reasons: readonly Remark[]

  constructor(reasons: readonly Remark[]) {
    const more = reasons.length > SHOWN_MAX ? [`and ${reasons.length - SHOWN_MAX} more`] : []
    super(errorOf('HIVE_FILE_REFUSED', [...reasons.slice(0, SHOWN_MAX).map(formatRemark), ...more].join('\n')))
    this.reasons = reasons
  }
}

export function refuse({ file, line }: Place, message: string, key = ''): never {
  throw new RefusedFile([{ file, line, key, message }])
}
