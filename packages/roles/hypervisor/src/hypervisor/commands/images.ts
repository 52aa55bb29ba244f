/**
 * The part of `hivemind image import` and `image pull` that brings an image to one hypervisor, and the ask through
 * which a client uploads files. `placement` then writes the image's resource.
 */
import { readFile } from 'node:fs/promises'
import { getCACertificates } from 'node:tls'
import { architectureName } from '@hivemind/contracts'
import { type Ask, type AskContext, type CommandInput, defineAsk, isGranted } from '@hivemind/role'
import * as z from 'zod'
import { recordedFacts } from '../../stored.ts'
import type { Config } from '../config.ts'
import type { ImageStore } from '../images/image-store.ts'
import { pullImage, type RegistryAccess } from '../images/registry/client.ts'
import { credentialsFor, REGISTRY_SECRET } from '../images/registry/credentials.ts'
import { ManifestCache } from '../images/registry/manifest-cache.ts'
import { defaultName, parseReference, registryName } from '../images/registry/reference.ts'
import { PART_BYTES, type Uploads, withProgress } from '../images/sources/client-files.ts'
import { isFile } from '../images/sources/import.ts'
import { uploadImage } from '../images/sources/upload.ts'
import type { View } from '../view.ts'

type Store = Pick<ImageStore, 'import' | 'make'>
type ImageAsk = Ask<Config, View>
type ImageContext = AskContext<Config, View>

const IMAGE_MAX_MIB = 32_768

const name = z
  .string()
  .regex(/^[a-zA-Z0-9][\w.-]{0,62}$/, 'expected letters, digits, dots and dashes')
  .describe('Name of the image.')
const parameters = z
  .string()
  .max(1_024)
  .regex(/^[\x20-\x7e]*$/, 'expected one line of ASCII')
  .optional()
  .describe('For a kernel: its parameters.')
const tag = z.string().max(512).optional().describe('Image to import, if the archive or layout contains several.')
const architecture = architectureName
  .optional()
  .describe('CPU architecture of the image, amd64 or arm64; defaults to the architecture of the node that fetches it.')

const importInput = z.strictObject({
  name,
  file: z.string().max(4_096).optional().describe('File, directory with an OCI layout, or URL.'),
  initrd: z.string().max(4_096).optional().describe('For a kernel: its initial RAM disk file.'),
  parameters,
  tag,
  sha256: z
    .string()
    .regex(/^[0-9a-fA-F]{64}$/, 'expected 64 hexadecimal digits')
    .optional()
    .describe('Expected SHA-256 of the file.'),
  demo: z
    .boolean()
    .default(false)
    .describe("Build a small demo image from this node's kernel and BusyBox instead of a file.")
})
const uploadInput = z.strictObject({
  name,
  parameters,
  tag,
  content: z.enum(['archive', 'layout', 'any']),
  hasInitrd: z.boolean().default(false),
  anyPlatform: z.boolean().default(false),
  architecture
})
const pullInput = z.strictObject({
  reference: z.string().max(512).describe('As for docker pull: `nginx:1.27`, `example.org:5000/team/app@sha256:…`.'),
  name: name
    .optional()
    .describe('Name of the image; by default the last path segment and the tag, such as `nginx-1.27`.'),
  architecture
})

const readsFile = ({ file = '', initrd = '' }: z.output<typeof importInput>): boolean =>
  initrd !== '' || (file !== '' && isFile(file))

const bytesMaxOf = ({ imageMaxMiB = IMAGE_MAX_MIB }: Config): number => imageMaxMiB * 1_048_576

/**
 * A deployer's token may bring any image, because the image belongs to no application yet. `placement` checks the
 * token's scope when it gives the image a name.
 */
const BRINGS = { needs: 'operator', ownNode: true, scoped: { app: null } } as const

const importAsk = (store: Store): ImageAsk =>
  defineAsk(
    importInput,
    ({ name, file = '', demo, initrd = '', parameters = '', sha256 = '', tag = '' }, { signal }) => {
      if (demo === (file !== '')) throw new Error('expected either a file or URL, or --demo')
      if (tag !== '') throw new Error('--tag is for a tar archive or an OCI layout on your local machine')
      const request = { source: file, initrd, parameters, sha256 }
      return withProgress(async say => ({
        name,
        ...(await store.import(request, signal, text => say(`${name}: ${text}`)))
      }))
    },
    {
      // The node reads a file or a URL as root, and parses a disk with qemu-img.
      local: true,
      needs: 'admin',
      ownNode: true,
      stricter: { needs: 'root', about: 'with a file', when: readsFile },
      audit: ({ name }) => name
    }
  )

