using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// One file of a journal. Its name has the id that its checksums depend on, so a rename empties it. All its blocks are
/// written before the first round, so that the sync of a round changes no metadata. For one thread at a time.
/// </summary>
internal sealed class JournalFile(IDisk disk, LogSyncer syncer, string directory, Guid id, int size) : IDisposable
{
    private const string Prefix = "journal-";
    private const int ChunkBytes = 64 << 10;

    /// <summary>The fill syncs after so many bytes, so that it does not hold up the flushes of logs for long.</summary>
    private const int BytesPerSync = 4 << 20;

    private Guid _id = id;
    private IDiskFile? _file;
    private int _position;

    public string Path => System.IO.Path.Combine(directory, $"{Prefix}{_id:N}");

    /// <summary>The logs that have entries here, which their segments may lack, in a repeatable order.</summary>
    public OrderedDictionary<IJournaledLog, bool> Logs { get; } = [];

    /// <summary>Returns the id in the name of a journal file, or null for any other name.</summary>
    public static Guid? IdOf(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && Guid.TryParseExact(name.AsSpan(Prefix.Length), "N", out Guid id) ? id : null;

    public bool HasRoomFor(JournalRound round) => round.Size <= size - _position;

    /// <summary>Returns the share of the file that is used once it has a round.</summary>
    public double FillWith(JournalRound round) => (double)(_position + round.Size) / size;

    /// <summary>Creates the file, full of zeros. Returns false if that was given up.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public bool TryCreate(Func<bool> isWanted)
    {
        _file = disk.Open(Path, create: true);
        byte[] zeros = new byte[Math.Min(ChunkBytes, size)];
        for (int filled = 0; filled < size;)
        {
            if (!isWanted())
            {
                return false;
            }

            _file.Write(zeros, filled);
            filled += zeros.Length;
            if (filled % BytesPerSync == 0 && filled < size)
            {
                syncer.Sync(_file, Path);
            }
        }

        SyncWithName();
        return true;
    }

    /// <summary>Writes a round, and returns when it is durable.</summary>
    /// <exception cref="IOException">The disk failed or is full. The file must take no further round.</exception>
    public void Append(JournalRound round)
    {
        _file!.Write(round.Seal(_id, _position), _position);
        syncer.SyncData(_file, Path);
        _position += round.Size;
    }

    /// <summary>Empties the file. No log may need its entries.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Renew(Guid next)
    {
        Dispose();
        disk.MoveFile(Path, System.IO.Path.Combine(directory, $"{Prefix}{next:N}"));
        (_id, _position) = (next, 0);
        _file = disk.Open(Path, create: false);
        SyncWithName();
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete()
    {
        Dispose();
        disk.DeleteFile(Path);
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    /// <summary>The file comes last, because only its sync makes a name durable on Windows and macOS.</summary>
    private void SyncWithName()
    {
        syncer.SyncDirectory(directory);
        syncer.Sync(_file!, Path);
    }
}
