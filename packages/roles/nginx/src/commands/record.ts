/** The ask behind `hivemind route record`, which sends it to every balancer. */
import { defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { canBeTapped } from '../taps/config-lines.ts'
import { recordRequests } from '../taps/recording.ts'
import type { TapQueue } from '../taps/tap-queue.ts'
import { findRow, type RouteAsks, routeOption } from './lookup.ts'

const input = z.strictObject({
  route: routeOption,
  percent: z.number().min(0.01).max(100).default(100),
  credentials: z.boolean().default(false),
  keepQuery: z.array(z.string().min(1).max(200)).max(64).default([])
})

export const recordingAsks = (queue: TapQueue): RouteAsks => ({
  'route-record': defineAsk(input, async function * ({ route: text, ...options }, context) {
    const { id, name } = await findRow(text, context)
    const route = context.view.routes.find(route => route.id === id)
    if (route === undefined || !canBeTapped(route))
      throw new Error(`route ${name} passes no requests of HTTP to instances, so it cannot be recorded`)
    yield * recordRequests(queue, route, options, context.signal)
  }, {
    needs: 'operator', local: true, audit: ({ route }) => route,
    stricter: { needs: 'admin', about: 'with credentials', when: ({ credentials }) => credentials }
  })
})
