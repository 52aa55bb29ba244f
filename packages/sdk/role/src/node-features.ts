/** Stops the import of the SDK on a Node that lacks something it uses, which would be a TypeError much later. */

const features = {
  'Promise.withResolvers': Promise.withResolvers,
  'Map.groupBy': Map.groupBy,
  'AbortSignal.any': AbortSignal.any
}
const [missing] = Object.entries(features).find(([, feature]) => feature === undefined) ?? []
if (missing !== undefined)
  throw new Error(`@hivemind/role needs ${missing}, which Node ${process.versions.node} lacks; use Node 26 or later.`)
