/** The advice for response headers that exceed the limit of their route. Pure. */
import { isAccessRule } from '@hivemind/contracts'
import { hivemind, type Step, step } from '@hivemind/role'
import { type Directive, isBufferSize } from '../routes/directive.ts'
import type { Route } from '../routes/route.ts'

/** `limitBytes` was the limit of the route at the last such answer. */
export interface LargeHeaders {
  readonly route: Route
  readonly limitBytes: number
}

/** nginx stops reading at the limit, so the real size is unknown, and the advice is generous. */
const RAISED_KIB_MIN = 128

/** Any other value may be a credential, which must not get into an alert. */
const isHarmless = ([, ...values]: Directive): boolean => values.every(value => /^(on|off|\d+[a-z]{0,2})$/i.test(value))

/** The option `--directives` replaces all directives of a route but its access rules, so the others are repeated. */
export function raisingSteps({ route: { name, directives }, limitBytes }: LargeHeaders): readonly Step[] {
  const size = `${Math.max(RAISED_KIB_MIN, 2 * Math.ceil(limitBytes / 1_024))}k`
  const raised = [`proxy_buffer_size ${size}`, `proxy_buffers 4 ${size}`]
  const others = directives.filter(one => !isBufferSize(one) && !isAccessRule(one.join(' ')))
  const advice = 'Make the application send smaller headers, such as fewer cookies, or raise the limit'
  if (others.every(isHarmless)) {
    const all = [...others.map(one => one.join(' ')), ...raised].join('; ')
    return [step(`${advice}: `, hivemind`route change ${name} --directives ${all}`)]
  }
  return [
    step(`${advice}. Look up the route's other directives (`, hivemind`route show ${name}`, '),'),
    step(
      'and repeat those that do not set a buffer size: ',
      hivemind`route change ${name} --directives DIRECTIVES --directives ${raised.join('; ')}`
    )
  ]
}
