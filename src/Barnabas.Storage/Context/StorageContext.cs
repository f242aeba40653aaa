using System.Runtime.CompilerServices;
using Barnabas.Memory;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.WriteBehind;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Storage.Context;

/// <summary>The services that all logs of a broker share: disk, clock, randomness, logger, background work. Immutable; its members are thread-safe.</summary>
internal sealed record StorageContext
{
    /// <summary>A scan of so many bytes takes about a tenth of a second, and a point costs five syncs.</summary>
    internal const long DefaultResumePointBytes = 64 << 20;

    /// <summary>How many bytes are handed to the disk at a time: large enough for few calls, small enough for short waits.</summary>
    private const int WriteBehindChunk = 8 << 20;

    /// <summary>Kafka's default of <c>num.io.threads</c>.</summary>
    private const int DefaultThreads = 8;

    /// <summary>Kafka's default of <c>background.threads</c>.</summary>
    private const int DefaultBackgroundThreads = 10;

    private readonly Lock _randomLock = new();
    private readonly StrongBox<bool> _hasWarnedOfSyncs = new();
    private readonly Random _random;
    private readonly long _started;
    private readonly Lazy<WriteBehindQueue?> _writeBehind;
    private readonly Lazy<WriteBehindQueue?> _followerWriteBehind;
    private readonly Lazy<OpenFiles> _openFiles;

    public StorageContext(TimeProvider time, Random random)
    {
        Time = time;
        _started = time.GetTimestamp();
        Watch = new DiskWatch(FileDisk.Instance, [], Threading.Threads.System, time);
        _random = random;
        // Created on first use, when the properties have been set. Copies of this record share them, as they share the disk.
        _writeBehind = new(() => WriteBehindWith(CachedBytes));
        _followerWriteBehind = new(() => FollowerCachedBytes >= 0 && CachedBytes == WriteBehindQueue.Unlimited ? WriteBehindWith(FollowerCachedBytes) : _writeBehind.Value);
        _openFiles = new(() => new OpenFiles(Disk, MaxOpenFiles, failure => StorageLog.FewerOpenFiles(Logger, failure.Message)));
    }

    public TimeProvider Time { get; }

    public IDisk Disk { get; init; } = FileDisk.Instance;

    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Receives the events of all logs, possibly while a log's lock is held.</summary>
    internal Action<PartitionEvent>? OnEvent { get; init; }

    /// <summary>Runs work that no append waits for, such as the flush of a closed segment. By default on dedicated threads.</summary>
    public Action<Action> Background { get; init; } = Threading.Threads.System.Pool("disk background", static () => DefaultBackgroundThreads);

    /// <summary>Runs the parts of requests that wait for the disk, so that the network threads do not have to.</summary>
    internal DiskThreads Threads { get; init; } = new(Threading.Threads.System, "disk", static () => DefaultThreads);

    /// <summary>Creates the threads of a log directory. By default they all share the two pools above.</summary>
    internal Func<StorageContext, SyncThreads> NewSyncThreads { get; init; } =
        static context => new SyncThreads(context.Threads, context.Background);

    /// <summary>Called once for each disk failure, except transient ones such as a full disk, with the log directory and the exception.</summary>
    public Action<string, IOException> OnDirectoryFailure { get; init; } = static (_, _) => { };

    /// <summary>
    /// How many of the newest appended bytes stay in the page cache, for all logs together (<c>barnabas.log.cache.bytes</c>). With -1, the operating
    /// system decides that, and when to start writing.
    /// </summary>
    public long CachedBytes { get; init; } = -1;

    /// <summary>
    /// How many of the newest bytes that were copied from leaders stay in the page cache, unless <see cref="CachedBytes"/> limits all logs. With -1, they are
    /// cached like all others.
    /// </summary>
    internal long FollowerCachedBytes { get; init; } = -1;

    /// <summary>How many appended bytes make a log save a resume point at once.</summary>
    internal long ResumePointBytes { get; init; } = DefaultResumePointBytes;

    /// <summary>Only a broker needs a journal, because only its flushes are many and small.</summary>
    internal JournalOptions Journal { get; init; } = JournalOptions.Off;

    /// <summary>How many partition files are kept open at a time, for all logs together. A broker can have more partitions than that.</summary>
    public int MaxOpenFiles { get; init; } = OpenFileLimit.Share - OpenFileLimit.NodeReserve;

