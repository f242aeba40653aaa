using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>What the key of an object says about it.</summary>
internal readonly record struct SegmentKey(RemotePartition Partition, long StartOffset, Guid SegmentId, ObjectSuffix Suffix);

/// <summary>The three objects of a segment, in the order of their upload.</summary>
internal enum ObjectSuffix
{
    Log,
    Indexes,
    Manifest,
}
