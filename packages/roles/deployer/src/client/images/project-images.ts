/**
 * Finds the image in the cluster for each service of a project. `plan` uses only the images that are there already, and
 * `apply` also builds, pulls and uploads the others.
 */
import { rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, temporaryDirectory } from '@hivemind/command'
import { withRetries } from '@hivemind/command/roles'
import type { Build, Project, ProjectService, Pull } from '@hivemind/compose'
import { type AppStatus, type CompiledApplication, imageNameOf, needsAdmin, UNKNOWN_IMAGE } from '@hivemind/contracts'
import { fitToCluster } from '../cluster/compat.ts'
import { fetchStatus, NOT_ORDERED } from '../cluster/requests.ts'
import { buildImage, chooseBuilder } from './builder.ts'
import { listImages, type NamedImage, pullImage, uploadArchive, uploadLayout } from './cluster-images.ts'
import { listFiles, type PackedFiles, writeLayout } from './packed-files.ts'

export const pullOption = {
  kind: 'flag', about: 'Look up the tags of images again. Without it, an application keeps the image that it has for a tag.'
} as const

const sourceOf = (image: Build | Pull): string => image.kind === 'pull' ? image.reference : 'build'
const keyOf = (value: object): string => JSON.stringify(value)

/**
 * The imported image that a reference means, if there is one.
 *
 * @param privileged - a service of the application that needs an admin
 * @throws {HivemindError} HIVE_CLI_REFUSED
 */
function importedOf (
  reference: string, present: ReadonlyMap<string, string>, privileged: ProjectService | undefined
): NamedImage | undefined {
  const [name = '', digest] = reference.split('@sha256:')
  const sha256 = present.get(name)
  if (sha256 === undefined || (digest ?? sha256) !== sha256) return undefined
  if (digest !== undefined || privileged === undefined) return { name, sha256 }
  throw new HivemindError(errorOf('HIVE_CLI_REFUSED', `service ${privileged.name} gets rights on its node, and any ` +
    `operator may have imported the image ${name}: write ${name}:latest to pull it, or ${name}@sha256:${sha256} if ` +
    'you trust it'))
}

export class ProjectImages {
  readonly #project: Project
  /** The expected hash of each uploaded, pulled or imported image, by its name. */
  readonly #hashes = new Map<string, string>()
  /** The name of the image in the cluster for each build or pull, by its `keyOf`. */
  readonly #names = new Map<string, string>()
  /** The files that services mount from the project, by the `keyOf` their paths. */
  readonly #packed = new Map<string, PackedFiles>()

  /** @param running - the services of the application whose images stay */
  constructor (project: Project, present: ReadonlyMap<string, string>, running: AppStatus['services']) {
    this.#project = project
    const secretFiles = [...project.files, ...project.privateFiles, join(project.directory, '.env')]
    // Services share volumes and passwords. So if one service has rights on its node, no service may get an image
    // that a mere operator could have chosen.
    const privileged = project.services.find(({ spec }) => needsAdmin(spec))
    const inUse = new Map(privileged === undefined ? running.map(({ imageSource, image }) => [imageSource, image]) : [])
    for (const { image, pack } of project.services) {
      if (pack.length > 0 && !this.#packed.has(keyOf(pack)))
        this.#packed.set(keyOf(pack), listFiles(pack, secretFiles))
      if (image.kind === 'build') continue
      const kept = image.always === true ? undefined : inUse.get(image.reference)
      const imported = importedOf(image.reference, present, privileged)
      if (imported !== undefined) this.#names.set(keyOf(image), this.#expect(imported))
      else if (kept !== undefined && present.has(kept)) this.#names.set(keyOf(image), kept)
    }
  }

  /** Record the hash that the deployer must find under the name of an image. @returns that name */
  #expect ({ name, sha256 }: NamedImage): string {
    this.#hashes.set(name, sha256)
    return name
  }

  get hashes (): Record<string, string> { return Object.fromEntries(this.#hashes) }

  /** The application as the deployer takes it. An image that is not built or pulled yet is `UNKNOWN_IMAGE`. */
  get application (): CompiledApplication {
    const { name: app, services } = this.#project
    return {
      name: app,
      services: services.map(({ name, image, pack, spec, private: secret }) => {
        const files = this.#packed.get(keyOf(pack))
        const images = { image: this.#names.get(keyOf(image)) ?? UNKNOWN_IMAGE, imageSource: sourceOf(image) }
        const filesImage = files === undefined ? {} : { filesImage: imageNameOf(app, files.sha256) }
        return { name, spec: { ...spec, ...images, ...filesImage }, private: secret }
      })
    }
  }

  get notes (): readonly string[] {
    const paths = [...this.#packed.values()].flatMap(({ leftOut }) => leftOut)
    const names = [...new Set(paths)].map(path => relative(this.#project.directory, path))
    return names.length === 0 ? [] : [`left out of mounted folders: ${names.join(', ')}`]
  }

  /** Build, pull and upload all that the cluster lacks. @param builder - by default the first that is installed */
  async provide (context: Context, builder: string | undefined): Promise<void> {
    const { name: app, services, directory } = this.#project
    for (const service of services) {
      if (!this.#names.has(keyOf(service.image)))
        this.#names.set(keyOf(service.image), await this.#provideImage(context, service, builder))
    }
    for (const files of this.#packed.values()) {
      // Upload them even if the name exists, because an operator may have given that name to other files.
      const name = imageNameOf(app, files.sha256)
      context.progress.step('uploading files of the project')
      await inWorkDirectory(directory, async work => {
        writeLayout(files, work)
        this.#expect(await uploadLayout(context, name, work))
      })
    }
  }

  async #provideImage (
    context: Context, { name, image }: ProjectService, builder: string | undefined
  ): Promise<string> {
    const { progress, io: { env } } = context
    const { name: app, directory } = this.#project
    if (image.kind === 'pull') {
      progress.step(`pulling ${image.reference}`)
      const pulled = await pullImage(context, app, image.reference)
      progress.done(`pulled ${image.reference}`)
      return this.#expect(pulled)
    }
    return await inWorkDirectory(directory, async work => {
      progress.step(`building ${name}`)
      const job = { build: image, tag: image.tag ?? `${app}-${name}`, work }
      const archive = await buildImage(context, chooseBuilder(builder, env['PATH']), job)
      const built = await uploadArchive(context, app, archive)
      progress.done(`built ${name}`)
      return this.#expect(built)
    })
  }
}

async function inWorkDirectory<Result> (beside: string, use: (work: string) => Promise<Result>): Promise<Result> {
  const work = temporaryDirectory('apply', beside)
  try { return await use(work) } finally { rmSync(work, { recursive: true, force: true }) }
}

/** @param pull - whether tags are looked up again */
export async function findImages (context: Context, project: Project, pull: boolean): Promise<ProjectImages> {
  const [fitted, present, status] = await withRetries(context, NOT_ORDERED, async () =>
    await Promise.all([
      fitToCluster(context, project), listImages(context), pull ? null : fetchStatus(context, project.name)
    ]))
  // The image of a first release that has failed may have been repaired under its tag.
  return new ProjectImages(fitted, present, status === null || status.state === 'failed' ? [] : status.services)
}
