using System.Numerics;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// The entries of a cache and what they hold. It decides what is downloaded, written and evicted next, and does none of
/// that work. The cache's lock guards it.
/// </summary>
/// <param name="options">The limits.</param>
/// <param name="maxMemory">The limit of <see cref="MemoryBytes"/>.</param>
/// <param name="delete">Receives each file that is no longer used.</param>
internal sealed class CacheTable(RemoteCacheOptions options, long maxMemory, Action<CacheFile> delete)
{
    /// <summary>What an entry costs beside its content. It makes the limit of memory a limit of their number too.</summary>
    public const int EntryBytes = 2048;

    /// <summary>
    /// Entries that are too small for a file keep one part in this many of the memory. Each costs a request to the store,
    /// and a single chunk would displace thousands.
    /// </summary>
    private const int PartOfSmallEntries = 8;

    private readonly Dictionary<CacheKey, CacheEntry> _entries = [];

    // The downloads that wait, oldest first.
    private readonly LinkedList<CacheEntry> _demanded = [];
    private readonly LinkedList<CacheEntry> _ahead = [];

    // The finished entries, least recently used first.
    private readonly LinkedList<CacheEntry> _small = [];
    private readonly LinkedList<CacheEntry> _inMemory = [];
    private readonly LinkedList<CacheEntry> _inFiles = [];

    private readonly LinkedList<CacheEntry> _unwritten = [];
    private readonly StreamedChunks _streamed = new();
    private CacheEntry? _writing;
    private int _checksOfWrite;
    private long _smallMemory;
    private long _unreadBytes;
    private long _unreadMemory;
    private int _files;

    public long MemoryBytes { get; private set; }

    public long DiskBytes { get; private set; }

    public int Waiting => _demanded.Count + _ahead.Count;

    public bool IsEmpty => _entries.Count == 0;

    public bool HasFileWork => _inFiles.Count > 0 || _unwritten.Count > 0 || _streamed.Newest is not null;

    /// <summary>The entries that are not being downloaded.</summary>
    public IEnumerable<CacheEntry> Resting => _demanded.Concat(_ahead).Concat(_small).Concat(_inMemory).Concat(_inFiles);

    /// <summary>False if the write has lasted from one check to the next.</summary>
    private bool IsWritingFast => _writing is not null && _checksOfWrite < 2;

    private CacheEntry? NextDownload => (_demanded.First ?? _ahead.First)?.Value;

    private bool HasFewSmallEntries => _smallMemory <= maxMemory / PartOfSmallEntries;

    /// <summary>The size of the pooled array for so many bytes.</summary>
    public static long ArrayBytes(long length) => (long)BitOperations.RoundUpToPowerOf2((ulong)length);

    public CacheEntry? Find(CacheKey key) => _entries.GetValueOrDefault(key);

    /// <summary>Whether a reader's download may join the queue. One that only reads ahead gives up its place.</summary>
    public bool MakeRoomInQueue()
    {
        if (Waiting >= options.MaxWaitingDownloads && _ahead.Last is { } last)
        {
            Remove(last.Value);
        }

        return Waiting < options.MaxWaitingDownloads;
    }

    /// <summary>
    /// What is read ahead may take half of the cache. With more, many readers would evict each other's unread chunks.
    /// </summary>
    public bool MayReadAhead(int length, long diskLimit) =>
        Waiting < options.MaxWaitingDownloads && _unreadBytes + length <= Math.Max(diskLimit, maxMemory) / 2;

    public void Add(CacheEntry entry)
    {
        _entries.Add(entry.Source.Key, entry);
        (entry.IsUnread ? _ahead : _demanded).AddLast(entry.Place);
        Count(entry, 1);
    }

    /// <summary>Notes that a reader wants an entry, now or soon.</summary>
    public void Touch(CacheEntry entry, long now, bool isRead)
    {
        entry.UsedAt = now;
        _streamed.Touch(entry);
        if (entry.Place.List == _small || entry.Place.List == _inMemory || entry.Place.List == _inFiles)
        {
            MoveTo(entry.Place.List, entry);
        }

        if (isRead && entry.IsUnread)
        {
            Count(entry, -1);
            entry.IsUnread = false;
            Count(entry, 1);
            if (entry.Place.List == _ahead)
            {
                MoveTo(_demanded, entry);
            }
        }
    }

    /// <summary>Notes that a reader is done with an entry.</summary>
    public void Pass(CacheEntry entry) => _streamed.Pass(entry);

    /// <summary>Returns the next download that has room in memory, pinned and with that memory counted.</summary>
    public CacheEntry? TakeDownload(int running)
    {
        if (NextDownload is not { } entry || IsTooFarAhead(entry))
        {
            return null;
        }

        bool Fits() => HasMemoryFor(entry);
        Evict(_streamed.Passed, Fits, sparesUnread: true);

        // Writes make room without dropping anything. But they may hang, so one download for a reader always goes on.
        if (!Fits() && IsWritingFast && (running > 0 || entry.IsUnread))
        {
            return null;
        }

        Evict(_small, () => Fits() || HasFewSmallEntries, sparesUnread: entry.IsUnread);
        Evict(_inMemory, Fits, sparesUnread: entry.IsUnread);

        // A reader's download that is larger than the limit runs alone.
        bool isAlone = HasFewSmallEntries && MemoryBytes - _smallMemory <= (_writing?.MemoryBytes ?? 0);
        if (!Fits() && (entry.IsUnread || !isAlone))
        {
            return null;
        }

        MoveTo(null, entry);
        SetMemory(entry, MemoryOfDownload(entry));
        entry.Pins++;
        return entry;
    }

