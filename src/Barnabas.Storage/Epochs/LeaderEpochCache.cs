using System.IO.Hashing;
using System.Runtime.InteropServices;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Epochs;

/// <summary>
/// Maps the offsets of a log to the leader epochs that they were written in; epochs and start offsets both increase. Stored in the log's
/// <c>leader-epoch-checkpoint</c>. Read by any thread; changed under the log's append lock.
/// </summary>
internal sealed class LeaderEpochCache
{
    public const int UndefinedEpoch = -1;

    internal const string FileName = "leader-epoch-checkpoint";

    private readonly IDisk _disk;
    private string _path;
    private volatile EpochEntry[] _entries = [];

    /// <summary>The entries in the file.</summary>
    private EpochEntry[] _saved = [];

    internal LeaderEpochCache(IDisk disk, string directory)
    {
        _disk = disk;
        _path = Path.Combine(directory, FileName);
    }

    public IReadOnlyList<EpochEntry> Entries => _entries;

    /// <summary>The latest known epoch, or -1 if there is none.</summary>
    public int LatestEpoch => _entries is [.., var last] ? last.Epoch : UndefinedEpoch;

    /// <summary>Returns the epoch that an offset was written in, or -1 if the offset is below every known epoch.</summary>
    public int EpochOf(long offset)
    {
        EpochEntry[] entries = _entries;
        for (int i = entries.Length - 1; i >= 0; i--)
        {
            if (entries[i].StartOffset <= offset)
            {
                return entries[i].Epoch;
            }
        }

        return UndefinedEpoch;
    }

    /// <summary>See <see cref="EpochEndOffset"/>. An epoch below every known one ends where the first known one starts.</summary>
    public EpochEndOffset EndOffsetOf(int epoch, long logEndOffset)
    {
        EpochEntry[] entries = _entries;
        if (epoch == UndefinedEpoch || entries.Length == 0)
        {
            return EpochEndOffset.Undefined;
        }

        if (epoch == entries[^1].Epoch)
        {
            return new EpochEndOffset(epoch, logEndOffset);
        }

        int above = Array.FindIndex(entries, entry => entry.Epoch > epoch);
        return above switch
        {
            < 0 => EpochEndOffset.Undefined,
            0 => new EpochEndOffset(epoch, entries[0].StartOffset),
            _ => new EpochEndOffset(entries[above - 1].Epoch, entries[above].StartOffset),
        };
    }

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    internal void Load() => _saved = _entries = [.. CheckpointFile.ReadEpochs(_disk, _path)];

    /// <summary>
    /// Assigns the records from <paramref name="startOffset"/> on to <paramref name="epoch"/>. This stays in memory until a flush: after a crash,
    /// recovery reads the epochs of unflushed records from the records themselves, and an epoch without records is of no use.
    /// </summary>
    internal void Assign(int epoch, long startOffset)
    {
        EpochEntry[] entries = _entries;
        if (epoch < 0 || (entries is [.., var last] && epoch == last.Epoch && startOffset >= last.StartOffset))
        {
            return;
        }

        int keep = entries.Length;
        while (keep > 0 && (entries[keep - 1].Epoch > epoch || entries[keep - 1].StartOffset >= startOffset))
        {
            keep--;
        }

        // If the epoch resumes after a later one that stayed empty, it keeps its start.
        _entries = keep > 0 && entries[keep - 1].Epoch == epoch ? entries[..keep] : [.. entries.AsSpan(0, keep), new EpochEntry(epoch, startOffset)];
    }

    /// <summary>
    /// Drops the epochs that start at or above <paramref name="endOffset"/>, the new end of the log. The file changes only with a flush.
    /// </summary>
    internal void TruncateFromEnd(long endOffset) => _entries = Below(endOffset).ToArray();

