using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management.KeptJournals;

/// <summary>Compares kept batches with the segments in a partition's directory, whose node may be running. For one thread.</summary>
internal sealed class LogFolder(IDisk disk, string path)
{
    private const int HeaderBuffer = 16 << 10;

    private readonly long[] _segments =
    [
        .. (disk.DirectoryExists(path) ? disk.Files(path) : [])
            .Select(static name => LogFileNames.TryParse(name, LogFileNames.Log, out long offset) ? offset : -1)
            .Where(static offset => offset >= 0),
    ];

    public string Name => Path.GetFileName(path);

    /// <summary>Whether the batch is in its place.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool Has(KeptBatch batch)
    {
        using IDiskFile? file = OpenSegmentOf(batch.Frame.BaseOffset);
        return file is not null && IsAt(file, batch.Position, batch);
    }

    /// <summary>Whether a batch of this log ends at the position and the offset at which the batch begins.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool IsContinuedBy(KeptBatch batch)
    {
        using IDiskFile? file = OpenSegmentOf(batch.Frame.BaseOffset - 1);
        if (file is null || file.Length < batch.Position)
        {
            return false;
        }

        // Most logs differ at once, and only the others are worth a scan.
        byte[] buffer = new byte[HeaderBuffer];
        var next = new BatchFrameReader(file, batch.Position, file.Length, buffer);
        if (file.Length > batch.Position && !(next.MoveNext() && next.Current.BaseOffset == batch.Frame.BaseOffset))
        {
            return false;
        }

        var reader = new BatchFrameReader(file, 0, batch.Position, buffer);
        long end = -1;
        while (reader.MoveNext())
        {
            end = reader.Current.LastOffset + 1;
        }

        return (reader.NextPosition, end) == (batch.Position, batch.Frame.BaseOffset);
    }

    /// <summary>Returns the batches that the log has. They may be at other positions, if a replica has copied them again.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public HashSet<KeptBatch> Find(IEnumerable<KeptBatch> batches)
    {
        HashSet<KeptBatch> found = new(ReferenceEqualityComparer.Instance);
        byte[] buffer = new byte[HeaderBuffer];
        foreach (var ofSegment in batches.GroupBy(batch => SegmentOf(batch.Frame.BaseOffset)).Where(static group => group.Key >= 0))
        {
            using IDiskFile file = Open(ofSegment.Key);
            found.UnionWith(ofSegment.Where(batch => IsAt(file, batch.Position, batch)));
            var wanted = ofSegment.Where(batch => !found.Contains(batch)).ToLookup(static batch => batch.Frame.BaseOffset);
            var reader = new BatchFrameReader(file, 0, wanted.Count == 0 ? 0 : file.Length, buffer);
            while (reader.MoveNext())
            {
                long position = reader.Position;
                found.UnionWith(wanted[reader.Current.BaseOffset].Where(batch => IsAt(file, position, batch)));
            }
        }

        return found;
    }

    private static bool IsAt(IDiskFile file, long position, KeptBatch batch)
    {
        byte[] bytes = new byte[batch.Bytes.Length];
        return file.Read(bytes, position) == bytes.Length && bytes.AsSpan().SequenceEqual(batch.Bytes);
    }

    private long SegmentOf(long offset) => _segments.LastOrDefault(baseOffset => baseOffset <= offset, -1);

    private IDiskFile? OpenSegmentOf(long offset) => SegmentOf(offset) is >= 0 and long baseOffset ? Open(baseOffset) : null;

    private IDiskFile Open(long baseOffset) => disk.Open(LogFileNames.Of(path, baseOffset, LogFileNames.Log), create: false);
}
