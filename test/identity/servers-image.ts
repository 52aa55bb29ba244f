/** An image with Debian's php-fpm and RabbitMQ. The packages are fetched on first use, and are not installed. */
import { appendFileSync, copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runSystem } from '../rig/cleanup.ts'
import { copyPackages } from '../rig/fixtures/images/debian-root.ts'
import { writeImage } from '../rig/fixtures/images/image-archive.ts'
import { unpackPackages } from '../rig/programs/debian-packages.ts'

const ERLANG = 'base asn1 crypto eldap inets mnesia os-mon public-key runtime-tools ssl syntax-tools tools xmerl'
const LIBRARIES = `acl1 apparmor1 argon2-1 c6 cap2 gcc-s1 gcrypt20 gpg-error0 icu72 lz4-1 lzma5 pcre2-8-0 popt0
  rabbitmq4 sodium23 ssl3 stdc++6 systemd0 tinfo6 xml2 zstd1`
const PACKAGES = [
  'rabbitmq-server',
  'amqp-tools',
  'php8.2-fpm',
  'tzdata',
  'zlib1g',
  ...ERLANG.split(' ').map(name => `erlang-${name}`),
  ...LIBRARIES.split(/\s+/).map(name => `lib${name}`)
]

const ENVIRONMENT = [
  'PATH=/usr/sbin:/usr/bin',
  'HOME=/var/lib/rabbitmq',
  'RABBITMQ_LOGS=-',
  // Erlang would otherwise keep all cores busy while it waits.
  'RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none'
]

export function writeServersImage(archive: string): void {
  const root = `${archive}.root`
  copyPackages(root, [])
  const copy = 'tar -c -C "$0" --exclude=./usr/share/doc --exclude=gconv . | tar -x -C "$1" --keep-directory-symlink'
  runSystem('sh', '-c', copy, fetchServers(), root)
  appendFileSync(join(root, 'etc/passwd'), 'www-data:x:33:33::/:/bin/sh\n')
  copyFileSync(
    join(import.meta.dirname, '../rig/fixtures/images/entry-points/php-fpm.conf'),
    join(root, 'etc/php-fpm.conf')
  )
  copyFileSync(join(import.meta.dirname, 'project/index.php'), join(root, 'index.php'))
  writeImage(archive, root, { Env: ENVIRONMENT })
  rmSync(root, { recursive: true })
}

/** Call this before `enterOwnNetwork`, after which no mirror can be reached. */
export const fetchServers = (): string => unpackPackages('bookworm', PACKAGES)
