/** Debian's nginx as an image that behaves like Docker Hub's `nginx:alpine`: the same paths, port and signal. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { runSystem } from '../support/cleanup.ts'
import { copyPackages } from '../support/debian-root.ts'

const FILES = {
  'etc/nginx/nginx.conf': `user root; pid /var/lib/nginx/pid; error_log stderr; events {}
    http { access_log /dev/stdout; types { text/html html; } server { listen 80; root /usr/share/nginx/html; } }`,
  'usr/share/nginx/html/index.html': '<h1>Welcome to nginx!</h1>\n',
  'var/lib/nginx/.keep': ''
}
const CONFIG = {
  Cmd: ['nginx', '-g', 'daemon off;'],
  Env: ['PATH=/usr/sbin:/usr/bin'],
  ExposedPorts: { '80/tcp': {} },
  StopSignal: 'SIGQUIT'
}

/** @returns the path of an archive as `docker save` writes it */
export function writeNginxImage(directory: string): string {
  const root = join(directory, 'nginx')
  const layer = join(directory, 'layer.tar')
  const image = join(directory, 'nginx.tar')
  copyPackages(root, ['nginx'])
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  runSystem('tar', '--create', '--file', layer, '--directory', root, '.')
  const digest = `sha256:${runSystem('sha256sum', layer).split(' ')[0]}`
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch
  const more = { architecture, os: 'linux', rootfs: { type: 'layers', diff_ids: [digest] } }
  writeFileSync(image, dockerArchive(CONFIG, [readFileSync(layer)], more))
  return image
}
