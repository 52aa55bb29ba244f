/**
 * Ids and units as branded types, so that they cannot be mixed up.
 *
 * Pure.
 */

/** The identity of a node: the text form of a libp2p PeerId (Ed25519). Name and addresses may change. */
export type NodeId = string & { readonly unit: 'node-id' }
/** Random text that identifies a cluster; created by `init`. */
export type ClusterId = string & { readonly unit: 'cluster-id' }
/** Raft term. Raft 5.1. */
export type Term = number & { readonly unit: 'term' }
/** Position in the replicated log; the first entry has index 1, 0 means "before the log". Raft 5.3. */
export type Index = number & { readonly unit: 'index' }
/** Rises with each epoch bump by an operator, forced recovery and restore. */
export type Epoch = number & { readonly unit: 'epoch' }
/** Logical time; the agent sets the length of a tick in milliseconds. */
export type Ticks = number & { readonly unit: 'ticks' }
/** Wall-clock milliseconds since 1970, set by a leader; never used for ordering. */
export type WallMs = number & { readonly unit: 'wall-ms' }

export const nodeId = (text: string): NodeId => text as NodeId
export const clusterId = (text: string): ClusterId => text as ClusterId
export const term = (count: number): Term => count as Term
export const index = (count: number): Index => count as Index
export const epoch = (count: number): Epoch => count as Epoch
export const ticks = (count: number): Ticks => count as Ticks
export const wallMs = (count: number): WallMs => count as WallMs
