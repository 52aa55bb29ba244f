/** Applications with one service `web`, which serves and writes files. Their images are made of busybox. */
import { readFileSync } from 'node:fs'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import type { CommandResult, Site } from '../rig/index.ts'

/** Import an image that has the file `/data/seed`, and declares these `VOLUME`s. */
export async function importImage(site: Site, name: string, volumes: readonly string[] = []): Promise<void> {
  const config = {
    Cmd: ['/bin/sh', '-c', 'trap exit TERM; while :; do sleep 0.1; done'],
    Volumes: Object.fromEntries(volumes.map(path => [path, {}]))
  }
  const archive = dockerArchive(config, [
    [
      { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
      { type: 'link', name: 'bin/sh', text: 'busybox' },
      { type: 'link', name: 'linked', text: '/data' },
      { type: 'file', name: 'data/seed', text: 'of the image\n' },
      { type: 'file', name: 'tmp/.keep', text: '' }
    ]
  ])
  await site.run('image import', name, site.write(`${name}.tar`, archive))
}

/** Apply a project whose folder `./data` has the file `seed`. @param web - the keys of its service */
export async function applyWeb(site: Site, app: string, web: object, ...words: string[]): Promise<CommandResult> {
  site.write(`projects/${app}/data/seed`, 'of the project\n')
  const project = { name: app, services: { web: { stop_grace_period: '1s', ...web } }, volumes: { data: {} } }
  return await site.try('apply --yes -f', site.write(`projects/${app}/compose.yaml`, JSON.stringify(project)), ...words)
}

export const inWeb = async (site: Site, app: string, script: string): Promise<string> =>
  await site.run('app exec', app, 'web', '--', '/bin/sh', '-c', script)

/** The directories that `files-kept` problems name for an application. */
export async function keptDirectories(site: Site, app: string): Promise<string[]> {
  const problems = await site.living.problems('files-kept')
  return problems.flatMap(({ object, cause }) =>
    object === `app/${app}/web` ? (/those files in (\S+) until/.exec(cause)?.[1] ?? []) : []
  )
}
