/** Asks the deployer for which processor the image of each service is to be built or pulled. */
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import type { Project } from '@hivemind/compose'
import { IMAGE_ARCHITECTURES, UNKNOWN_IMAGE } from '@hivemind/contracts'
import type { ArchitectureChoices } from '../../releases/architectures.ts'
import { askDeployer } from '../cluster/requests.ts'
import { isUpgraded } from '../cluster/stored.ts'
import { findImported, type PresentImages } from './cluster-images.ts'

/** By the name of a service. */
export type Architectures = ReadonlyMap<string, string>

/** @throws {HivemindError} HIVE_CLI_REFUSED if no node could run a service */
export async function fetchArchitectures(
  context: Context,
  project: Project,
  present: PresentImages
): Promise<Architectures> {
  if (!(await isUpgraded(await context.client(), IMAGE_ARCHITECTURES))) return new Map()
  const services = project.services.map(({ name, spec, image }) => {
    const fixed = image.kind === 'pull' ? findImported(image.reference, present)?.architecture : undefined
    return {
      // Neither its image nor that of its mounted files exists yet.
      name,
      spec: { ...spec, image: UNKNOWN_IMAGE, files: [] },
      allowed: fixed === undefined ? (image.platforms?.map(({ architecture }) => architecture) ?? []) : [fixed],
      // Files often name a platform for the sake of laptops, while the registry has the image for the nodes too.
      isOptional: image.kind === 'pull' && fixed === undefined
    }
  })
  const input = { name: project.name, services }
  const answer = await askDeployer<ArchitectureChoices>(context, 'app-architectures', input, { reads: true })
  if (answer.refusals.length === 0) return new Map(answer.chosen)
  throw new HivemindError(
    errorOf('HIVE_CLI_REFUSED', answer.refusals.join('; '), {
      hint:
        'Remove "platform" and "build.platforms" from the service, use an image that matches its ' +
        'nodes, or add a matching node.'
    })
  )
}
