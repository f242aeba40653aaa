using Barnabas.Memory;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// One download and its outcome. The bytes arrive in memory, and may move to a file later. The cache's lock guards the state.
/// A user that has pinned the entry may read its content without that lock.
/// </summary>
internal sealed class CacheEntry
{
    private readonly Lock _bytesGate = new();
    private byte[]? _bytes;

    public CacheEntry(CacheSource source, Threads threads)
    {
        Source = source;
        Done = new Completion(threads);
        Place = new LinkedListNode<CacheEntry>(this);
        WritePlace = new LinkedListNode<CacheEntry>(this);
    }

    public CacheSource Source { get; }

    /// <summary>
    /// Completes when there is content or a <see cref="Failure"/>. It never fails, because nobody may be waiting.
    /// </summary>
    public Completion Done { get; }

    /// <summary>When it got its content or its failure, on the monotonic clock. Null until then.</summary>
    public long? DoneAt { get; set; }

    public long UsedAt { get; set; }

    /// <summary>Its place in a queue of downloads, or among the entries in memory or in files.</summary>
    public LinkedListNode<CacheEntry> Place { get; }

    /// <summary>Its place among the entries that wait to be written to a file, or among the streamed ones.</summary>
    public LinkedListNode<CacheEntry> WritePlace { get; }

    /// <summary>The readers, the download and the write that use it. Its content stays until the last one is done.</summary>
    public int Pins { get; set; }

    /// <summary>It was requested ahead of a reader, and no reader has asked for it yet.</summary>
    public bool IsUnread { get; set; }

    /// <summary>It was requested for a long sequential read, so it may become one of the <see cref="StreamedChunks"/>.</summary>
    public bool IsStreamed { get; init; }

    public bool IsRemoved { get; set; }

    /// <summary>What it holds of the cache's memory. <see cref="Lease"/> holds the same of the node's budget.</summary>
    public long MemoryBytes { get; set; }

    public MemoryLease? Lease { get; set; }

    public object? Parsed { get; set; }

    /// <summary>Set before the bytes leave memory.</summary>
    public CacheFile? File { get; set; }

    public ObjectStoreException? Failure { get; set; }

    /// <summary>How many downloads of this key have failed in a row.</summary>
    public int Failures { get; set; }

    public bool IsFailureReported { get; set; }

    /// <summary>The bytes, for the download that sets them and for the write. Readers use <see cref="TryCopy"/>.</summary>
    public byte[]? Bytes
    {
        get => Volatile.Read(ref _bytes);
        set => _bytes = value;
    }

    /// <summary>Returns false if the bytes have moved to <see cref="File"/>.</summary>
    public bool TryCopy(int offset, Span<byte> destination)
    {
        lock (_bytesGate)
        {
            _bytes?.AsSpan(offset, destination.Length).CopyTo(destination);
            return _bytes is not null;
        }
    }

    public void DropBytes()
    {
        lock (_bytesGate)
        {
            SharedArrays.Return(_bytes ?? []);
            Volatile.Write(ref _bytes, null);
        }
    }
}
