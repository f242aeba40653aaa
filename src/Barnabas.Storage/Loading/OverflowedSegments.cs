using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Splits closed segments whose offsets are further from their base offset than an index entry can express. The cleaner of early Kafka releases wrote such
/// segments. The parts are left as <c>.swap</c> files without indexes, for <see cref="Leftovers"/> to put in place. Stateless.
/// </summary>
internal static class OverflowedSegments
{
    /// <summary>A compressed message of an old format shows only its last offset, so a part that begins with one leaves room for the earlier ones.</summary>
    private const int RoomForInnerOffsets = 1 << 30;

    private const int BufferBytes = 64 * 1024;

    /// <summary>Splits the first overflowed segment. Returns false if there is none.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public static bool TrySplit(StorageContext context, LogSyncer syncer, string directory, string[] names)
    {
        long[] offsets =
            [.. names.Select(static name => LogFileNames.TryParse(name, LogFileNames.Log, out long offset) ? offset : -1).Where(static offset => offset >= 0).Order()];
        for (int i = 0; i + 1 < offsets.Length; i++)
        {
            if (!OffsetIndex.IsRelative(offsets[i + 1] - 1, offsets[i]) && TrySplit(context, syncer, directory, offsets[i], offsets[i + 1]))
            {
                return true;
            }
        }

        return false;
    }

    private static bool TrySplit(StorageContext context, LogSyncer syncer, string directory, long baseOffset, long nextSegment)
    {
        IDisk disk = context.Disk;
        byte[] buffer = new byte[BufferBytes];
        string path = LogFileNames.Of(directory, baseOffset, LogFileNames.Log);
        using IDiskFile file = disk.Open(path, create: false);
        if (PartsOf(file, baseOffset, nextSegment, buffer) is not { Count: > 1 } parts)
        {
            return false;
        }

        StorageLog.Splitting(context.Logger, path, parts.Count);
        string[] paths = [.. parts.Select(part => LogFileNames.Of(directory, part.BaseOffset, LogFileNames.Log))];
        for (int i = 0; i < parts.Count; i++)
        {
            using (IDiskFile part = disk.Open(paths[i] + LogFileNames.Cleaned, create: true))
            {
                file.CopyTo(part, parts[i].Position, i + 1 < parts.Count ? parts[i + 1].Position : file.Length, buffer);
                syncer.Sync(part, paths[i] + LogFileNames.Cleaned);
            }

            // Retention uses the modification time if the records have no timestamps.
            disk.SetLastModified(paths[i] + LogFileNames.Cleaned, disk.LastModified(path));
        }

        // The first part is renamed last, because that completes the split.
        for (int i = parts.Count - 1; i >= 0; i--)
        {
            syncer.SyncDirectory(directory);
            disk.MoveFile(paths[i] + LogFileNames.Cleaned, paths[i] + LogFileNames.Swap);
        }

        syncer.SyncDirectory(directory);
        return true;
    }

    /// <summary>Returns null if the offsets are out of order or the file is incomplete. That is damage, which recovery deals with.</summary>
    private static List<(long BaseOffset, long Position)>? PartsOf(IDiskFile file, long baseOffset, long nextSegment, byte[] buffer)
    {
        List<(long BaseOffset, long Position)> parts = [(baseOffset, 0)];
        var reader = new BatchFrameReader(file, 0, file.Length, buffer);
        for (long next = baseOffset; reader.MoveNext(); next = reader.Current.LastOffset + 1)
        {
            BatchFrame frame = reader.Current;
            if (frame.BaseOffset < next || frame.LastOffset >= nextSegment)
            {
                return null;
            }

            if (!OffsetIndex.IsRelative(frame.LastOffset, parts[^1].BaseOffset))
            {
                parts.Add((frame.IsLegacy ? Math.Max(next, frame.LastOffset - RoomForInnerOffsets) : frame.BaseOffset, reader.Position));
            }
        }

        return reader.NextPosition == file.Length ? parts : null;
    }
}