    /// <summary>Takes an entry whose download has succeeded or failed, with the memory that it keeps.</summary>
    public void Downloaded(CacheEntry entry, long bytes)
    {
        SetMemory(entry, EntryBytes + bytes);
        if (!entry.IsRemoved)
        {
            MoveTo(IsSmall(entry) ? _small : _inMemory, entry);
            if (entry.Failure is null && !IsSmall(entry) && !_streamed.TryAdd(entry))
            {
                _unwritten.AddLast(entry.WritePlace);
            }
        }

        Unpin(entry);
    }

    /// <summary>Returns the next entry that has room in a file, pinned. One is written at a time.</summary>
    public CacheEntry? TakeWrite(long diskLimit)
    {
        if (_writing is not null || NextWrite() is not { } entry || entry.Source.Length > diskLimit)
        {
            return null;
        }

        if (!Evict(_inFiles, () => DiskBytes + entry.Source.Length <= diskLimit && _files < options.MaxFiles, sparesUnread: false))
        {
            return null;
        }

        entry.WritePlace.List!.Remove(entry.WritePlace);
        entry.Pins++;
        _writing = entry;
        _checksOfWrite = 0;
        return entry;
    }

    /// <summary>Called at intervals, so that downloads stop waiting for a write that hangs.</summary>
    public void CheckWrite() => _checksOfWrite++;

    /// <summary>Takes an entry whose write has succeeded or failed.</summary>
    public void Written(CacheEntry entry)
    {
        _writing = null;
        if (entry.File is { } file)
        {
            DiskBytes += file.Length;
            _files++;
            SetMemory(entry, 0);
            MoveTo(entry.IsRemoved ? null : _inFiles, entry);
        }

        Unpin(entry);
    }

    public void ShrinkFiles(long diskLimit) => Evict(_inFiles, () => DiskBytes <= diskLimit, sparesUnread: false);

    public void ShrinkMemory()
    {
        Evict(_small, static () => false, sparesUnread: false);
        Evict(_inMemory, static () => false, sparesUnread: false);
    }

    public void Unpin(CacheEntry entry)
    {
        entry.Pins--;
        FreeIfUnused(entry);
    }

    /// <summary>Makes the key unknown. The content stays for those who have pinned it.</summary>
    public void Remove(CacheEntry entry)
    {
        if (entry.IsRemoved)
        {
            return;
        }

        _entries.Remove(entry.Source.Key);
        MoveTo(null, entry);
        entry.WritePlace.List?.Remove(entry.WritePlace);
        entry.IsRemoved = true;
        FreeIfUnused(entry);
    }

    private static long MemoryOfDownload(CacheEntry entry) => EntryBytes + ArrayBytes(entry.Source.Length) + entry.Source.WorkBytes;

    private bool HasMemoryFor(CacheEntry download) => MemoryBytes + MemoryOfDownload(download) <= maxMemory;

    private bool IsTooFarAhead(CacheEntry download) =>
        download.IsUnread && _unreadMemory + ArrayBytes(download.Source.Length) > maxMemory / 2;

    /// <summary>A streamed chunk is written only to make room for a download.</summary>
    private CacheEntry? NextWrite() =>
        _unwritten.First?.Value ?? (NextDownload is { } download && !MakeRoomFor(download) ? _streamed.Newest : null);

    private bool MakeRoomFor(CacheEntry download) =>
        !IsTooFarAhead(download) && Evict(_streamed.Passed, () => HasMemoryFor(download), sparesUnread: true);

    private void MoveTo(LinkedList<CacheEntry>? list, CacheEntry entry)
    {
        _smallMemory -= entry.Place.List == _small ? entry.MemoryBytes : 0;
        _smallMemory += list == _small ? entry.MemoryBytes : 0;
        entry.Place.List?.Remove(entry.Place);
        list?.AddLast(entry.Place);
    }

    private bool IsSmall(CacheEntry entry) => entry.Source.Length < Math.Max(options.MinFileBytes, 1);

    /// <summary>Evicts until there is enough room. What was read ahead goes last, because it is about to be used.</summary>
    private bool Evict(LinkedList<CacheEntry> entries, Func<bool> isEnough, bool sparesUnread)
    {
        for (int pass = 0; pass < (sparesUnread ? 1 : 2); pass++)
        {
            LinkedListNode<CacheEntry>? next = entries.First;
            while (next is { Value: var entry } && !isEnough())
            {
                next = next.Next;
                if (entry.Pins == 0 && (pass > 0 || !entry.IsUnread))
                {
                    Remove(entry);
                }
            }
        }

        return isEnough();
    }

    private void FreeIfUnused(CacheEntry entry)
    {
        if (!entry.IsRemoved || entry.Pins > 0)
        {
            return;
        }

        Count(entry, -1);
        entry.DropBytes();
        entry.Lease?.Dispose();
        if (entry.File is { } file)
        {
            DiskBytes -= file.Length;
            _files--;
            delete(file);
        }
    }

    private void SetMemory(CacheEntry entry, long bytes)
    {
        Count(entry, -1);
        entry.MemoryBytes = bytes;
        entry.Lease?.ForceResize(bytes);
        Count(entry, 1);
    }

    private void Count(CacheEntry entry, int sign)
    {
        MemoryBytes += sign * entry.MemoryBytes;
        if (entry.IsUnread)
        {
            _unreadBytes += sign * (long)entry.Source.Length;
            _unreadMemory += sign * entry.MemoryBytes;
        }
    }
}
