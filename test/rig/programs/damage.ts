/** Damages objects of a repository on an `S3Server`, and chooses the restic that agents run. Starts curl and restic. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { type ResticAccess, restic } from '@hivemind/system/restic'
import { NEW_RESTIC } from '../../../scripts/setup/conda.js'
import { S3_KEYS } from './s3.ts'

export { NEW_RESTIC }

export const OBJECTS = ['config', 'keys', 'index', 'snapshots', 'tree', 'data'] as const
export const HARMS = ['changed', 'shortened', 'removed'] as const
export const RESTICS = ['of the system', '0.18'] as const

export const newResticUnavailable = (): string | false =>
  !existsSync(NEW_RESTIC) && 'needs restic 0.18, which npm run test:long installs with micromamba'

/** Roles have a fixed `PATH`. With this prefix an agent has mounts of its own, and finds `directory` at its start. */
export const withPrograms = (directory: string): string[] => [
  'unshare',
  '--mount',
  '--propagation=slave',
  'sh',
  '-c',
  'mount --bind "$0" /usr/local/sbin && exec "$@"',
  directory
]

/** @returns what switches this process to another restic, and also agents that run `withPrograms` */
export function resticSwitch(directory: string): (which: (typeof RESTICS)[number]) => void {
  mkdirSync(directory)
  process.env['PATH'] = `${directory}:${process.env['PATH']}`
  return which => {
    rmSync(join(directory, 'restic'), { force: true })
    if (which === '0.18') symlinkSync(NEW_RESTIC, join(directory, 'restic'))
  }
}

const request = (words: readonly string[], input: Buffer = Buffer.alloc(0)): Buffer =>
  execFileSync(
    'curl',
    [
      '--silent',
      '--fail',
      '--aws-sigv4',
      'aws:amz:us-east-1:s3',
      '--user',
      Object.values(S3_KEYS).join(':'),
      '--header',
      'x-amz-content-sha256: UNSIGNED-PAYLOAD',
      '--header',
      'content-type: application/octet-stream',
      ...words
    ],
    { input, maxBuffer: 2 ** 28 }
  )

interface Pack {
  readonly id: string
  readonly blobs: ReadonlyArray<{ readonly type: string }>
}

/** The paths of all objects of a type. */
async function pathsOf(access: ResticAccess, type: (typeof OBJECTS)[number]): Promise<readonly string[]> {
  if (type === 'config') return [type]
  const isPack = type === 'tree' || type === 'data'
  const ids = (await restic(access, ['list', '--no-lock', isPack ? 'index' : type])).trim().split('\n')
  if (!isPack) return ids.map(id => `${type}/${id}`)
  const packs: Pack[] = []
  for (const id of ids) packs.push(...JSON.parse(await restic(access, ['cat', '--no-lock', 'index', id])).packs)
  return packs.filter(({ blobs }) => blobs[0]?.type === type).map(({ id }) => `data/${id.slice(0, 2)}/${id}`)
}

/** Harm up to `count` objects of a type. A change flips one bit. */
export async function damage(
  access: ResticAccess,
  type: (typeof OBJECTS)[number],
  harm: (typeof HARMS)[number],
  count = 1
): Promise<void> {
  const paths = await pathsOf(access, type)
  assert.notEqual(paths.length, 0)
  for (const path of paths.slice(0, count)) {
    const url = `${access.repository.replace('s3:', '').replace('@', '%40')}/${path}`
    const content = request([url])
    const middle = content.length >> 1
    content.writeUInt8(content.readUInt8(middle) ^ 1, middle)
    if (harm === 'removed') request(['--request', 'DELETE', url])
    else
      request(
        ['--request', 'PUT', '--data-binary', '@-', url],
        harm === 'changed' ? content : content.subarray(0, middle)
      )
  }
}
