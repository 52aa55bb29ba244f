/**
 * What a revoked token has left in applications, and the commands that remove it. This reads the resources itself, so
 * that it also works while no deployer answers.
 */
import type { Client } from '@hivemind/api'
import { isActor } from '@hivemind/api/internal'
import { coversApp, hivemind, shellLine } from '@hivemind/base'
import type { Leftover, RevokedActor } from '@hivemind/command/clients'
import { appOfImage, GUEST_KINDS, isOpenRun } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { APP, RELEASE, REVISION, RUN, VARIABLE_SET } from '../../kinds.ts'
import { type Application, readApplications, readRow, servicesOf } from '../../state/applications.ts'
import { isUnderway } from '../../state/history.ts'
import { setsIn, setsOf } from '../../state/variable-sets.ts'

interface Traces extends Pick<RevokedActor, 'actor' | 'entered'> {
  /** The names of the images that it has written last. */
  readonly images: readonly string[]
}

export async function fetchLeftovers(client: Client, revoked: RevokedActor): Promise<readonly Leftover[]> {
  const list = async (kind: string) => (await client.call('resource-list', { query: { kind } })).items
  const rows = await Promise.all([APP, RELEASE, REVISION, RUN, VARIABLE_SET].map(async ({ name }) => await list(name)))
  const images = await revoked.wrote(await list(GUEST_KINDS.image), ({ changedIndex }) => changedIndex)
  return leftoversIn(rows.flat(), { ...revoked, images: images.map(({ name }) => name) })
}

/**
 * The order matters. A rollout blocks the other commands, the token's code must be gone before a variable gets a new
 * value, and an image can be removed only when no replica has it. Pure.
 */
export function leftoversIn(rows: readonly ResourceRow[], traces: Traces): readonly Leftover[] {
  const applications = readApplications(rows)
  const names = [...new Set([...applications.keys(), ...setsIn(rows).keys()])].sort()
  return [
    ...openRuns(rows, traces),
    ...names.flatMap(name => {
      const application = applications.get(name)
      const variables = storedVariables(name, application, rows, traces)
      if (application === undefined || application.app.removing === true) return variables
      return [rollout(application, traces), code(application, traces), variables, replicas(application, traces)].flat()
    }),
    ...traces.images.filter(isImported).map(name => ({
      what: `the image ${name}, which takes precedence over a pulled one`,
      command: `hivemind image remove ${name}`
    }))
  ]
}

const isImported = (image: string): boolean => appOfImage(image) === undefined

const imagesInUse = (application: Application, { images }: Traces): string[] => {
  const services = [application.app.serving, application.app.wanted].flatMap(number => servicesOf(application, number))
  return images.filter(image => services.some(one => Object.hasOwn(one.images, image)))
}

const openRuns = (rows: readonly ResourceRow[], { actor }: Traces): Leftover[] =>
  rows
    .flatMap(row => readRow(RUN, row) ?? [])
    .filter(run => isOpenRun(run) && isActor(run.author ?? '', actor))
    .map(({ app, service, number }) => ({
      what: `${app}: a run of ${service}`,
      command: `hivemind app cancel ${app} ${service} ${number}`
    }))

function rollout({ row: { name }, app, releases }: Application, { actor }: Traces): Leftover[] {
  if (app.serving === 0 || !isUnderway(app) || !isActor(releases.get(app.wanted)?.author ?? '', actor)) return []
  return [{ what: `${name}: release ${app.wanted}, if it is still underway`, command: `hivemind app rollback ${name}` }]
}

/** An earlier release counts too, because a later `apply` keeps the image that it finds for a tag or a build. */
function code(application: Application, traces: Traces): Leftover[] {
  const {
    row: { name },
    app,
    releases
  } = application
  const images = imagesInUse(application, traces)
  const hasDeployed = [...releases.values()].some(
    ({ author, origin }) => isActor(author, traces.actor) && origin !== 'env' && origin !== 'restart'
  )
  if (!hasDeployed && images.length === 0) return []
  const edits = images.filter(isImported).map(image => `, with ${image}:latest or another image in place of ${image}`)
  return [
    {
      what:
        `${name}: the images and settings that it chose. Use a clean checkout${edits.join('')}, and do not roll ` +
        `back to release ${app.wanted} or earlier`,
      command: `hivemind apply --pull -p ${name}`
    }
  ]
}

function storedVariables(
  name: string,
  application: Application | undefined,
  rows: readonly ResourceRow[],
  { actor }: Traces
): Leftover[] {
  const { current, onTrial } = setsOf(name, application?.app, rows)
  const [stored = [], tried = []] = [current, onTrial].map(set =>
    set?.changes.flatMap(({ author, names }) => (isActor(author, actor) ? names : []))
  )
  const env = (verb: string, names: readonly string[]): string => shellLine(hivemind`app env ${verb} ${name} ${names}`)
  const unset = (names: readonly string[], what: string): Leftover[] => {
    if (names.length === 0) return []
    if (application === undefined || application.app.removing === true)
      return [{ what: `${name}: variables ${what}`, command: env('unset', names.toSorted()) }]
    // Only the deployer can read which variables the file requires, and it refuses to unset those.
    return names.toSorted().map(one => ({
      what: `${name}: a variable ${what}. The second command asks for a new value; run only that if you need ${one}`,
      command: `${env('unset', [one])} || ${env('set', [one])}`
    }))
  }
  return [
    ...unset(stored, 'that it stored'),
    ...unset(
      tried.filter(one => !stored.includes(one)),
      'of its rollout, if that has passed'
    )
  ]
}

/** Only the audit log of each node tells who has entered a container, so the right to do it counts. */
function replicas(application: Application, traces: Traces): Leftover[] {
  const {
    row: { name },
    app
  } = application
  const couldEnter = coversApp({ apps: traces.entered }, name)
  if (app.serving === 0 || !(couldEnter || imagesInUse(application, traces).some(isImported))) return []
  const what = couldEnter
    ? 'any files that it copied and processes that it started. Files in volumes remain until "app restore"'
    : 'the stopped replicas that keep its image for a rollback'
  return [{ what: `${name}: ${what}`, command: `hivemind app restart ${name}` }]
}
