/**
 * Lists the parts of a zod schema with their paths. Pure.
 *
 * `_zod.def` is zod's interface for libraries (https://zod.dev/packages/core). The schemas may come from another copy
 * of zod, so nothing here uses `instanceof`.
 */
import { HivemindError } from '@hivemind/base'
import type * as z from 'zod'
import { manifestError } from '../manifest/manifest.ts'

/** Earlier versions count an emoji as two characters, and the cluster counts it as one. */
export const ZOD_MIN = { major: 4, minor: 5 } as const
export const INSTALL_ZOD = `Install zod ${ZOD_MIN.major}.${ZOD_MIN.minor} or later in the role's folder: npm install zod@4`

export interface Field {
  readonly path: string
  /** A wrapper such as `optional` and the schema inside it are two fields with the same path. */
  readonly schema: z.core.$ZodTypes
}

/**
 * A schema and all schemas inside it, the outer ones first. It does not look into unions and other types that the
 * cluster cannot check.
 *
 * @param outer - the schemas that contain this one, to end a recursion
 * @throws {HivemindError} HIVE_ROLE_MANIFEST for a field that is no schema of zod 4
 */
export function fieldsOf(given: z.core.$ZodType, path: string, outer: readonly unknown[] = []): Field[] {
  if (outer.includes(given)) return []
  const schema = requireZod4(given, path)
  const inside = childrenOf(schema).flatMap(([step, child]) => fieldsOf(child, path + step, [...outer, schema]))
  return [{ path, schema }, ...inside]
}

function childrenOf({ _zod: { def } }: z.core.$ZodTypes): Array<readonly [step: string, z.core.$ZodType]> {
  if ('innerType' in def) return [['', def.innerType]]
  if (def.type === 'array') return [['[]', def.element]]
  if (def.type === 'record') return [['.*', def.valueType]]
  if (def.type !== 'object') return []
  const fields = Object.entries(def.shape).map(([name, field]) => [`.${name}`, field] as const)
  return def.catchall === undefined ? fields : [...fields, ['.*', def.catchall]]
}

function requireZod4(schema: z.core.$ZodType, path: string): z.core.$ZodTypes {
  if ('_zod' in Object(schema)) return schema as z.core.$ZodTypes
  const problem = '_def' in Object(schema) ? `is a schema of zod 3. ${INSTALL_ZOD}` : 'is not a zod schema'
  throw new HivemindError(manifestError(`${path} ${problem}`))
}

/** The checks of one schema. A format such as z.url() or z.int() is its own first check. */
export const checksOf = ({ _zod: { def } }: z.core.$ZodType): readonly Check[] => [
  ...('check' in def ? [def as Check] : []),
  ...(def.checks ?? []).map(({ _zod }) => _zod.def)
]

/** What the definitions of zod's checks may have. */
export interface Check {
  readonly check?: string
  readonly format?: string | null
  readonly inclusive?: boolean
  readonly value?: number
  readonly minimum?: number
  readonly maximum?: number
  readonly length?: number
}
