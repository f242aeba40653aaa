using Barnabas.Memory;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// Downloads ranges of objects and keeps them for a while. It owns the downloads: readers of a range share one, and it goes on
/// when they give up. A range can be read as soon as it is in memory, and moves to a file in the background, so no reader
/// depends on the disk. Thread-safe: one short lock, under which nothing waits.
/// </summary>
internal sealed class RemoteCache : IAsyncDisposable
{
    /// <summary>The owner of the cache's share of the memory budget.</summary>
    public const string MemoryOwner = "remote storage";

    public static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(250);

    /// <summary>Also the minimum time between two downloads of a range that is damaged.</summary>
    public static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(5);

    /// <summary>How long anything stays unused in memory, in the queue, or ahead of a reader.</summary>
    public static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan MaxIdleTimeOfFile = TimeSpan.FromMinutes(10);

    /// <summary>A disk that takes longer counts as failed.</summary>
    public static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly RemoteCacheOptions _options;
    private readonly MemoryBudget _memory;
    private readonly Threads _threads;
    private readonly TimeProvider _time;
    private readonly CacheFiles _files;
    private readonly CancellationTokenSource _stopping = new();

    private readonly Lock _gate = new();
    private readonly CacheTable _table;
    private readonly List<(CacheEntry Entry, Task Task)> _running = [];

    /// <summary>Null while the cache is empty.</summary>
    private ITimer? _timer;
    private bool _isMeasuring;
    private bool _isDisposed;
    private long _downloadedBytes;
    private long _failedDownloads;

    public RemoteCache(RemoteCacheOptions options, MemoryBudget memory, Threads threads, TimeProvider time, ILogger logger)
    {
        _options = options;
        _memory = memory;
        _threads = threads;
        _time = time;
        _files = new CacheFiles(options, threads, time, logger);
        long maxMemory = Math.Min(options.MaxMemoryBytes, memory.MaxShare(MemoryUse.RemoteCache) / 2);
        _table = new CacheTable(options, maxMemory, _files.Delete);
        _files.Clear();
        memory.Shortage += OnShortage;
    }

    /// <summary>Without hits and misses, which only a reader can tell apart.</summary>
    public RemoteCacheCounters Counters
    {
        get
        {
            lock (_gate)
            {
                int downloads = _running.Count + _table.Waiting;
                return new(0, 0, _downloadedBytes, _failedDownloads, _table.DiskBytes, _table.MemoryBytes, downloads);
            }
        }
    }

    /// <summary>
    /// Returns an entry with its content, which the caller must <see cref="Unpin"/>. An entry in memory must not stay pinned
    /// while its user waits for another, or the two could wait for each other's memory.
    /// </summary>
    /// <exception cref="ObjectStoreException">The download has failed, now or a moment ago, or too many are waiting.</exception>
    public async ValueTask<CacheEntry> PinAsync(CacheSource source, CacheAccess access)
    {
        CacheEntry entry;
        lock (_gate)
        {
            if (_table.Find(source.Key) is { DoneAt: not null, Failure: null } ready)
            {
                return Pin(ready, access);
            }

            access.AnnounceWait();
            access.HasMissed = true;
            entry = Pin(Demand(source), access);
            StartWork();
        }

        try
        {
            await entry.Done.Task.WaitAsync(access.Cancellation).ConfigureAwait(false);
            lock (_gate)
            {
                return entry.Failure is null ? entry : throw Report(entry);
            }
        }
        catch
        {
            Unpin(entry);
            throw;
        }
    }

    public void Unpin(CacheEntry entry)
    {
        lock (_gate)
        {
            _table.Unpin(entry);
            StartWork();
        }
    }

    /// <summary>Called when an access ends, and before it waits for memory.</summary>
    public void Release(CacheAccess access)
    {
        if (access.Held is { } held)
        {
            access.Held = null;
            Unpin(held);
        }
    }

    /// <summary>Whether an access has to give up, because it may not wait for this download.</summary>
    public bool Lacks(CacheSource source, CacheAccess access) => !access.MayWait && !Has(source.Key);

    public bool Has(CacheKey key)
    {
        lock (_gate)
        {
            return _table.Find(key) is { DoneAt: not null, Failure: null };
        }
    }

