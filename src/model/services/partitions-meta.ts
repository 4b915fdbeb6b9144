/** The place in a service's metadata where Folkmoot publishes the partitions that the instance holds. */

export const partitionsMetaKey = 'folkmoot-partitions';
