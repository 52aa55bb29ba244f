/** `hivemind certificate`: commands that read and change certificates. */
import { CERTIFICATE, CERTIFICATE_NAMES_MAX } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, notFound, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import {
  type Certificate,
  certificateNameFor,
  covers,
  keySecret,
  NEW,
  nameProblem,
  parseHost,
  readCertificate,
  stateOf
} from './certificate.ts'
import { aliasRecords, sharedZones } from './challenges/delegation.ts'
import type { Config } from './config.ts'
import { AGREE } from './monitoring/problem-types.ts'
import { problemOf } from './monitoring/problems.ts'
import { readCertificateFile } from './pem.ts'
import { type CertificatesContext, change, create, remove, timeText } from './store.ts'
import type { View } from './view.ts'

const certificate = z.string().min(1).max(253).describe('Certificate name, or a host that it covers.')
const file = z.string().min(1).max(262_144)

type Asks = Readonly<Record<string, Ask<Config, View>>>

function describe(one: Certificate, { config, view }: CertificatesContext) {
  const { name, names, source, issuer, issuedAt, expiresAt, nextAt, problem, failures, fingerprint, automatic } = one
  const isOrdered = source === 'acme' && config.agreed
  const found = problemOf(one, view, config.agreed, Date.now())?.cause ?? problem
  return {
    name,
    names,
    state: stateOf(one, config.agreed, Date.now()),
    issuer,
    expires: expiresAt,
    next: isOrdered ? nextAt : '',
    problem: source === 'acme' && !config.agreed ? AGREE.text : found,
    source,
    automatic,
    issued: issuedAt,
    failures,
    fingerprint,
    ca: one.tags['ca'] ?? '',
    cnames: aliasRecords(one, sharedZones(view.nameServers))
  }
}

/** After a dry run, the view does not have what was written. */
function describeWritten(row: ResourceRow, context: CertificatesContext) {
  const written = readCertificate(row)
  if (typeof written === 'string') throw new Error(written)
  return describe(written, context)
}

function find(text: string, { view: { certificates } }: CertificatesContext): Certificate {
  const host = text.toLowerCase()
  const found =
    certificates.find(({ name }) => name === text) ??
    certificates.find(({ names }) => names.includes(host)) ??
    certificates.find(({ names }) => names.some(name => covers(name, host)))
  if (found === undefined)
    throw notFound(`there is no certificate for "${text.slice(0, 80)}"; hivemind certificate list shows all`)
  return found
}

const listed = (context: CertificatesContext) => [
  ...context.view.certificates.map(one => describe(one, context)),
  ...context.view.invalid.map(({ name, problem }) => ({
    name,
    names: [],
    state: 'invalid',
    issuer: '',
    expires: '',
    next: '',
    problem
  }))
]

const reads: Asks = {
  'certificate-list': defineAsk(z.strictObject({}), (_, context) => listed(context), { fromLog: true }),
  'certificate-show': defineAsk(
    z.strictObject({ certificate }),
    ({ certificate: text }, context) => describe(find(text, context), context),
    { fromLog: true }
  )
}

const writes: Asks = {
  'certificate-add': defineAsk(
    z.strictObject({
      names: z.array(z.string().max(253)).min(1).max(CERTIFICATE_NAMES_MAX).describe('Host names, separated by commas.')
    }),
    async ({ names }, context) => {
      const hosts = [...new Set(names.map(parseHost))]
      return describeWritten(await create(hosts, {}, context), context)
    },
    { needs: 'operator', dryRun: true, audit: ({ names }) => names.join() }
  ),
  'certificate-renew': defineAsk(
    z.strictObject({ certificate }),
    async ({ certificate: text }, context) => {
      const found = find(text, context)
      if (found.source === 'imported')
        throw new Error(`${found.name} was imported; to renew it, import a new certificate`)
      if (!context.config.agreed) throw new Error(AGREE.text)
      return describeWritten(await change(found, context, { nextAt: '', failures: 0, problem: '' }), context)
    },
    { needs: 'operator', dryRun: true, audit: ({ certificate }) => certificate }
  ),
  'certificate-import': defineAsk(
    z.strictObject({
      file: file.describe('Certificate and chain in PEM format, with or without the key.'),
      key: file.optional().describe('Private key in PEM format, if it is in a separate file.')
    }),
    async ({ file, key = '' }, context) => await importFile(`${file}\n${key}`, context),
    { needs: 'operator', dryRun: true, announces: true, audit: ({ file, key = '' }) => nameIn(`${file}\n${key}`) }
  ),
  'certificate-remove': defineAsk(
    z.strictObject({ certificate }),
    async ({ certificate: text }, context) => {
      const found = find(text, context)
      const host = context.view.hosts.find(host => found.names.some(name => covers(name, host)))
      if (found.automatic && host !== undefined && context.config.automatic)
        throw new Error(`a route for ${host} needs it, so it would be ordered again; to prevent that, use --https off`)
      await remove(found, context)
      return { name: found.name, state: 'removed' }
    },
    { needs: 'operator', dryRun: true, announces: true, audit: ({ certificate }) => certificate }
  )
}