    /// <summary>
    /// Starts a download that no reader waits for yet, if there is room. Returns the parsed object if it is there already.
    /// </summary>
    public object? ReadAhead(CacheSource source, bool isStreamed = false)
    {
        lock (_gate)
        {
            if (_table.Find(source.Key) is { } entry)
            {
                _table.Touch(entry, _time.GetTimestamp(), isRead: false);
                return entry.Parsed;
            }

            if (!_isDisposed && _table.MayReadAhead(source.Length, _files.Limit))
            {
                _table.Add(new CacheEntry(source, _threads) { IsUnread = true, IsStreamed = isStreamed, UsedAt = _time.GetTimestamp() });
                StartWork();
            }

            return null;
        }
    }

    /// <summary>Notes that a reader has read a chunk to its end.</summary>
    public void Pass(CacheKey key)
    {
        lock (_gate)
        {
            if (_table.Find(key) is { } entry)
            {
                _table.Pass(entry);
            }
        }
    }

    /// <summary>Forgets bytes that have failed a check, unless they have only just arrived. Returns whether it did.</summary>
    public bool Distrust(CacheKey key)
    {
        lock (_gate)
        {
            if (_table.Find(key) is not { DoneAt: { } done, Failure: null } entry || _time.GetElapsedTime(done) < MaxBackoff)
            {
                return false;
            }

            _table.Remove(entry);
            return true;
        }
    }

    /// <summary>Called when the file of a pinned entry cannot be read. The next reader downloads the range again.</summary>
    public void OnFileFailed(CacheEntry entry, Exception failure)
    {
        _files.Fail(failure);
        lock (_gate)
        {
            _table.Remove(entry);
            _table.ShrinkFiles(_files.Limit);
        }
    }

