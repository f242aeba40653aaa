using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>The end of a log that is about to be given up. Another log that has this record also has all earlier ones.</summary>
internal readonly record struct LastRecord(long Offset, int Epoch)
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>Stands for the records that may follow a damaged batch. No log is known to have them.</summary>
    private static readonly LastRecord Unreadable = new(long.MaxValue, int.MaxValue);

    /// <summary>The last record below an offset. Returns null if the log has none.</summary>
    public static LastRecord? Below(long end, PartitionLog log) => end > log.LogStartOffset ? new(end - 1, log.Epochs.EpochOf(end - 1)) : null;

    /// <summary>Reads the segments of a log that is not open. Returns null if they have no batch.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static LastRecord? In(IDisk disk, string directory) => disk.Files(directory)
        .Where(static name => name.EndsWith(LogFileNames.Log, StringComparison.Ordinal))
        .OrderDescending(StringComparer.Ordinal)
        .Select(name => InSegment(disk, Path.Combine(directory, name)))
        .FirstOrDefault(static last => last is not null);

    /// <summary>Whether a batch of a log has this offset and epoch. An offset that is deleted or compacted may have had another record.</summary>
    public bool IsIn(PartitionLog log) =>
        Offset < log.LogEndOffset && TryReadBatch(log, out BatchFrame? next) && next is { } batch && batch.BaseOffset <= Offset && batch.LeaderEpoch == Epoch;

    /// <summary>Whether a log has gone on without this record. A log that is only behind may still get the record.</summary>
    public bool IsContradictedBy(PartitionLog log)
    {
        if (Offset < log.LogStartOffset)
        {
            return false;
        }

        int epoch = log.Epochs.EpochOf(Offset);

        // A copy of a compacted log lacks the epochs whose records are gone, so a lower epoch counts only with a batch.
        return Offset >= log.LogEndOffset ? log.Epochs.LatestEpoch > Epoch : epoch > Epoch || (epoch < Epoch && !IsInGapOf(log));
    }

    private bool IsInGapOf(PartitionLog log) => TryReadBatch(log, out BatchFrame? next) && (next is not { } batch || batch.BaseOffset > Offset);

    /// <summary>Reads the batch that has this offset, or else the next one, if there is any.</summary>
    private bool TryReadBatch(PartitionLog log, out BatchFrame? next)
    {
        var (error, memory, length) = log.ReadToMemory(Offset, maxBytes: 1, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            next = memory is not null && BatchFrame.TryParse(memory.Memory.Span[..length], out BatchFrame batch) ? batch : null;
            return error == ErrorCode.None;
        }
    }

    private static LastRecord? InSegment(IDisk disk, string path)
    {
        using IDiskFile file = disk.Open(path, create: false);
        byte[] buffer = new byte[BufferBytes];
        var reader = new BatchFrameReader(file, 0, file.Length, buffer);
        LastRecord? last = null;
        while (reader.MoveNext())
        {
            last = new(reader.Current.LastOffset, reader.Current.LeaderEpoch);
        }

        return HasOnlyZeros(file, reader.NextPosition, buffer) ? last : Unreadable;
    }

    /// <summary>A preallocated segment ends in zeros.</summary>
    private static bool HasOnlyZeros(IDiskFile file, long position, Span<byte> buffer)
    {
        for (int read; (read = file.Read(buffer, position)) > 0; position += read)
        {
            if (buffer[..read].ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }

        return true;
    }
}
