/** Files in the directory of the role. nginx reads these names relative to its working directory. */
export const FILES = {
  config: 'nginx.conf',
  next: 'nginx.next.conf',
  pid: 'nginx.pid',
  control: 'control/nginx.sock',
  instances: 'instances.json',
  baselines: 'baselines.json',
  certificates: 'certificates.json',
  users: 'users',
  defaultCertificate: 'default.crt',
  defaultKey: 'default.key',
  accessLog: 'access.log',
  errorLog: 'error.log',
  shadows: 'shadows.json',
  history: 'history',
  recentHistory: 'recent-history',
  targetRule: 'target-rule',
  relay: 'temp/relay.sock',
  handover: 'handover.json',
  trial: 'trial',
  masterLog: 'master.log'
} as const

/** Files of Debian's packages. */
export const NGINX = '/usr/sbin/nginx'
export const MODULES = '/usr/lib/nginx/modules'
export const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'

export const NGINX_COMMAND = [NGINX, '-p', '.', '-c', FILES.config, '-e', 'stderr', '-g', 'daemon off;']
