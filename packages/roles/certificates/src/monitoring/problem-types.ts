/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, type Severity, type Step, step } from '@hivemind/role'
import { type Certificate, refusalsOf, refusedNames, wildcardBases } from '../certificate.ts'

interface CertificateStatus {
  readonly certificate: Certificate
  readonly agreed: boolean
  /** Whether its last order has failed. */
  readonly hasFailed: boolean
  /** Whether a route needs it, and has no valid certificate. */
  readonly isMissed: boolean
}

export const AGREE = step(
  "accept the CA's terms of service first: ",
  hivemind`role update certificates --set agreed=true`
)
const IMPORT = hivemind`certificate import FILE`

const ORDER_ADVICE =
  'If the CA rejected a name, make sure that it can reach port 80 on the balancers, or the `dns` role for a ' +
  'wildcard. If the CA fails or is unreachable, the order is retried; if this persists, check the `directory` ' +
  'setting and any proxy. Then run `certificate renew`.'

const BY_NEED = {
  rule: 'critical if a route needs the certificate, otherwise warning',
  of: ({ isMissed }: CertificateStatus): Severity => (isMissed ? 'critical' : 'warning')
}

const expiryCause =
  (verb: string) =>
  ({ certificate: { name, expiresAt, problem }, hasFailed }: CertificateStatus): string =>
    `the certificate for ${name} ${verb} at ${expiresAt}${hasFailed ? `, and its renewal fails: ${problem}` : ''}`

function renewalRemedy({ certificate, agreed }: CertificateStatus): readonly Step[] {
  if (certificate.source === 'imported') return [step('Import a new one: ', IMPORT)]
  if (!agreed) return [step('Import one (', IMPORT, '), or'), AGREE]
  const { name, names } = certificate
  const hasDeadName = names.length > 1 && refusedNames(certificate).length > 0
  const removal = step(
    'If you no longer use a name, remove the certificate once the other names have their own certificates: ',
    hivemind`certificate remove ${name}`
  )
  return [
    step(`${adviceFor(certificate)}.`),
    step('Then: ', hivemind`certificate renew ${name}`),
    ...(hasDeadName ? [removal] : [])
  ]
}

/** Only a refusal says something about the names. After both kinds of failure, we do not know which was the last. */
function adviceFor(one: Certificate): string {
  const needed =
    wildcardBases(one.names).length > 0
      ? 'the CA must reach the dns role (see its "clients" setting), through the CNAME shown by certificate show, ' +
        'if any'
      : 'its names must point to nodes that run the nginx role on port 80'
  const refusals = refusalsOf(one)
  if (refusals === one.failures) return `Unless the cause suggests another step: ${needed}`
  const waiting =
    'The order is retried automatically. If the failure persists, check the cause shown, such as the CA (the ' +
    '"directory" setting) or the connection to it'
  return refusals === 0 ? waiting : `${waiting}. The CA has also refused an attempt: ${needed}`
}

const NAMES_SHOWN = 3

export const problemTypes = {
  'needs-dns': defineProblem({
    about: ['role'],
    severity: 'info',
    impact: 'aside',
    meaning: 'New names have no certificate yet, because their DNS records are missing.',
    advice: 'Create the records. The certificates are then issued automatically.',
    cause: (names: readonly string[]) =>
      `HTTPS is waiting for the DNS records of ${names.slice(0, NAMES_SHOWN).join(', ')}` +
      (names.length > NAMES_SHOWN ? `, and ${names.length - NAMES_SHOWN} more` : ''),
    remedy: () => [
      step('A name must point to port 80 on the balancers, and a wildcard to the dns role.'),
      step('To see what is missing for each name: ', hivemind`certificate list`)
    ]
  }),

  'order-failed': defineProblem({
    about: ['certificate'],
    severity: BY_NEED,
    meaning: "The first order has failed, or the CA's terms have not been accepted.",
    advice: ORDER_ADVICE,
    cause: ({ certificate: { name, problem }, hasFailed }: CertificateStatus) =>
      hasFailed ? `the order for ${name} has failed: ${problem}` : `${name} is not ordered: ${AGREE.text}`,
    remedy: renewalRemedy
  }),

  expired: defineProblem({
    about: ['certificate'],
    severity: BY_NEED,
    meaning: 'The certificate has expired.',
    advice: 'Renew the certificate, or import a new one.',
    cause: expiryCause('expired'),
    remedy: renewalRemedy
  }),

  'expires-soon': defineProblem({
    about: ['certificate'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'The certificate expires within 14 days, and either was imported or is overdue for renewal.',
    advice: 'Renew the certificate, or import a new one.',
    cause: expiryCause('expires'),
    remedy: renewalRemedy
  }),

  'renewal-failed': defineProblem({
    about: ['certificate'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'The certificate is still valid, but cannot be renewed.',
    advice: ORDER_ADVICE,
    cause: expiryCause('expires'),
    remedy: renewalRemedy
  }),

  'invalid-certificate': defineProblem({
    about: ['certificate'],
    severity: 'warning',
    meaning: "The certificate's resource cannot be read.",
    advice: 'Remove it.',
    cause: ({ name, why }: { name: string; why: string }) => `certificate ${name} cannot be used: ${why}`,
    remedy: ({ name }) => [step('Remove it: ', hivemind`resource remove certificate/${name}`)]
  })
}

export const problem = problemFactory(problemTypes)
