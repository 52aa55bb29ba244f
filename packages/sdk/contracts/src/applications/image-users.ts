/**
 * Which applications need an image. A stopped service and a scheduled job have no guest, so only the deployer's records
 * tell. These are the fields of those records that other roles may rely on. Pure.
 */
import * as z from 'zod'
import { needsAdmin, serviceSpec } from './application.ts'

export const RELEASE_KINDS = {
  app: 'hivemind-app',
  release: 'hivemind-release',
  revision: 'hivemind-revision'
} as const

const appFields = z.object({
  serving: z.int(),
  wanted: z.int(),
  rollout: z.object({ release: z.int(), phase: z.string() }).optional()
})
const releaseFields = z.object({ services: z.record(z.string(), z.object({ revision: z.int() })) })
const revisionFields = z.object({ spec: serviceSpec })

interface Row {
  readonly kind: string
  readonly name: string
  readonly definition: unknown
}

export interface ImageUser {
  readonly app: string
  readonly isAdminOnly: boolean
}

/** The release that serves, and one whose rollout has not ended. */
function currentReleases({ definition }: Row): number[] {
  const app = appFields.safeParse(definition).data
  if (app === undefined) return []
  const hasEnded = app.rollout?.release === app.wanted && app.rollout.phase === 'done'
  return hasEnded ? [app.serving] : [app.serving, app.wanted]
}

export function usersOfImage(image: string, rows: readonly Row[]): ImageUser[] {
  const definitions = new Map(rows.map(({ kind, name, definition }) => [`${kind}/${name}`, definition]))
  const specsOf = (app: string, number: number) => {
    const release = releaseFields.safeParse(definitions.get(`${RELEASE_KINDS.release}/${app}.${number}`)).data
    return Object.entries(release?.services ?? {})
      .map(([service, { revision }]) => definitions.get(`${RELEASE_KINDS.revision}/${app}.${service}.${revision}`))
      .flatMap(definition => revisionFields.safeParse(definition).data?.spec ?? [])
  }
  return rows
    .filter(({ kind }) => kind === RELEASE_KINDS.app)
    .flatMap(row => {
      const specs = currentReleases(row).flatMap(number => specsOf(row.name, number))
      if (!specs.some(spec => spec.image === image || spec.filesImage === image)) return []
      return { app: row.name, isAdminOnly: specs.some(spec => needsAdmin(spec) || spec.copy?.isAdminOnly === true) }
    })
}
