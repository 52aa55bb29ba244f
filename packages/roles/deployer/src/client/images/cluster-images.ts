/**
 * Lists the images of the cluster, and adds those of an application by a pull or an upload. The name of such an image
 * is derived from its content, so a name never comes to mean another image.
 */
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { crossChecked, isTransient, lastValue, sendCommand, withRetries } from '@hivemind/command/roles'
import type { OfferedFiles } from '@hivemind/command/uploads'
import { architectureName, imageNameOf } from '@hivemind/contracts'
import type { TokenScope } from '@hivemind/role'
import { NOT_ORDERED } from '../cluster/requests.ts'

const IMAGE_FAILURES = ['HIVE_ROLE_DECLINED', 'HIVE_ROLE_INCOMPLETE']

/** What a hypervisor says about an image that it has received. */
interface Received {
  readonly sha256: string
}

export interface NamedImage extends Received {
  readonly name: string
  readonly architecture?: string | undefined
}

/** The images for containers, by name. */
export type PresentImages = ReadonlyMap<string, NamedImage>

/** The imported image that a reference means, if there is one. */
export function findImported(reference: string, present: PresentImages): NamedImage | undefined {
  const [name = '', digest] = reference.split('@sha256:')
  const image = present.get(name)
  return digest === undefined || digest === image?.sha256 ? image : undefined
}

export async function listImages(context: Context): Promise<PresentImages> {
  const client = await context.client()
  if ((await client.call('access-show')).item.scope !== undefined) return await listOwnImages(context)
  const { items } = await client.call('resource-list', { query: { kind: 'image' } })
  return new Map(
    items
      .filter(({ definition }) => definition['format'] === 'rootfs')
      .map(({ name, definition: { sha256, architecture } }) => [
        name,
        { name, sha256: String(sha256), architecture: architectureName.safeParse(architecture).data }
      ])
  )
}

interface ListedImage extends NamedImage {
  readonly format: string
  readonly source?: string
  /** The nodes that have it; null if that is unknown. */
  readonly nodes: readonly string[] | null
}

/** A token with the permission `deployer` cannot read resources, so `placement` lists the images that it may use. */
async function listOwnImages(context: Context): Promise<ReadonlyMap<string, ListedImage>> {
  const reply = await (await context.client()).askRole({ role: 'placement', ask: 'image-list', reads: true })
  const images = (await lastValue(reply, 'placement', context)) as readonly ListedImage[]
  return new Map(images.filter(({ format }) => format === 'rootfs').map(image => [image.name, image]))
}

/** The one among the named images that was uploaded with this source, unless the nodes have lost it. */
export async function findUploaded(
  context: Context,
  names: readonly string[],
  source: string
): Promise<NamedImage | undefined> {
  if (names.length === 0) return undefined
  const images = await withRetries(context, NOT_ORDERED, async () => await listOwnImages(context))
  return names.map(name => images.get(name)).find(image => image?.source === source && (image.nodes?.length ?? 0) > 0)
}

/** Those of the named images that no node has, as after the loss of the only one. */
export async function findLost(context: Context, names: readonly string[]): Promise<readonly string[]> {
  if (names.length === 0) return []
  const images = await withRetries(context, NOT_ORDERED, async () => await listOwnImages(context))
  return names.filter(name => images.get(name)?.nodes?.length === 0)
}

export async function pullImage(
  context: Context,
  app: string,
  reference: string,
  architecture: string | undefined
): Promise<NamedImage> {
  try {
    const input = { reference, ...(architecture && { architecture }) }
    return await receive(context, 'image-pull', input, undefined, sha256 => ({ name: imageNameOf(app, sha256) }))
  } catch (error) {
    if (!(error instanceof HivemindError) || !IMAGE_FAILURES.includes(error.code)) throw error
    const { scope } = (await (await context.client()).call('access-show')).item
    throw new HivemindError({ ...error.details, hint: grantHint(reference, scope) ?? error.hint })
  }
}

/** A hypervisor's refusal names neither the service nor its image, so add them. Other errors stay as they are. */
export function errorOfService(error: unknown, service: string, image: string): unknown {
  if (!(error instanceof HivemindError) || !IMAGE_FAILURES.includes(error.code)) return error
  const hint =
    error.details.issue?.field === 'architecture'
      ? 'Use an image for the nodes\' CPU architecture, shown by "hivemind node show NODE". To keep this image, add a ' +
        'node with its architecture and set the service\'s "platform" to match.'
      : error.hint
  return new HivemindError({ ...error.details, message: `service ${service}, image ${image}: ${error.message}`, hint })
}

/** A token without the grant does not see imported images, so it looks for their names in a registry. */
export function grantHint(reference: string, scope: Pick<TokenScope, 'grants'> | undefined): string | undefined {
  const [name = ''] = reference.split('@')
  if (scope === undefined || scope.grants.includes('images') || /[/:]/.test(name)) return undefined
  return `If ${name} is an imported image, it needs a token that was created with --grant images.`
}

/** Only layers that the cluster lacks are sent. */
export async function uploadArchive(
  context: Context,
  app: string,
  file: string,
  architecture: string | undefined,
  source: string
): Promise<NamedImage> {
  const input = { content: 'archive', ...(architecture && { architecture }) }
  return await receive(context, 'image-upload', input, { file }, sha256 => ({ name: imageNameOf(app, sha256), source }))
}

export const uploadLayout = async (context: Context, name: string, directory: string): Promise<NamedImage> =>
  await receive(context, 'image-upload', { content: 'layout' }, { file: directory }, () => ({ name }))

/** A hypervisor receives the image and reports its hash. `placement` then records it under the name for that hash. */
async function receive(
  context: Context,
  ask: string,
  input: object,
  files: OfferedFiles | undefined,
  recordOf: (sha256: string) => { readonly name: string; readonly source?: string }
): Promise<NamedImage> {
  const request = (ask: string) => ({ name: ask, ask, reads: false, fields: [] })
  // The hypervisor has already asked the registry as often as that allows.
  const isWorthRetry = (error: unknown): boolean =>
    isTransient(error) && !(ask === 'image-pull' && (error as HivemindError).code === 'HIVE_ROLE_INCOMPLETE')
  return await withRetries(
    context,
    NOT_ORDERED,
    async () => {
      const received = (await crossChecked(await context.client(), 'hypervisor', async on => {
        const options = { on, ...(files !== undefined && { files }) }
        const reply = await sendCommand(context, 'hypervisor', request(ask), { ...input, name: 'new' }, options)
        return await lastValue(reply, 'hypervisor', context)
      })) as Received
      const record = recordOf(received.sha256)
      await sendCommand(context, 'placement', request('image-add'), { ...received, ...record }, { on: undefined })
      return { name: record.name, sha256: received.sha256 }
    },
    isWorthRetry
  )
}