/** `image import` uses this ask for a file on the client's machine. */
const uploadAsk = (store: Store, uploads: Uploads): ImageAsk =>
  defineAsk(
    uploadInput,
    ({ name, parameters = '', tag = '', ...rest }, { signal, config, caller, view }: ImageContext) => {
      const request = { ...rest, parameters, tag, bytesMax: bytesMaxOf(config) }
      return uploads.during(signal, async (read, say) => {
        const facts = await store.make(async tools => await uploadImage(request, read, tools), signal, say, caller)
        return { name, ...recordedFacts(facts, view.recordsArchitectures) }
      })
    },
    {
      ...BRINGS,
      audit: ({ name }) => name,
      stricter: { needs: 'admin', about: 'with a disk or a kernel', when: ({ content }) => content === 'any' }
    }
  )

const pullAsk = (store: Store, manifests: ManifestCache): ImageAsk =>
  defineAsk(
    pullInput,
    (input, context: ImageContext) => {
      const reference = parseReference(input.reference)
      const chosen = name.safeParse(input.name ?? defaultName(reference)).data
      if (chosen === undefined) throw new Error('its name is too long for an image; choose one with --name')
      return withProgress(async say => {
        const access = await accessTo(reference.registry, context)
        const request = {
          reference,
          access,
          manifests,
          bytesMax: bytesMaxOf(context.config),
          architecture: input.architecture
        }
        const { signal, caller } = context
        const facts = await store.make(async tools => await pullImage(request, tools), signal, say, caller)
        return { name: chosen, ...recordedFacts(facts, context.view.recordsArchitectures) }
      })
    },
    { ...BRINGS, audit: ({ reference }) => reference }
  )

async function accessTo(registry: string, { config, secret, caller }: ImageContext): Promise<RegistryAccess> {
  const { plainHttp = false, caFile } =
    Object.entries(config.registries ?? {}).find(([host]) => registryName(host) === registry)?.[1] ?? {}
  const credentials = async (): Promise<string | null> => {
    if (!isGranted(caller.scope, 'registries')) return null
    try {
      return await credentialsFor(registry, await secret(REGISTRY_SECRET))
    } catch (error) {
      if ((error as { readonly code?: string }).code === 'HIVE_SECRET_UNKNOWN') return null
      throw error
    }
  }
  if (caFile === undefined) return { plainHttp, credentials }
  return { plainHttp, credentials, ca: [...getCACertificates(), await readFile(caFile, 'utf8')] }
}

export const imageAsks = (store: Store, uploads: Uploads): Readonly<Record<string, ImageAsk>> => ({
  'image-import': importAsk(store),
  'image-upload': uploadAsk(store, uploads),
  'image-pull': pullAsk(store, new ManifestCache())
})

const ADD = { columns: ['name', 'format', 'size', 'sha256'], next: { role: 'placement', ask: 'image-add' } }

export const imageCommands: Readonly<Record<string, CommandInput>> = {
  'image import': {
    ...ADD,
    about: 'Import an image for guests from a file, an OCI layout or a URL.',
    details:
      'It can be a disk (qcow2, raw, VMDK, VDI, VHD, VHDX), an archive of files for containers (tar, docker save, ' +
      'OCI), or a Linux kernel, optionally compressed with gzip, bzip2, xz or zstd. A file on your machine is ' +
      'uploaded, skipping layers that the cluster already has. Operators may upload container images; other images ' +
      'require an admin. A guest that boots a kernel gets its address in the ip= parameter. A gzip or zstd archive ' +
      'is first decompressed into $TMPDIR. An archive from a URL, or compressed with xz or bzip2, shares no layers ' +
      'with other images.',
    arguments: ['name', 'file'],
    paths: ['file', 'initrd'],
    examples: [
      'hivemind image import debian-12 /srv/debian-12-genericcloud-amd64.qcow2',
      'hivemind image import tools tools.tar.gz',
      'hivemind image import app ./layout --tag v2',
      'hivemind image import rescue vmlinuz --initrd initrd.img --parameters "console=ttyS0"',
      'hivemind image import tiny --demo'
    ]
  },
  'image pull': {
    ...ADD,
    about: 'Pull a container image from a registry.',
    details:
      'One hypervisor pulls the layers that the cluster lacks, and the others fetch them from it. The image does not ' +
      `change when the tag is updated. Passwords come from the secret ${REGISTRY_SECRET}.`,
    arguments: ['reference'],
    examples: ['hivemind image pull nginx:1.27', 'hivemind image pull example.org:5000/team/app:v2 --name app-2']
  }
}

const part = z.strictObject({
  id: z.uuid(),
  content: z
    .string()
    .max(2 * PART_BYTES)
    .nullable()
})

/** The random id authorises a part: only the client whose upload is running knows it. */
export const uploadPartAsk = (uploads: Uploads): Ask =>
  defineAsk(part, ({ id, content }) => uploads.receive(id, content), {
    local: true,
    needs: 'operator',
    ownNode: true,
    scoped: { app: null },
    audit: false
  })
