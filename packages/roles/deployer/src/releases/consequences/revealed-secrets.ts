/** The secrets in the specs of services and in the arguments of runs, which every viewer can read for good. Pure. */

import { isDeepStrictEqual } from 'node:util'
import {
  fieldTexts,
  findNewSecrets,
  findSecrets,
  freeTextOf,
  PROGRAM_FIELDS,
  programOf,
  type RevealedVariable,
  revealedVariableLoss,
  revealingKeys,
  secretFieldsIn,
  secretsByPath,
  withPlainPrograms
} from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import type { Revision, Run } from '../../kinds.ts'
import { type Application, ownValue } from '../../state/applications.ts'
import { presentServices } from '../../state/history.ts'
import type { WantedService } from '../draft.ts'

/**
 * A program that has revealed a secret stays in the spec until it changes. Hiding it would end the problem, although
 * the log still has that secret.
 */
export function keepingRevealedPrograms(service: WantedService, application: Application | undefined): WantedService {
  if (service.private.programs === undefined) return service
  const present = presentServices(application).find(({ name }) => name === service.name)?.spec.container ?? {}
  const { container } = withPlainPrograms(service).spec
  const revealed = PROGRAM_FIELDS.filter(field => {
    const words = programOf(present, field)
    return isDeepStrictEqual(words, programOf(container, field)) && findSecrets(words).length > 0
  })
  return withPlainPrograms(service, revealed)
}

const PROGRAM_REMEDY =
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it shows the syntax of Compose.
  'Write a variable such as ${DB_PASSWORD} in its place, and set that in .env or with: hivemind app env set APP NAME.'
const PLACES_MAX = 5
const ROUTE_REMEDY = 'A route cannot be stored as a secret, so use a URL that needs none.'

/**
 * Say where a program has its secrets, such as `word 3, after --requirepass`.
 *
 * @param isNew - takes a path of `findSecrets`
 */
function placesIn(words: readonly string[], isNew: (path: string) => boolean = () => true): string {
  const found = [...secretsByPath(words)]
  const secrets = found.flatMap(([, values]) => values)
  const places = found
    .filter(([path]) => isNew(path))
    .map(([path, [secret = '']]) => {
      const at = path === '' ? words.findLastIndex(word => word.endsWith(secret)) : Number(path)
      const word = words[at] ?? ''
      const lead = word.slice(0, word.indexOf(secret)) || (words[at - 1] ?? '')
      const name = /[\w.-]+(?=[=:\s"']*$)/.exec(lead.slice(-80))?.[0] ?? ''
      const isShown = name !== '' && !secrets.some(one => one.includes(name) || name.includes(one))
      return `word ${at + 1}${isShown ? `, after ${name}` : ''}`
    })
  return [...new Set(places)].slice(0, PLACES_MAX).join('; ')
}

/** What new revisions would reveal. A secret that a stored revision shows already is no further loss. */
export function revisionLosses(
  revisions: readonly Revision[],
  variables: readonly RevealedVariable[],
  application: Application | undefined
): Loss[] {
  const storedByService = Map.groupBy(application?.revisions.values() ?? [], ({ service }) => service)
  return revisions.flatMap(({ app, service, spec }) => {
    const stored = (storedByService.get(service) ?? presentServices(application)).map(one => one.spec)
    const isNew = ({ field, value }: RevealedVariable): boolean =>
      stored
        .map(one => fieldTexts(one).get(field))
        .every(text => text !== fieldTexts(spec).get(field) && text?.includes(value) !== true)
    const named = variables.filter(one => one.service === service && isNew(one))
    if (named.length > 0) return named.map(one => revealedVariableLoss(app, one))
    if (revealingKeys(spec).length === 0) return []
    const { routes: _routes, ...programs } = freeTextOf(spec)
    const paths = findNewSecrets(freeTextOf(spec), stored.map(freeTextOf))
    const placesOf = (key: string): string => {
      const words = ownValue(programs, key)
      return words ? ` (${placesIn(words, path => paths.includes(path === '' ? key : `${key}.${path}`))})` : ''
    }
    return secretFieldsIn(paths).map(key => ({
      kind: 'reveals',
      name: `${app}/${service}`,
      text: `shows every viewer what looks like a password, in the ${key} of ${service}${placesOf(key)}`,
      remedy: key === 'routes' ? ROUTE_REMEDY : PROGRAM_REMEDY
    }))
  })
}

export function runLosses({ app, service, oneOff }: Run): Loss[] {
  const { entrypoint = [], command = [] } = oneOff?.program ?? {}
  const places = placesIn([...entrypoint, ...command])
  if (places === '') return []
  return [
    {
      kind: 'reveals',
      name: `${app}/${service}`,
      text: `shows every viewer what looks like a password, in the arguments of the run (${places})`,
      remedy:
        `Pass it on stdin, or with --env NAME and a command such as: sh -c 'program --password "$NAME"'. ` +
        "A detached run can read it only from its service's environment."
    }
  ]
}
