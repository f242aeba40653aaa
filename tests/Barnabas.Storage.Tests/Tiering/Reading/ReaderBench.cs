using System.Buffers.Binary;
using Barnabas.Memory;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>A reader with small chunks over a simulated store, all on the test's thread. At the end it must hold nothing.</summary>
internal sealed class ReaderBench : IDisposable
{
    public const int Chunk = 4096;

    public static readonly RemotePartition Partition = new("topic", new Guid("00000000-0000-0000-0000-000000001234"), 0);

    private readonly SynchronizationContext? _testContext = SynchronizationContext.Current;
    private readonly TemporaryDirectory _directory = new();
    private int _segments;

    public ReaderBench(Func<RemoteCacheOptions, RemoteCacheOptions>? configure = null, long budget = 1L << 30)
    {
        // With a context, continuations would move to the thread pool.
        SynchronizationContext.SetSynchronizationContext(null);
        File.WriteAllText(Path.Combine(_directory.Path, "meta.properties"), "");
        Store = new SimulatedStore(Threads, Clock);
        Segments = new RemoteSegments(Store);
        Memory = new MemoryBudget(budget, Threads, Clock);
        Options = new RemoteCacheOptions
        {
            LogDirectories = [_directory.Path],
            Disk = Disk,
            ChunkBytes = Chunk,
            ReadAheadBytes = 4 * Chunk,
            MinFileBytes = 1000,
        };
        Options = configure?.Invoke(Options) ?? Options;
        Reader = NewReader();
    }

    public SteppedThreads Threads { get; } = new();

    public FakeTimeProvider Clock { get; } = new();

    public FaultyDisk Disk { get; } = new() { Usable = 100L << 30 };

    public LogLines Lines { get; } = new();

    public SimulatedStore Store { get; }

    public RemoteSegments Segments { get; }

    public MemoryBudget Memory { get; }

    public RemoteCacheOptions Options { get; }

    public RemoteReader Reader { get; private set; }

    public RemoteLog Log { get; private set; } = RemoteLog.Empty;

    public EpochHistory History { get; set; } = new([new EpochEntry(0, 0)], long.MaxValue);

    public string CacheDirectory => Path.Combine(_directory.Path, "remote-log-index-cache");

    public string[] CacheFiles => Directory.Exists(CacheDirectory) ? Directory.GetFiles(CacheDirectory) : [];

    /// <summary>Batches of one record and this size, whose timestamps are their offsets.</summary>
    public static byte[][] Batches(long first, int count, int size = 512)
    {
        int overhead = Batch.Of(valueSize: size).Length - size;
        return [.. Enumerable.Range(0, count).Select(i => Batch.Of(timestamp: first + i, valueSize: size - overhead, baseOffset: first + i))];
    }

    public static byte[] Join(IEnumerable<byte[]> parts) => [.. parts.SelectMany(static part => part)];

    public static byte[] BytesOf(RemoteReadResult result)
    {
        using RemoteRecords? records = result.Records;
        byte[] bytes = new byte[records?.Length ?? 0];
        Assert.Equal(bytes.Length, records?.Read(0, bytes) ?? 0);
        return bytes;
    }

    public T Finish<T>(Task<T> task)
    {
        Finish((Task)task);
        return task.GetAwaiter().GetResult();
    }

    public void Finish(Task task)
    {
        Threads.RunAll();
        Assert.True(task.IsCompleted, "The task still waits.");
        task.GetAwaiter().GetResult();
    }

    /// <summary>Moves the clock a second at a time.</summary>
    public void Pass(TimeSpan time)
    {
        for (; time > TimeSpan.Zero; time -= TimeSpan.FromSeconds(1))
        {
            Clock.Advance(time < TimeSpan.FromSeconds(1) ? time : TimeSpan.FromSeconds(1));
            Threads.RunAll();
        }
    }