    /// <summary>
    /// Drops the epochs that end at or below <paramref name="startOffset"/>, the new start of the log. The file changes only with a flush.
    /// </summary>
    internal void TruncateFromStart(long startOffset)
    {
        EpochEntry[] entries = _entries;
        int first = entries.Length - 1;
        while (first >= 0 && entries[first].StartOffset > startOffset)
        {
            first--;
        }

        if (first > 0 || (first == 0 && entries[0].StartOffset != startOffset))
        {
            _entries = [new EpochEntry(entries[first].Epoch, startOffset), .. entries.AsSpan(first + 1)];
        }
    }

    internal void Replace(IEnumerable<EpochEntry> entries) => _entries = [.. entries];

    /// <summary>Puts the epochs of earlier offsets in front. Returns false, with nothing changed, if they contradict the known ones.</summary>
    internal bool TryPrepend(ReadOnlySpan<EpochEntry> earlier)
    {
        ReadOnlySpan<EpochEntry> entries = _entries;
        if (earlier is [.., var last] && entries is [var first, ..])
        {
            if (last.Epoch > first.Epoch || last.StartOffset >= first.StartOffset)
            {
                return false;
            }

            entries = last.Epoch == first.Epoch ? entries[1..] : entries;
        }

        _entries = [.. earlier, .. entries];
        return true;
    }

    internal void Clear() => _entries = [];

    /// <summary>Clears the epochs, and deletes the file.</summary>
    internal void Delete()
    {
        _disk.DeleteFile(_path);
        _saved = [];
        Clear();
    }

    /// <summary>Returns the epochs of the records below <paramref name="endOffset"/>, or null if the file already has them.</summary>
    internal EpochEntry[]? Unsaved(long endOffset) => Below(endOffset) is var entries && entries.SequenceEqual(_saved) ? null : entries.ToArray();

    /// <summary>Whether the file lacks at most the latest epochs, which a start can read from the batches.</summary>
    internal bool ContinueSaved(long endOffset) => Below(endOffset).StartsWith(_saved);

    /// <summary>Writes and syncs the next file, which needs no lock. Returns the step that puts it in place; a sync of the directory makes that durable.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    internal Action Prepare(EpochEntry[] entries, LogSyncer syncer)
    {
        string temporary = syncer.Prepare(_path, CheckpointFile.FormatEpochs(entries));
        return () =>
        {
            _disk.MoveFile(temporary, _path);
            _saved = entries;
        };
    }

    /// <summary>Makes the epochs below an offset durable. Only while the log is being loaded.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    internal void Save(long endOffset, LogSyncer syncer)
    {
        if (Unsaved(endOffset) is { } entries)
        {
            Prepare(entries, syncer)();
        }

        syncer.SyncDirectory(Path.GetDirectoryName(_path)!);
    }

    /// <summary>Identifies a log end offset with the epochs below it. Null for so few epochs that checking them is as cheap as remembering that they are right.</summary>
    internal long? Fingerprint(long endOffset)
    {
        const int Few = 2;
        ReadOnlySpan<EpochEntry> entries = Below(endOffset);
        if (entries.Length <= Few)
        {
            return null;
        }

        long[] numbers = new long[2 * entries.Length];
        for (int i = 0; i < entries.Length; i++)
        {
            (numbers[2 * i], numbers[(2 * i) + 1]) = (entries[i].Epoch, entries[i].StartOffset);
        }

        return (long)(XxHash3.HashToUInt64(MemoryMarshal.AsBytes(numbers.AsSpan()), seed: endOffset) >> 1);
    }

    internal void RelocateTo(string directory) => _path = Path.Combine(directory, FileName);

    /// <summary>Returns the epochs that start below an offset.</summary>
    internal ReadOnlySpan<EpochEntry> Below(long endOffset)
    {
        ReadOnlySpan<EpochEntry> entries = _entries;
        while (entries is [.., var last] && last.StartOffset >= endOffset)
        {
            entries = entries[..^1];
        }

        return entries;
    }
}
