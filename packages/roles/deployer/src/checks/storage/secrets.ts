/** Checks that an order writes no secret into the log. Pure. */

import type { Consequence } from '@hivemind/contracts'
import { revisionLosses, runLosses } from '../../releases/consequences/revealed-secrets.ts'
import { privateProgramsProblem } from '../../stored.ts'
import type { ChangeWith } from '../change.ts'
import { refuse, requireConsent } from '../check.ts'

export function secretsInSpecs({ application, release, snapshot }: ChangeWith<'release'>): Consequence[] {
  const { draft, revisions, request } = release
  return [
    ...refuse(draft.services.flatMap(one => privateProgramsProblem(one.private, snapshot.view) ?? [])),
    ...requireConsent(revisionLosses(revisions, request.revealed ?? [], application))
  ]
}

export function secretsInArguments({ run }: ChangeWith<'run'>): Consequence[] {
  return requireConsent(runLosses(run.record))
}