    /// <summary>Uploads a segment of epoch 0, with an entry for each batch in both indexes.</summary>
    public RemoteSegment Upload(byte[][] batches, long? start = null, long? end = null, byte[]? transactions = null)
    {
        Storage.Segments.BatchFrame[] frames = [.. batches.Select(FrameOf)];
        long first = start ?? frames[0].BaseOffset;
        byte[] offsets = new byte[batches.Length * 8];
        byte[] times = new byte[batches.Length * 12];
        for (int i = 0, position = 0; i < batches.Length; position += batches[i++].Length)
        {
            BinaryPrimitives.WriteInt32BigEndian(offsets.AsSpan(i * 8), (int)(frames[i].LastOffset - first));
            BinaryPrimitives.WriteInt32BigEndian(offsets.AsSpan((i * 8) + 4), position);
            BinaryPrimitives.WriteInt64BigEndian(times.AsSpan(i * 12), frames[i].MaxTimestamp);
            BinaryPrimitives.WriteInt32BigEndian(times.AsSpan((i * 12) + 8), (int)(frames[i].LastOffset - first));
        }

        var files = new SegmentFiles
        {
            Log = ObjectContent.Of(Join(batches)),
            OffsetIndex = offsets,
            TimeIndex = times,
            TransactionIndex = transactions,
            EndState = new SegmentEndState("producers"u8.ToArray(), "epochs"u8.ToArray()),
        };
        return Upload(files, first, end ?? frames[^1].LastOffset, [new EpochEntry(0, first)], frames.Max(static frame => frame.MaxTimestamp));
    }

    public RemoteSegment Upload(SegmentFiles files, long start, long end, IEnumerable<EpochEntry> epochs, long maxTimestamp)
    {
        var segment = new RemoteSegment
        {
            Partition = Partition,
            Id = new Guid(++_segments, 0, 0, new byte[8]),
            StartOffset = start,
            EndOffset = end,
            Epochs = [.. epochs],
            SizeInBytes = (int)files.Log.Length,
            MaxTimestampMs = maxTimestamp,
            State = RemoteSegmentState.CopyFinished,
            TxnIndexEmpty = files.TransactionIndex.IsEmpty,
        };
        Finish(Segments.UploadAsync(segment, files, default));
        Log = Log.With(null, segment);
        return segment;
    }

    public void Replace(RemoteSegment before, RemoteSegment after) => Log = Log.With(before, after);

    /// <summary>The stored bytes, which a test may damage in place.</summary>
    public byte[] Stored(RemoteSegment segment, ObjectSuffix suffix) => Store[ObjectKeys.Of(segment, suffix)]!;

    public Task<RemoteReadResult> BeginRead(long offset, int maxBytes = 1, CancellationToken cancellation = default) =>
        Reader.ReadAsync(Log, History, new RemoteRead(offset, long.MaxValue, maxBytes, MinOneBatch: true), cancellation);

    /// <summary>Reads one batch by default.</summary>
    public byte[] Read(long offset, int maxBytes = 1) => BytesOf(Finish(BeginRead(offset, maxBytes)));

    public bool IsCached(long offset)
    {
        bool isCached = Reader.TryRead(Log, History, new RemoteRead(offset, offset + 1, 1, MinOneBatch: true), out RemoteReadResult result);
        result.Records?.Dispose();
        return isCached;
    }

    /// <summary>Reads as a consumer does, to the end of the remote segments.</summary>
    public byte[] ReadAll(long offset = 0, int maxBytes = 1500, Action? afterEach = null)
    {
        List<byte> bytes = [];
        while (Finish(BeginRead(offset, maxBytes)) is { IsMissing: false } result)
        {
            bytes.AddRange(BytesOf(result));
            Assert.True(result.NextOffset > offset);
            offset = result.NextOffset;
            afterEach?.Invoke();
        }

        return [.. bytes];
    }

    public RemoteAborted Aborted(long from, long to) => Finish(Reader.AbortedTransactionsAsync(Log, History, from, to, default));

    public TimestampOffset Find(long timestamp, long start, long end) =>
        Finish(Reader.FindTimestampAsync(Log, History, timestamp, start, end, default));

    public TimestampOffset FindLargest(long start, long end, long minTimestamp = -1) =>
        Finish(Reader.FindLargestTimestampAsync(Log, History, minTimestamp, start, end, default));

    /// <summary>Goes on with an empty cache.</summary>
    public void Restart()
    {
        Finish(Reader.DisposeAsync().AsTask());
        Reader = NewReader();
    }

    public void Dispose()
    {
        try
        {
            Threads.Hanging.Clear();
            Finish(Reader.DisposeAsync().AsTask());
            Assert.Equal((0, 0, 0), (Reader.Counters.MemoryBytes, Reader.Counters.DiskBytes, Disk.NowOpen));
            Assert.Empty(Memory.Holdings());
            Assert.Empty(CacheFiles);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(_testContext);
            _directory.Dispose();
        }
    }

    private static Storage.Segments.BatchFrame FrameOf(byte[] batch) =>
        Storage.Segments.BatchFrame.TryParse(batch, out var frame) ? frame : throw new ArgumentException("Not a batch.", nameof(batch));

    private RemoteReader NewReader() => new(Segments, Options, Memory, Threads, Clock, Lines);
}
