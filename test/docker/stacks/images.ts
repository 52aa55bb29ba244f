/** Images from the installed packages of Debian, with the users, folders and settings of the official ones. */
import { appendFileSync, cpSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runSystem } from '../../support/cleanup.ts'
import { copyPackages } from '../../support/debian-root.ts'
import { unpackPackages } from '../debian-packages.ts'
import { writeImage } from '../image-archive.ts'

const PATH = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

function addUser(root: string, name: string, id: number): void {
  appendFileSync(join(root, 'etc/passwd'), `${name}:x:${id}:${id}::/:/bin/sh\n`)
  appendFileSync(join(root, 'etc/group'), `${name}:x:${id}:\n`)
}

function addFolders(root: string, id: number, ...paths: readonly string[]): void {
  runSystem('install', '--directory', `--owner=${id}`, `--group=${id}`, ...paths.map(path => join(root, path)))
}

/** @returns the configuration of a server that starts through the entry point of that name */
function addServer(root: string, name: string, port: number, volume?: string): object {
  for (const [from, to] of [
    [`${name}.sh`, 'docker-entrypoint.sh'],
    ['as-user.sh', 'as-user']
  ] as const)
    cpSync(join(import.meta.dirname, 'entry-points', from), join(root, 'usr/local/bin', to))
  const volumes = volume === undefined ? {} : { [volume]: {} }
  return { Entrypoint: ['docker-entrypoint.sh'], ExposedPorts: { [`${port}/tcp`]: {} }, Volumes: volumes }
}

/** Downloads what the cache lacks, so call it before `enterOwnNetwork`. */
export const unpackPhp = (): string =>
  unpackPackages('bookworm', ['php8.2-fpm', 'php8.2-mysql', 'libargon2-1', 'libsodium23'])

/** Each fills a root, and returns the configuration of its image. */
const RECIPES = {
  postgres(root: string): object {
    const version = readdirSync('/usr/lib/postgresql').at(-1)
    const folder = '/var/lib/postgresql/data'
    copyPackages(root, [`postgresql-${version}`, `postgresql-client-${version}`])
    addFolders(root, 999, folder, '/var/run/postgresql')
    cpSync('/usr/share/zoneinfo/Etc/UTC', join(root, 'usr/share/zoneinfo/UTC'))
    // On a terminal, psql waits in this program.
    writeFileSync(join(root, 'bin/pager'), '#!/bin/sh\nexec less\n', { mode: 0o755 })
    const variables = [`${PATH}:/usr/lib/postgresql/${version}/bin`, `PGDATA=${folder}`]
    return { ...addServer(root, 'postgres', 5432, folder), Env: variables, Cmd: ['postgres'], StopSignal: 'SIGINT' }
  },

  mariadb(root: string): object {
    copyPackages(root, ['mariadb-server-core', 'mariadb-client-core'])
    addUser(root, 'mysql', 998)
    addFolders(root, 998, '/var/lib/mysql', '/run/mysqld')
    writeFileSync(join(root, 'etc/my.cnf'), '[mariadbd]\ndatadir=/var/lib/mysql\nskip-name-resolve\n')
    return { ...addServer(root, 'mariadb', 3306, '/var/lib/mysql'), Cmd: ['mariadbd'] }
  },

  wordpress(root: string): object {
    const version = readdirSync('/etc/php').at(-1)
    copyPackages(root, [...['fpm', 'common', 'mysql'].map(name => `php${version}-${name}`), 'tzdata'])
    addUser(root, 'www-data', 33)
    addFolders(root, 33, '/var/www/html')
    const sources = join(root, 'usr/src/wordpress')
    const unpacked = unpackPackages('bookworm', ['wordpress'])
    cpSync(join(unpacked, 'usr/share/wordpress'), sources, { recursive: true, verbatimSymlinks: true })
    rmSync(join(sources, 'wp-config.php'))
    cpSync(join(import.meta.dirname, 'entry-points/php-fpm.conf'), join(root, 'etc/php-fpm.conf'))
    const extensions = ['mysqlnd', 'mysqli', 'ctype'].map(name => `-dextension=${name}`)
    const command = [`php-fpm${version}`, '--fpm-config', '/etc/php-fpm.conf', ...extensions]
    const server = addServer(root, 'wordpress', 9000, '/var/www/html')
    return { ...server, WorkingDir: '/var/www/html', Cmd: command, StopSignal: 'SIGQUIT' }
  },

  php(root: string): object {
    copyPackages(root, ['libacl1', 'libapparmor1', 'libpcre2-8-0', 'libsystemd0', 'libxml2', 'openssl', 'tzdata'])
    cpSync(join(unpackPhp(), 'usr'), join(root, 'usr'), { recursive: true, verbatimSymlinks: true })
    addUser(root, 'www-data', 33)
    cpSync(join(import.meta.dirname, 'entry-points/php-fpm.conf'), join(root, 'etc/php-fpm.conf'))
    const command = ['php-fpm8.2', '--fpm-config', '/etc/php-fpm.conf', '-dextension=mysqlnd', '-dextension=mysqli']
    return { Cmd: command, StopSignal: 'SIGQUIT' }
  },

  redis(root: string): object {
    copyPackages(root, ['redis-tools'])
    // All that the package redis-server adds is this link, and a service.
    symlinkSync('redis-check-rdb', join(root, 'bin/redis-server'))
    addUser(root, 'redis', 997)
    addFolders(root, 997, '/data')
    return { ...addServer(root, 'redis', 6379, '/data'), WorkingDir: '/data', Cmd: ['redis-server'] }
  },

  nginx(root: string): object {
    copyPackages(root, ['nginx'])
    addUser(root, 'nginx', 101)
    addFolders(root, 0, '/var/log/nginx', '/var/lib/nginx', '/etc/nginx/conf.d', '/run')
    symlinkSync('/dev/stdout', join(root, 'var/log/nginx/access.log'))
    symlinkSync('/dev/stderr', join(root, 'var/log/nginx/error.log'))
    cpSync('/etc/nginx/fastcgi.conf', join(root, 'etc/nginx/fastcgi.conf'))
    writeFileSync(
      join(root, 'etc/nginx/nginx.conf'),
      'user nginx;\nerror_log /var/log/nginx/error.log;\nevents {}\nhttp { include conf.d/*.conf; }\n'
    )
    return { ...addServer(root, 'nginx', 80), Cmd: ['nginx', '-g', 'daemon off;'], StopSignal: 'SIGQUIT' }
  },

  perl(root: string): object {
    copyPackages(root, ['perl-base'])
    return { Cmd: ['perl'] }
  }
} as const

export type ImageName = keyof typeof RECIPES

/** The archive exists only once it is complete. */
export function buildImage(name: ImageName, archive: string): void {
  const root = `${archive}.root`
  try {
    mkdirSync(root, { recursive: true })
    writeImage(`${archive}.part`, root, { Env: [PATH], ...RECIPES[name](root) })
    renameSync(`${archive}.part`, archive)
  } finally {
    rmSync(root, { recursive: true })
  }
}
