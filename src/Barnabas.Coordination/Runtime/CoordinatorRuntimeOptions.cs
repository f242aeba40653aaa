using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Threading;

namespace Barnabas.Coordination.Runtime;

/// <summary>Settings of a <see cref="CoordinatorRuntime{TShard}"/>. Immutable.</summary>
internal sealed record CoordinatorRuntimeOptions
{
    /// <summary>Encoding holds several copies of a batch, and every replica has to decompress it for a load or a compaction.</summary>
    private const int BatchesPerHeap = 32;

    private const int MaxBytesOnAnyHeap = 256 << 20;

    /// <summary>The size of the largest change before its compression, in bytes.</summary>
    public long MaxUncompressedBytes { get; init; } = Math.Min(MemoryBudget.HeapOfProcess / BatchesPerHeap, MaxBytesOnAnyHeap);

    /// <summary>The number of bytes in each read while a partition is loaded (<c>offsets.load.buffer.size</c>).</summary>
    public int LoadBufferSize { get; init; } = 5 * 1024 * 1024;

    /// <summary>How long a reply waits for its records to be committed, in milliseconds (<c>offsets.commit.timeout.ms</c>).</summary>
    public int CommitTimeoutMs { get; init; } = 5000;

    /// <summary>How long a request may wait for the end of a load, in milliseconds. Later requests on its connection are blocked meanwhile.</summary>
    internal int LoadWaitMs { get; init; } = 1000;

    /// <summary>The compression of the batches that are written (<c>offsets.topic.compression.codec</c>).</summary>
    public CompressionCodec Compression { get; init; } = CompressionCodec.None;

    /// <summary>Runs loads, background work and long queues: on the thread pool, except in tests.</summary>
    public Action<Action> RunElsewhere { get; init; } = Threads.System.Post;

    /// <summary>Receives the duration of each load in milliseconds.</summary>
    internal Action<long>? Loaded { get; init; }

    /// <summary>The threads on which callers wait for responses.</summary>
    internal Threads Answers { get; init; } = Threads.System;
}
