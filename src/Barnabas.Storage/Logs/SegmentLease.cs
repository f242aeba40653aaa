using System.Collections.Immutable;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Logs;

/// <summary>A closed segment to upload. Its records stay readable until this is disposed, even if the segment is deleted or its log is moved.</summary>
internal sealed class SegmentLease(IDisposable records) : IDisposable
{
    public required long StartOffset { get; init; }

    /// <summary>The offset before the next segment.</summary>
    public required long EndOffset { get; init; }

    /// <summary>The leader epochs of its records. None starts below the segment or the log.</summary>
    public required ImmutableArray<EpochEntry> Epochs { get; init; }

    public required long MaxTimestampMs { get; init; }

    /// <summary>Reading its records throws an <see cref="IOException"/> if the local disk fails, or the log has been truncated since.</summary>
    public required SegmentFiles Files { get; init; }

    public int SizeInBytes => (int)Files.Log.Length;

    public void Dispose() => records.Dispose();
}
