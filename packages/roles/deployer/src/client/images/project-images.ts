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
import {
  type AppStatus,
  type CompiledApplication,
  fitsArchitecture,
  imageNameOf,
  needsAdmin,
  UNKNOWN_IMAGE
} from '@hivemind/contracts'
import { fetchStatus, NOT_ORDERED } from '../cluster/requests.ts'
import { fitToCluster } from '../cluster/stored.ts'
import { type Architectures, fetchArchitectures } from './architectures.ts'
import { buildImage, saveImage } from './builder.ts'
import { type Builder, chooseBuilder } from './builder-choice.ts'
import {
  errorOfService,
  findImported,
  findLost,
  findUploaded,
  listImages,
  type NamedImage,
  type PresentImages,
  pullImage,
  uploadArchive,
  uploadLayout
} from './cluster-images.ts'
import { listFiles, type PackedFiles, writeLayout } from './packed-files.ts'

export const pullOption = {
  kind: 'flag',
  about: 'Resolve image tags again. Otherwise an application keeps its current image for each tag.'
} as const

const sourceOf = (image: Build | Pull): string => (image.kind === 'pull' ? image.reference : 'build')
const tagOf = (app: string, service: string, { tag }: Build): string => tag ?? `${app}-${service}`
const keyOf = (value: object): string => JSON.stringify(value)

/**
 * The imported image that a reference means, if the application may use it.
 *
 * @param privileged - a service of the application that needs an admin
 * @throws {HivemindError} HIVE_CLI_REFUSED
 */
function importedOf(
  reference: string,
  present: PresentImages,
  privileged: ProjectService | undefined
): NamedImage | undefined {
  const image = findImported(reference, present)
  if (image === undefined || reference.includes('@') || privileged === undefined) return image
  const { name, sha256 } = image
  throw new HivemindError(
    errorOf(
      'HIVE_CLI_REFUSED',
      `service ${privileged.name} has privileges on its node, and any operator may have imported the image ` +
        `${name}: write ${name}:latest to pull it, or ${name}@sha256:${sha256} if you trust it`
    )
  )
}

export class ProjectImages {
  readonly #project: Project
  readonly #architectures: Architectures
  /** The expected hash of each uploaded, pulled or imported image, by its name. */
  readonly #hashes = new Map<string, string>()
  /** The name of the image in the cluster for each build or pull, by its `#keyOf`. */
  readonly #names = new Map<string, string>()
  /** The files that services mount from the project, by the `keyOf` their paths. */
  readonly #packed = new Map<string, PackedFiles>()
  /** The names of the images that may stay if a build gives them again. */
  readonly #reusable: readonly string[]
  #builder: Builder | undefined

