/** Each restore and recovery begins a new lineage of the log. So a role can tell that its cluster may be a copy. */

/** The lineage of a cluster that was never restored or recovered. */
export const FIRST_LINEAGE = '0'

/** The tag with the lineage in which a role has last worked with a resource. */
export const LINEAGE_TAG = 'hivemind-lineage'