/** The host that an import is named after; empty for a file that it will refuse. */
function nameIn(text: string): string {
  try {
    return readCertificateFile(text, Date.now()).names.find(one => nameProblem(one) === null) ?? ''
  } catch {
    return ''
  }
}

/** A certificate may have been made a moment ago, on a machine whose clock is ahead. */
const CLOCK_SKEW_MS = 60_000
const isEarly = ({ issuedAt }: { readonly issuedAt: string }): boolean =>
  Date.parse(issuedAt) > Date.now() + CLOCK_SKEW_MS

/** An imported certificate replaces the one for the same name. */
async function importFile(text: string, context: CertificatesContext): Promise<object> {
  const { pem, names, warning, ...facts } = readCertificateFile(text, Date.now())
  const hosts = names.filter(one => nameProblem(one) === null) // Others, such as `localhost`, are of no use here.
  const [first = names[0] ?? ''] = hosts
  if (hosts.length === 0 || hosts.length > CERTIFICATE_NAMES_MAX)
    throw new Error(nameProblem(first) ?? `expected at most ${CERTIFICATE_NAMES_MAX} names, found ${hosts.length}`)
  const name = certificateNameFor(first)
  const before = context.view.certificates.find(one => one.name === name)
  if (before !== undefined && isEarly(facts) && !isEarly(before) && Date.parse(before.expiresAt) > Date.now())
    throw new Error(
      `it is not valid before ${facts.issuedAt}, and would replace a valid certificate; import it once it is valid`
    )
  const replaced = before?.names ?? []
  const secret = keySecret(name)
  await context.writeSecret(secret, pem, context.config.readers) // The key must exist before its certificate.
  const tags = {
    ca: undefined,
    'next-ca': undefined,
    'no-chain': warning === null ? undefined : facts.fingerprint,
    // Balancers read the secret again only if the resource changes, and the chain may be all that is new.
    'imported-at': timeText(Date.now())
  }
  const fields = { ...NEW, ...facts, names: hosts, source: 'imported', secret, tags } as const
  const grounds = { reason: 'it was imported' }
  const present = await context.resources.find(CERTIFICATE.name, name)
  const row =
    present === null
      ? await create(hosts, fields, context, grounds)
      : await change(present, context, { ...fields, challenges: undefined }, grounds)
  const removed = replaced.filter(one => !hosts.includes(one)).map(one => `removes the name: ${one}`)
  return { ...describeWritten(row, context), problem: warning ?? '', removed }
}

export const asks = { ...reads, ...writes }

const row = ['name', 'state', 'issuer', 'expires', 'next', 'problem']
const EXAMPLE = 'shop.example.com'

export const commands: Readonly<Record<string, CommandInput>> = {
  'certificate list': {
    about: 'List certificates with their expiry dates and problems.',
    columns: row,
    examples: ['hivemind certificate list']
  },
  'certificate show': {
    about: 'Show a certificate.',
    arguments: ['certificate'],
    examples: [`hivemind certificate show ${EXAMPLE}`]
  },
  'certificate add': {
    about: 'Order a certificate for names that have no route, or for several names.',
    arguments: ['names'],
    columns: row,
    details:
      'A wildcard needs the dns role. The name must be in one of its zones, or have the CNAME record shown by ' +
      'certificate show.',
    examples: [
      'hivemind certificate add example.com,www.example.com',
      "hivemind certificate add '*.example.com,example.com'"
    ]
  },
  'certificate renew': {
    about: 'Renew a certificate now.',
    arguments: ['certificate'],
    columns: row,
    details:
      'Certificates are renewed automatically when the CA suggests it, or when a third of their lifetime is left. ' +
      "CAs limit how often they issue one for the same names: Let's Encrypt five times a week. Whatever the CA " +
      'suggests, renewal begins when a sixth of the lifetime is left. Retries back off from two minutes to twelve ' +
      'hours, or from ten seconds to ten minutes while the CA is unreachable. Only one node places orders; if it ' +
      'fails, another node resumes them.',
    examples: [`hivemind certificate renew ${EXAMPLE}`]
  },
  'certificate import': {
    about: 'Import or replace your own certificate.',
    arguments: ['file'],
    files: ['file', 'key'],
    columns: row,
    notes: 'removed',
    details: 'The files must be in PEM format. Key, certificate and chain can be in any order, in one file or two.',
    examples: ['hivemind certificate import shop.pem', 'hivemind certificate import fullchain.pem --key privkey.pem']
  },
  'certificate remove': {
    about: 'Remove a certificate and its key.',
    arguments: ['certificate'],
    columns: ['name', 'state'],
    examples: [`hivemind certificate remove ${EXAMPLE}`]
  }
}