    /// <summary>How many syncs a log directory runs at once at most. They only wait, but each needs open files.</summary>
    internal int MaxSyncsAtOnce => Math.Clamp(MaxOpenFiles / 8, 2, 64);

    /// <summary>Returns the current value of <c>producer.id.expiration.ms</c>.</summary>
    public Func<long> ProducerIdExpirationMs { get; init; } = static () => 24 * 3600_000L;

    /// <summary>
    /// Called between two steps of long work under an append lock. That lock is not fair, so a thread that takes it again at once
    /// would keep the waiting appends out.
    /// </summary>
#pragma warning disable RS0030 // Only real threads can wait for the lock, and a simulation's clock does not move meanwhile.
    internal Action GiveWay { get; init; } = static () => Thread.Sleep(1);
#pragma warning restore RS0030

    /// <summary>Called when a log gets work that is due at a certain time: a file to delete, a <c>flush.ms</c>, a void note, or a failed flush.</summary>
    internal Action OnTimedWork { get; init; } = static () => { };

    /// <summary>Null if the broker has no remote store.</summary>
    internal RemoteCatalog? RemoteCatalog { get; init; }

    internal SalvageCounts Salvages { get; } = new();

    internal BatchOpener Batches { get; init; } = new(MemoryBudget.Unlimited());

    internal ProducerCounts Producers { get; init; } = new(MemoryBudget.Unlimited());

    /// <summary>Knows which log directories hang, if <see cref="Disk"/> reports to it.</summary>
    internal DiskWatch Watch { get; init; }

    internal OpenFiles OpenFiles => _openFiles.Value;

    /// <summary>Milliseconds since the epoch.</summary>
    public long Now => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Milliseconds on the monotonic clock, for intervals and delays: a step of the wall clock must neither skip nor stretch them.</summary>
    internal long Uptime => (long)Time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>Adds a configured delay, which may be the maximum value, meaning "never".</summary>
    internal static long Later(long uptime, long delayMs) => uptime > 0 && delayMs > long.MaxValue - uptime ? long.MaxValue : uptime + delayMs;

    internal long UptimeAfter(long delayMs) => Later(Uptime, delayMs);

    /// <summary>Converts a wall-clock time to the monotonic clock, by its distance from now.</summary>
    internal long UptimeAt(long now)
    {
        long ahead = now - Now;
        return Later(Uptime, ahead);
    }

    /// <summary>Returns a syncer for a directory of logs. All of them together warn once if directories cannot be synced.</summary>
    internal LogSyncer NewSyncer(string directory, SyncWidth? width = null) => new(Disk, directory)
    {
        Width = width,
        OnUnsupported = refusal =>
        {
            if (!Interlocked.Exchange(ref _hasWarnedOfSyncs.Value, true))
            {
                StorageLog.SyncUnsupported(Logger, refusal.Message);
            }
        },
    };

    internal void Report(PartitionEvent happened) => happened.Report(Logger, OnEvent);

    /// <summary>Runs work whose failure no caller would see, and logs that failure. On a background thread it would crash the process.</summary>
    internal void Try(string task, Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure)
        {
            StorageLog.TaskFailed(Logger, failure, task);
        }
    }

    /// <summary>Hands appended bytes to the write-behind queue, one chunk at a time. Called under the append lock of the segment's log.</summary>
    internal void OnAppended(LogSegment segment, bool isFollower)
    {
        if (segment.TryTakeAppended(WriteBehindChunk, out int position, out int length))
        {
            (isFollower ? _followerWriteBehind : _writeBehind).Value?.Add(segment.Log, position, length);
        }
    }

    private WriteBehindQueue? WriteBehindWith(long cachedBytes) =>
        cachedBytes < 0 ? null : new(cachedBytes, Background, failure => StorageLog.WriteBehindFailed(Logger, failure));

    internal long Jitter(long maxMs)
    {
        if (maxMs <= 0)
        {
            return 0;
        }

        lock (_randomLock)
        {
            return _random.NextInt64(maxMs);
        }
    }

    /// <summary>A journal holds the bytes of producers, who could imitate its rounds if they knew its ids.</summary>
#pragma warning disable RS0030 // It reads the system's secure generator. RandomNumberGenerator would load OpenSSL at each start.
    internal Guid NewJournalId() => Journal.HasSeededIds ? NewId() : Guid.NewGuid();
#pragma warning restore RS0030

    internal Guid NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        lock (_randomLock)
        {
            _random.NextBytes(bytes);
        }

        return new Guid(bytes, bigEndian: true);
    }
}
