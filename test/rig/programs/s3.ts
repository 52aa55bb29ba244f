/** A real S3 server with one bucket, which checks the keys of its clients. Starts SeaweedFS and curl. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { WEED } from '../../../scripts/setup/conda.js'
import type { Cleanup } from '../cleanup.ts'
import { freePort } from '../ports.ts'
import { until } from '../until.ts'

export const s3Unavailable = (): string | false =>
  !existsSync(WEED) && 'needs SeaweedFS, which npm run test:long installs with micromamba'

export const S3_KEYS = { AWS_ACCESS_KEY_ID: 'test-access', AWS_SECRET_ACCESS_KEY: 'secret-of-the-bucket' } as const

const PORTS = ['s3', 'master', 'volume', 'filer'].flatMap(part => [`${part}.port`, `${part}.port.grpc`])

export class S3Server {
  readonly directory = mkdtempSync(join(tmpdir(), 's3-'))
  /** For `--keys-file`. */
  readonly keysFile = join(this.directory, 's3.env')
  readonly #host: string
  readonly #port: number
  #child: ChildProcess | null = null
  /** SeaweedFS names a socket after each of its gRPC ports, in a folder that no option changes. */
  #sockets: readonly string[] = []

  private constructor(host: string, port: number) {
    this.#host = host
    this.#port = port
  }

  /** @param host - an address of the network namespace of this process */
  static async create(cleanup: Cleanup, host = '127.0.0.1'): Promise<S3Server> {
    const server = new S3Server(host, await freePort(PORTS.length))
    cleanup.add(() => {
      server.#child?.kill('SIGKILL')
      rmSync(server.directory, { recursive: true, force: true, maxRetries: 10 })
      for (const path of server.#sockets) rmSync(path, { force: true })
    })
    const lines = Object.entries(S3_KEYS).map(([name, value]) => `${name}=${value}\n`)
    writeFileSync(server.keysFile, lines.join(''))
    await server.start()
    return server
  }

  /** As restic and `backup enable` take it. */
  get repository(): string {
    return `s3:${this.#bucket}`
  }
  get #bucket(): string {
    return `http://${this.#host}:${this.#port}/backups`
  }

  /** Resolves when it stores objects. @param secretKey - the one that it accepts from now on */
  async start(secretKey: string = S3_KEYS.AWS_SECRET_ACCESS_KEY): Promise<void> {
    const accessKey = S3_KEYS.AWS_ACCESS_KEY_ID
    const identity = { name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] }
    writeFileSync(join(this.directory, 's3.json'), JSON.stringify({ identities: [identity] }))
    const options = {
      dir: this.directory,
      ip: '127.0.0.1',
      s3: true,
      's3.ip.bind': this.#host,
      's3.config': 's3.json',
      's3.port.iceberg': 0,
      's3.localSocket': 's3.sock',
      'filer.localSocket': 'filer.sock',
      'master.peers': 'none',
      'master.telemetry': false,
      'master.volumeSizeLimitMB': 2_048,
      'volume.max': 32,
      'master.electionTimeout': '500ms',
      'master.heartbeatInterval': '100ms',
      ...Object.fromEntries(PORTS.map((name, at) => [name, this.#port + at]))
    }
    const words = ['-logtostderr', 'server', ...Object.entries(options).map(([name, value]) => `-${name}=${value}`)]
    const log = openSync(join(this.directory, 'server.log'), 'a')
    this.#child = spawn(WEED, words, { cwd: this.directory, stdio: ['ignore', log, log] })
    closeSync(log)
    const put = [
      '--silent',
      '--max-time',
      '20',
      '--aws-sigv4',
      'aws:amz:us-east-1:s3',
      '--request',
      'PUT',
      '--user',
      `${accessKey}:${secretKey}`,
      '--header',
      'x-amz-content-sha256: UNSIGNED-PAYLOAD'
    ]
    await until('the S3 server', async () => {
      await run('curl', [...put, this.#bucket])
      await run('curl', [...put, '--fail', '--data', 'ready', `${this.#bucket}/probe`])
      return true
    })
    const own = new RegExp(`/\\S+/seaweedfs-\\w+-grpc-(${PORTS.map((_, at) => this.#port + at).join('|')})\\.sock`, 'g')
    this.#sockets = readFileSync('/proc/net/unix', 'utf8').match(own) ?? []
  }

  async kill(): Promise<void> {
    const child = this.#child
    this.#child = null
    if (child?.kill('SIGKILL') === true) await once(child, 'exit')
  }
}