  /** @param running - the services of the application whose images stay */
  constructor(project: Project, present: PresentImages, running: AppStatus['services'], architectures: Architectures) {
    this.#architectures = architectures
    this.#project = project
    const secretFiles = [...project.files, ...project.privateFiles, join(project.directory, '.env')]
    // Services share volumes and passwords. So if one service has rights on its node, no service may get an image
    // that a mere operator could have chosen.
    const privileged = project.services.find(({ spec }) => needsAdmin(spec))
    const inUse = privileged === undefined ? running : []
    this.#reusable = inUse.map(({ image }) => image)
    for (const { name, image, pack } of project.services) {
      if (pack.length > 0 && !this.#packed.has(keyOf(pack))) this.#packed.set(keyOf(pack), listFiles(pack, secretFiles))
      if (image.kind === 'build') continue
      const kept =
        image.always === true
          ? undefined
          : inUse.findLast(
              one =>
                one.imageSource === image.reference &&
                fitsArchitecture(present.get(one.image)?.architecture, architectures.get(name))
            )?.image
      const imported = importedOf(image.reference, present, privileged)
      if (imported !== undefined) this.#names.set(this.#keyOf(name, image), this.#expect(imported))
      else if (kept !== undefined && present.has(kept)) this.#names.set(this.#keyOf(name, image), kept)
    }
  }

  #keyOf(service: string, image: Build | Pull): string {
    return keyOf([image, this.#architectures.get(service)])
  }

  /** Record the hash that the deployer must find under the name of an image. @returns that name */
  #expect({ name, sha256 }: NamedImage): string {
    this.#hashes.set(name, sha256)
    return name
  }

  get hashes(): Record<string, string> {
    return Object.fromEntries(this.#hashes)
  }

  /** The application as the deployer takes it. An image that is not built or pulled yet is `UNKNOWN_IMAGE`. */
  get application(): CompiledApplication {
    const { name: app, services } = this.#project
    return {
      name: app,
      services: services.map(({ name, image, pack, spec, private: secret }) => {
        const files = this.#packed.get(keyOf(pack))
        const found = this.#names.get(this.#keyOf(name, image))
        const images = { image: found ?? UNKNOWN_IMAGE, imageSource: sourceOf(image) }
        const filesImage = files === undefined ? {} : { filesImage: imageNameOf(app, files.sha256) }
        return { name, spec: { ...spec, ...images, ...filesImage }, private: secret }
      })
    }
  }

  get notes(): readonly string[] {
    const paths = [...this.#packed.values()].flatMap(({ leftOut }) => leftOut)
    const names = [...new Set(paths)].map(path => relative(this.#project.directory, path))
    const overruled = this.#project.services.filter(
      ({ name, image }) =>
        image.kind === 'pull' &&
        image.platforms?.every(({ architecture }) => architecture !== this.#architectures.get(name))
    )
    return [
      ...(names.length === 0 ? [] : [`left out of mounted folders: ${names.join(', ')}`]),
      ...overruled.map(
        ({ name }) =>
          `the "platform" of ${name} is not used: its image is for ` +
          [this.#architectures.get(name), 'the processor of its nodes'].filter(Boolean).join(', ')
      )
    ]
  }

  /** Build, pull and upload all that the cluster lacks. @param builder - the user's choice, if any */
  async provide(context: Context, builder: string | undefined): Promise<void> {
    const { name: app, services, directory } = this.#project
    for (const { name, image } of services) {
      const key = this.#keyOf(name, image)
      if (this.#names.has(key)) continue
      const provided =
        image.kind === 'pull'
          ? await this.#pull(context, name, image)
          : await this.#build(context, name, image, builder)
      this.#names.set(key, this.#expect(provided))
    }
    for (const files of this.#packed.values()) {
      // Upload them even if the name exists, because an operator may have given that name to other files.
      const name = imageNameOf(app, files.sha256)
      context.progress.step('uploading project files')
      await inWorkDirectory(directory, async work => {
        writeLayout(files, work)
        this.#expect(await uploadLayout(context, name, work))
      })
    }
  }

  async #pull(context: Context, service: string, { reference }: Pull): Promise<NamedImage> {
    context.progress.step(`pulling ${reference}`)
    const pulled = await pullImage(context, this.#project.name, reference, this.#architectures.get(service)).catch(
      error => {
        throw errorOfService(error, service, reference)
      }
    )
    context.progress.done(`pulled ${reference}`)
    return pulled
  }

  async #build(context: Context, service: string, build: Build, wanted: string | undefined): Promise<NamedImage> {
    const {
      progress,
      io: { env }
    } = context
    const { name: app, directory, services } = this.#project
    const tags = services.flatMap(({ name, image }) => (image.kind === 'build' ? [tagOf(app, name, image)] : []))
    this.#builder ??= await chooseBuilder(wanted, tags, env)
    const builder = this.#builder
    const architecture = this.#architectures.get(service)
    return await inWorkDirectory(directory, async work => {
      progress.step(`building ${service} with ${builder}`)
      const job = { app, build, tag: tagOf(app, service, build), work, architecture }
      const { id, fingerprint } = await buildImage(context, builder, job)
      const source = `build:${fingerprint}`
      const kept = await findUploaded(context, this.#reusable, source)
      const image =
        kept ??
        (await uploadArchive(context, app, await saveImage(context, builder, id, work), architecture, source).catch(
          error => {
            throw errorOfService(error, service, job.tag)
          }
        ))
      progress.done(`built ${service}${kept === undefined ? '' : ': the cluster has this image'}`)
      return image
    })
  }
}

async function inWorkDirectory<Result>(beside: string, use: (work: string) => Promise<Result>): Promise<Result> {
  const work = temporaryDirectory('apply', beside)
  try {
    return await use(work)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/** A node that has just started reports no images yet. So an image counts as lost only if its services are down too. */
export function unservedImages(
  services: ReadonlyArray<Pick<AppStatus['services'][number], 'image' | 'ready' | 'wanted' | 'state'>>
): string[] {
  const lasting = services.filter(({ state }) => state !== 'finished')
  return [...Map.groupBy(lasting, ({ image }) => image)]
    .filter(([, users]) => users.every(({ ready }) => ready === 0) && users.some(({ wanted }) => wanted > 0))
    .map(([image]) => image)
}

/** @param pull - whether tags are looked up again */
export async function findImages(context: Context, project: Project, pull: boolean): Promise<ProjectImages> {
  const [fitted, present, status] = await withRetries(
    context,
    NOT_ORDERED,
    async () =>
      await Promise.all([
        fitToCluster(context, project),
        listImages(context),
        pull ? null : fetchStatus(context, project.name)
      ])
  )
  const architectures = await withRetries(
    context,
    NOT_ORDERED,
    async () => await fetchArchitectures(context, fitted, present)
  )
  // The image of a first release that has failed may have been repaired under its tag.
  const running = status === null || status.state === 'failed' ? [] : status.services
  const lost = await findLost(context, unservedImages(running))
  return new ProjectImages(
    fitted,
    present,
    running.filter(({ image }) => !lost.includes(image)),
    architectures
  )
}
