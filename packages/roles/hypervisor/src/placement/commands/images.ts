/** `hivemind image`: names images that a hypervisor has, shows and removes them. */
import { setTimeout as delay } from 'node:timers/promises'
import { appOfImage, stockRefusal } from '@hivemind/contracts'
import { coversApp, defineAsk, notFound } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import * as z from 'zod'
import { coversImage, IMAGE_KIND, type Image, imageFields, receiptOf } from '../../shared/image.ts'
import { guestsOf, imageChangeProblem, imageRemovalProblem, neededImageProblem } from '../checks/images.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'
import { type Asks, type Commands, refuse, WRITE_ONE } from './asks.ts'

const name = z.string().min(1).max(63).describe('Name of the image.')

/** Each node tells others the hashes of its images, for which a topic has 32 KiB. */
const IMAGES_MAX = 256
/** How long to wait for the report of the hypervisor that has received an image. */
const RECEIPT_WAIT = { limitMs: 10_000, pollMs: 50 } as const

function find(name: string, { images }: PlacementView): Image {
  const found = images.find(one => one.name === name)
  if (found === undefined) throw notFound(`there is no image "${name}"; hivemind image list shows all`)
  return found
}

const nodesWith = (sha256: string, { hosts }: PlacementView): readonly string[] =>
  [...hosts.values()]
    .filter(({ offer }) => offer?.images.includes(sha256) === true)
    .map(({ name }) => name)
    .sort()

function describeImage(
  { name, format, bytes, sizeMiB, sha256, parameters, source = '', layers = [], volumes = [], architecture }: Image,
  { view, isHolder, caller }: PlacementAskContext
) {
  return {
    name,
    format,
    size: formatSize(bytes),
    disk: sizeMiB === 0 ? '' : formatSize(sizeMiB * 1_048_576),
    nodes: isHolder ? nodesWith(sha256, view) : null,
    guests: caller.scope === undefined ? guestsOf(name, view) : [],
    sha256,
    bytes,
    parameters,
    source,
    layers,
    volumes,
    ...(architecture && { architecture })
  }
}

type Content = Pick<Image, 'sha256' | 'bytes'>

/** Whether a hypervisor has an image. A deployer must have brought it there itself. */
function isReceived(image: Content, { view, caller: { scope } }: PlacementAskContext): boolean {
  const receipt = receiptOf(scope, image)
  return (
    [...view.hosts.values()].some(({ offer }) => offer?.receipts?.includes(receipt)) ||
    (scope === undefined && nodesWith(image.sha256, view).length > 0)
  )
}

async function awaitCopy(image: Content, context: PlacementAskContext): Promise<void> {
  const endMs = performance.now() + RECEIPT_WAIT.limitMs
  while (!isReceived(image, context)) {
    if (performance.now() > endMs)
      throw new Error(`no hypervisor reports having the image ${image.sha256}; import it again. Nothing was changed`)
    await delay(RECEIPT_WAIT.pollMs, undefined, { signal: context.signal })
  }
}

function requireRoom({ view: { images }, caller }: PlacementAskContext): void {
  const own = caller.scope && 1 + images.filter(({ name }) => coversApp(caller.scope, appOfImage(name))).length
  const refusal = stockRefusal({ unit: 'images', all: IMAGES_MAX, used: images.length + 1, own }, caller)
  if (refusal === null) return
  throw new Error(`${refusal}; remove some with: hivemind ${caller.scope === undefined ? 'image' : 'app'} remove`)
}

export const imageAsks: Asks = {
  'image-add': defineAsk(
    z.strictObject({ name, ...imageFields }),
    async ({ name, ...definition }, context) => {
      if (definition.layers !== undefined && definition.format !== 'rootfs') refuse('only a rootfs has layers')
      await context.refresh()
      await awaitCopy(definition, context)
      const {
        view: { images, rows },
        resources
      } = context
      const present = images.find(one => one.name === name)
      if (present === undefined) {
        requireRoom(context)
        await resources.create(IMAGE_KIND, name, { definition })
      } else {
        refuse(imageChangeProblem({ id: present.id, name, definition }, context.view))
        if (!context.caller.isAdmin) refuse(neededImageProblem({ id: present.id, name, definition }, context.view))
        const row = rows.get(present.id)
        if (row !== undefined) await resources.change(row, { definition })
      }
      return describeImage(find(name, context.view), context)
    },
    {
      needs: 'operator',
      ownNode: true,
      audit: ({ name }) => name,
      scoped: { app: ({ name }) => appOfImage(name) },
      stricter: { needs: 'admin', about: 'with a disk or a kernel', when: ({ format }) => format !== 'rootfs' }
    }
  ),
  'image-list': defineAsk(
    z.strictObject({}),
    (_, context) =>
      context.view.images
        .filter(image => coversImage(context.caller.scope, image))
        .map(image => describeImage(image, context))
        .sort((one, other) => (one.name < other.name ? -1 : 1)),
    { fromLog: true, scoped: { app: null } }
  ),
  'image-show': defineAsk(
    z.strictObject({ name }),
    ({ name }, context) => describeImage(find(name, context.view), context),
    { fromLog: true }
  ),
  'image-remove': defineAsk(
    z.strictObject({ name }),
    async ({ name }, context) => {
      await context.refresh()
      const { id } = find(name, context.view)
      refuse(imageRemovalProblem(name, context.view))
      const row = context.view.rows.get(id)
      if (row !== undefined) await context.resources.remove(row)
      return { name, state: 'removed' }
    },
    WRITE_ONE
  )
}

export const imageCommands: Commands = {
  'image list': {
    about: 'List images: their size as a file and as a disk, and the nodes that have them.',
    columns: ['name', 'format', 'size', 'disk', 'nodes', 'guests'],
    examples: ['hivemind image list']
  },
  'image show': { about: 'Show an image.', arguments: ['name'], examples: ['hivemind image show debian-12'] },
  'image remove': {
    about: 'Remove an image that no guest or application uses.',
    arguments: ['name'],
    columns: ['name', 'state'],
    examples: ['hivemind image remove debian-12']
  }
}