    /// <summary>
    /// Ends the downloads and deletes the files. Records that were handed out stay readable until they are disposed.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        Task[] downloads;
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            _isDisposed = true;
            _timer?.Dispose();
            downloads = [.. _running.Select(static download => download.Task)];
            foreach (CacheEntry entry in _table.Resting.Concat(_running.Select(static download => download.Entry)).ToList())
            {
                if (entry.DoneAt is null && entry.Place.List is not null)
                {
                    entry.Failure = Stopped();
                    entry.Done.Complete();
                }

                _table.Remove(entry);
            }
        }

        _memory.Shortage -= OnShortage;
        await _threads.CancelAsync(_stopping).ConfigureAwait(false);
        foreach (Task download in downloads)
        {
            await download.ConfigureAwait(false);
        }

        _stopping.Dispose();

        // Twice, because a write that is still running deletes its file afterwards. The next start deletes what a disk that
        // hangs has kept.
        for (int i = 0; i < 2; i++)
        {
            await _files.DrainAsync().WaitAsync(DiskTimeout / 2, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static ObjectStoreException Stopped() => new(StoreFault.Unavailable, "The node is stopping, and reads nothing more.");

    /// <summary>Each reader gets an exception of its own, because throwing changes it.</summary>
    private static ObjectStoreException Report(CacheEntry entry)
    {
        entry.IsFailureReported = true;
        return new ObjectStoreException(entry.Failure!.Fault, entry.Failure.Message, entry.Failure);
    }

    private CacheEntry Pin(CacheEntry entry, CacheAccess access)
    {
        // One pin is the caller's, and the other replaces that of the access.
        entry.Pins += 2;
        if (access.Held is { } earlier)
        {
            _table.Unpin(earlier);
        }

        access.Held = entry;
        _table.Touch(entry, _time.GetTimestamp(), isRead: true);
        return entry;
    }

    /// <summary>Returns the download that a reader has to wait for.</summary>
    private CacheEntry Demand(CacheSource source)
    {
        if (_isDisposed)
        {
            throw Stopped();
        }

        CacheEntry? earlier = _table.Find(source.Key);
        if (earlier is { DoneAt: null })
        {
            return earlier;
        }

        if (earlier is { DoneAt: { } failed })
        {
            // Readers may give up sooner than a download does, and would otherwise never learn why they get nothing.
            bool isNews = !earlier.IsFailureReported && !earlier.IsUnread;
            if (isNews || _time.GetElapsedTime(failed) < ExponentialBackoff.After(earlier.Failures, FirstBackoff, MaxBackoff))
            {
                throw Report(earlier);
            }

            _table.Remove(earlier);
        }

        if (!_table.MakeRoomInQueue())
        {
            throw new ObjectStoreException(
                StoreFault.Unavailable,
                $"{_table.Waiting} downloads are waiting for the remote store already, so {source.Key.Object} has to be "
                    + "read later. The store is slow, or too many partitions are read at once.");
        }

        var entry = new CacheEntry(source, _threads) { Failures = earlier?.Failures ?? 0 };
        _table.Add(entry);
        return entry;
    }

    /// <summary>Starts whatever has room now. Called under the lock after every change.</summary>
    private void StartWork()
    {
        if (_isDisposed)
        {
            return;
        }

        if (_timer is null && !_table.IsEmpty)
        {
            _timer = _time.CreateTimer(_ => Check(), null, CheckInterval, Timeout.InfiniteTimeSpan);
            Measure();
        }

        StartWrite();
        while (_running.Count < _options.MaxDownloads && _table.TakeDownload(_running.Count) is { } entry)
        {
            entry.Lease = _memory.Open(MemoryOwner, MemoryUse.RemoteCache);
            _running.Add((entry, _threads.Run(() => DownloadAsync(entry))));

            // The next download may need the memory of a streamed chunk.
            StartWrite();
        }
    }

    private void StartWrite()
    {
        if (_table.TakeWrite(_files.Limit) is { } unwritten)
        {
            _files.Write(unwritten.Bytes.AsMemory(0, unwritten.Source.Length), file => OnWritten(unwritten, file));
        }
    }

    private async Task DownloadAsync(CacheEntry entry)
    {
        CacheSource source = entry.Source;
        CacheLoad load = default;
        ObjectStoreException? failure = null;
        try
        {
            await entry.Lease!.GrowAsync(entry.MemoryBytes, _stopping.Token).ConfigureAwait(false);

            // After a failure the array does not return to the pool, because a call that has timed out may still write to it.
            byte[] bytes = SharedArrays.Rent(source.Length);
            load = await source.Load(bytes.AsMemory(0, source.Length), _stopping.Token).ConfigureAwait(false);
            _options.OnDownloaded?.Invoke(load.DownloadedBytes);
            entry.Bytes = bytes;
        }
        catch (Exception cause)
        {
            failure = _stopping.IsCancellationRequested ? Stopped() : cause as ObjectStoreException;
            failure ??= new ObjectStoreException(
                StoreFault.Unavailable, $"Cannot download {source.Key.Object}: {cause.Message}", cause);
        }

        lock (_gate)
        {
            _running.RemoveAll(download => download.Entry == entry);
            _downloadedBytes += load.DownloadedBytes;
            _failedDownloads += failure is null ? 0 : 1;
            entry.Failures += failure is null ? 0 : 1;
            entry.Failure = failure;
            entry.Parsed = load.Parsed;
            entry.DoneAt = _time.GetTimestamp();
            entry.UsedAt = entry.DoneAt.Value;
            _table.Downloaded(entry, failure is null ? CacheTable.ArrayBytes(source.Length) + load.ParsedBytes : 0);
            entry.Done.Complete();
            StartWork();
        }
    }

    private void OnWritten(CacheEntry entry, CacheFile? file)
    {
        if (file is not null)
        {
            entry.File = file;
            entry.DropBytes();
        }

        lock (_gate)
        {
            _table.Written(entry);
            _table.ShrinkFiles(_files.Limit);
            StartWork();
        }
    }

    private void Measure()
    {
        if (_isMeasuring)
        {
            return;
        }

        _isMeasuring = true;
        _files.Measure(() =>
        {
            lock (_gate)
            {
                _isMeasuring = false;
                _table.ShrinkFiles(_files.Limit);
                StartWork();
            }
        });
    }

    /// <summary>Frees what is idle, and makes room for logs that grow, even while nothing is read.</summary>
    private void Check()
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            long now = _time.GetTimestamp();
            foreach (CacheEntry entry in _table.Resting.Where(entry => IsIdle(entry, now)).ToList())
            {
                _table.Remove(entry);
            }

            _table.CheckWrite();
            if (_table.HasFileWork)
            {
                Measure();
            }

            StartWork();
            if (_table.IsEmpty)
            {
                _timer!.Dispose();
                _timer = null;
            }
            else
            {
                _timer!.Change(CheckInterval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private bool IsIdle(CacheEntry entry, long now) =>
        entry.Pins == 0
        && _time.GetElapsedTime(entry.UsedAt, now) >= (entry.File is null || entry.IsUnread ? MaxIdleTime : MaxIdleTimeOfFile);

    private void OnShortage()
    {
        lock (_gate)
        {
            _table.ShrinkMemory();
            StartWork();
        }
    }
}
