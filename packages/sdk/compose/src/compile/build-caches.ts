/** The keys `cache_from` and `cache_to` of a build. As under Compose, a cache that cannot be used is no error. */
import { resolve } from 'node:path'
import type { BuildCache } from '../project.ts'
import type { ProjectContext } from './definitions.ts'
import type { Value } from './value.ts'

/** Docker reads the fields as CSV, in which quotes could hide a path from the check below. */
const FIELD = /^([\w-]+)=([^"\r\n]*)$/
const PATH_FIELDS = ['src', 'dest']

export const compileCaches = (build: Value, project: ProjectContext): BuildCache[] =>
  (['from', 'to'] as const).flatMap(direction =>
    build
      .get(`cache_${direction}`)
      .oneOrMore()
      .flatMap(item => {
        const fields = fieldsOf(item, project)
        return fields === undefined ? [] : [{ direction, fields }]
      })
  )

function fieldsOf(item: Value, { directory, sources }: ProjectContext): BuildCache['fields'] | undefined {
  const text = item.text()
  if (!text) return undefined
  const fields = new Map<string, string>()
  for (const field of (text.includes('=') ? text : `type=registry,ref=${text}`).split(',')) {
    const [, name, value = ''] = FIELD.exec(field) ?? []
    if (name === undefined) return item.ignore('not used: expected an image, or fields such as type=registry,ref=IMAGE')
    const key = name.toLowerCase()
    const path = PATH_FIELDS.includes(key) ? resolve(directory, value) : undefined
    if (path !== undefined && !sources.permits(path))
      return item.note(`not used without --allow-outside, since ${path} is outside the project`)
    fields.set(key, path ?? value)
  }
  return Object.fromEntries(fields)
}
