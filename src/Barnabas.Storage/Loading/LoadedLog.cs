using Barnabas.Storage.Directories;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>The parts of a log as they were found on disk, handed to its <see cref="PartitionLog"/>.</summary>
/// <remarks>
/// <c>IsAsClosed</c>: every file is flushed and still as a clean shutdown left it. <c>Gap</c>: the first offsets that recovery found missing between two
/// segments. They were lost, unless the topic turns out to be compacted. <c>AnyGap</c>: where the first gap between recovered segments begins, whatever its
/// cause.
/// </remarks>
internal sealed record LoadedLog(
    SegmentSet Segments,
    long LogStartOffset,
    long LogEndOffset,
    long RecoveryPoint,
    bool IsAsClosed,
    PartitionIdentity Identity,
    LeaderEpochCache Epochs,
    ProducerStateManager Producers,
    ProducerSnapshots Snapshots,
    RecoveryReport? Recovery,
    (long Start, long End)? Gap,
    long? AnyGap);
