using System.Collections.Concurrent;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// One file of a journal. Its name has the id that its checksums depend on, so a rename empties it. All its blocks are
/// written before the first round, so that the sync of a round changes no metadata. One round writes at a time, and
/// several may sync. Creating, renewing and deleting need the file to themselves.
/// </summary>
internal sealed class JournalFile(string directory, int size, LogSyncer syncer, StorageContext context) : IDisposable
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Zeros are synced after so many bytes, so that they do not hold up the rounds for long.</summary>
    private const int BytesPerSync = 4 << 20;

    /// <summary>
    /// The open files that no round is using. Linux reports a failed write-back once for each, so rounds that overlap must
    /// not share one.
    /// </summary>
    private readonly ConcurrentStack<IDiskFile> _handles = new();
    private readonly Lock _gate = new();

    /// <summary>The ids in the entries, with their logs, in a repeatable order. Guarded by the gate.</summary>
    private readonly OrderedDictionary<Guid, IJournaledLog> _notes = [];
    private JournalFileName _name = new(context.NewJournalId());
    private volatile int _position;

    /// <summary>The rounds below this position are durable.</summary>
    private volatile int _durable;

    /// <summary>From here on, the file has only zeros, unless the current rounds reach further.</summary>
    private int _zerosFrom;
    private volatile bool _mustErase;

    public string Path => System.IO.Path.Combine(directory, _name.ToString());

    public int Size => size;

    public int UsedBytes => _position;

    public int FreeBytes => size - _position;

    /// <summary>The uptime of the first round since the file was last emptied.</summary>
    public long UsedSince { get; private set; }

    /// <summary>The uptime since which the file may have had records, including those that a rename has made invalid.</summary>
    public long? DirtySince { get; private set; }

    /// <summary>Whether the next renewal overwrites all records with zeros.</summary>
    public bool MustErase
    {
        get => _mustErase;
        set => _mustErase = value;
    }

    /// <summary>The logs that have entries here.</summary>
    public IJournaledLog[] Logs
    {
        get
        {
            lock (_gate)
            {
                return [.. _notes.Values.Distinct()];
            }
        }
    }

    /// <summary>Called before an entry with this id is added to a round.</summary>
    public void OnEntry(Guid id, IJournaledLog log)
    {
        lock (_gate)
        {
            _notes.TryAdd(id, log);
        }
    }

    public bool HasEntriesOf(Guid id)
    {
        lock (_gate)
        {
            return _notes.ContainsKey(id);
        }
    }

    /// <summary>Creates the file, full of zeros. Returns false if that was given up.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public bool TryCreate(Func<bool> isWanted)
    {
        IDiskFile handle = context.Disk.Open(Path, create: true);
        _handles.Push(handle);
        if (!TryWriteZeros(handle, 0, size, isWanted))
        {
            return false;
        }

        // The file comes last, because only its sync makes a name durable on Windows and macOS.
        syncer.SyncDirectory(directory);
        syncer.Sync(handle, Path);
        return true;
    }

    /// <summary>Writes a round. Returns the handle that has to be passed to <see cref="Sync"/>.</summary>
    /// <exception cref="IOException">The disk failed or is full. The file must take no further round.</exception>
    public IDiskFile Write(JournalRound round)
    {
        IDiskFile handle = _handles.TryPop(out IDiskFile? idle) ? idle : context.Disk.Open(Path, create: false);
        int position = _position;
        if (position == 0)
        {
            UsedSince = context.Uptime;
            DirtySince ??= UsedSince;
        }

        _position = position + round.Size;
        try
        {
            handle.Write(round.Seal(_name.Id, position, _durable), position);
            return handle;
        }
        catch (IOException)
        {
            _handles.Push(handle);
            throw;
        }
    }

    /// <summary>Returns when the round that has got this handle is durable.</summary>
    /// <exception cref="IOException">The disk failed. The file must take no further round.</exception>
    public void Sync(IDiskFile handle)
    {
        try
        {
            syncer.SyncData(handle, Path);

            // Other systems may report a failure to only one of several concurrent syncs.
            syncer.ThrowIfFailed(Path);
        }
        finally
        {
            _handles.Push(handle);
        }
    }

    /// <summary>Called when all rounds below a position are durable.</summary>
    public void OnDurable(int position) => _durable = position;

    /// <summary>Empties the file. No log may need its entries.</summary>
    /// <exception cref="IOException">The disk failed or is full. The call can be repeated.</exception>
    public void Renew()
    {
        Dispose();
        var next = new JournalFileName(context.NewJournalId());
        context.Disk.MoveFile(Path, System.IO.Path.Combine(directory, next.ToString()));
        _name = next;
        IDiskFile handle = context.Disk.Open(Path, create: false);
        _handles.Push(handle);

        // The new name comes first, because zeros among valid rounds would look like damage.
        syncer.SyncDirectory(directory);
        syncer.Sync(handle, Path);
        lock (_gate)
        {
            _notes.Clear();
        }

        // The last rounds have overwritten the older records, except those at the end.
        int keptBytes = _mustErase ? 0 : _position;
        Erase(handle, keptBytes, Math.Max(_zerosFrom, _position));
        DirtySince = keptBytes > 0 ? UsedSince : null;
        _zerosFrom = keptBytes;
        _mustErase = false;
        _position = 0;
        _durable = 0;
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete()
    {
        Dispose();
        context.Disk.DeleteFile(Path);
    }

    public void Dispose()
    {
        while (_handles.TryPop(out IDiskFile? handle))
        {
            handle.Dispose();
        }
    }

    private void Erase(IDiskFile handle, int from, int end)
    {
        if (from < end)
        {
            TryWriteZeros(handle, from, end, static () => true);
            syncer.SyncData(handle, Path);
        }
    }

    /// <summary>Leaves the last bytes unsynced.</summary>
    private bool TryWriteZeros(IDiskFile handle, int from, int end, Func<bool> isWanted)
    {
        byte[] zeros = new byte[Math.Min(ChunkBytes, end - from)];
        for (int position = from; position < end; position += zeros.Length)
        {
            if (!isWanted())
            {
                return false;
            }

            if (position > from && (position - from) % BytesPerSync == 0)
            {
                syncer.SyncData(handle, Path);
            }

            handle.Write(zeros.AsSpan(0, Math.Min(zeros.Length, end - position)), position);
        }

        return true;
    }
}
