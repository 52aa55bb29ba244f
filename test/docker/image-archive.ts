/** Packs a folder as an image that Docker, skopeo and hivemind read. A builder would copy it several times. */
import { createHash } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { runSystem } from '../support/cleanup.ts'

/** @param config - as in https://github.com/opencontainers/image-spec/blob/main/config.md */
export function writeImage(archive: string, root: string, config: object): void {
  const path = `${archive}.layer`
  const attributes = ['--numeric-owner', '--xattrs', '--xattrs-include=security.capability']
  runSystem('tar', '--create', ...attributes, '--pax-option=delete=atime,delete=ctime', '-f', path, '-C', root, '.')
  const layer = readFileSync(path)
  rmSync(path)
  const rootfs = { type: 'layers', diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`] }
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch
  writeFileSync(archive, dockerArchive(config, [layer], { os: 'linux', architecture, rootfs }))
}
