/** Keeps a node in the cluster while it has data, such as guests. */
import { HivemindError } from '@hivemind/base'
import { type Control, dataOn } from '@hivemind/control'
import { errorOf } from '../errors.ts'

type Registry = Pick<Control, 'roles' | 'resources' | 'children'>

const NAMES_SHOWN = 10

/** As `vm/db`, in order. */
export const dataNames = (control: Registry, node: string): string[] =>
  [...dataOn(control, node)].map(({ kind, name }) => `${kind}/${name}`).sort()

/** @throws {HivemindError} HIVE_MEMBER_DATA */
export function expectNoData (control: Registry, { id, name }: Record<'id' | 'name', string>): void {
  const names = dataNames(control, id)
  if (names.length === 0) return
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
  const found = `"${name}" has the data of ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`
  throw new HivemindError(errorOf('HIVE_MEMBER_DATA', found))
}
