using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>The end of a log that is about to be given up. Another log that has this record also has all earlier ones.</summary>
internal readonly record struct LastRecord(long Offset, int Epoch)
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>Returns null for an empty log.</summary>
    public static LastRecord? Of(PartitionLog log) =>
        log.LogEndOffset > log.LogStartOffset ? new(log.LogEndOffset - 1, log.Epochs.EpochOf(log.LogEndOffset - 1)) : null;

    /// <summary>Reads the segments of a log that is not open. Returns null if they have no batch.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static LastRecord? In(IDisk disk, string directory) => disk.Files(directory)
        .Where(static name => name.EndsWith(LogFileNames.Log, StringComparison.Ordinal))
        .OrderDescending(StringComparer.Ordinal)
        .Select(name => InSegment(disk, Path.Combine(directory, name)))
        .FirstOrDefault(static last => last is not null);

    /// <summary>Whether a log has this record, or has deleted its offset.</summary>
    public bool IsCoveredBy(PartitionLog log) => Offset < log.LogEndOffset && !IsContradictedBy(log);

    /// <summary>Whether a log has gone on without this record. A log that is only behind may still get the record.</summary>
    public bool IsContradictedBy(PartitionLog log) =>
        Offset >= log.LogStartOffset && (Offset < log.LogEndOffset ? log.Epochs.EpochOf(Offset) != Epoch : log.Epochs.LatestEpoch > Epoch);

    private static LastRecord? InSegment(IDisk disk, string path)
    {
        using IDiskFile file = disk.Open(path, create: false);
        var reader = new BatchFrameReader(file, 0, file.Length, new byte[BufferBytes]);
        LastRecord? last = null;
        while (reader.MoveNext())
        {
            last = new(reader.Current.LastOffset, reader.Current.LeaderEpoch);
        }

        return last;
    }
}
