using System.Buffers;

namespace Barnabas.Broker.Backups;

/// <summary>Fills packs, and uploads a few at a time. After a failure, none of them counts. Owned by one task.</summary>
internal sealed class PackWriter(PackStore store, long round, Random random) : IAsyncDisposable
{
    /// <summary>The most that goes to S3 in one request. Only a larger batch makes a larger pack.</summary>
    public const int PackBytes = 8 << 20;

    /// <summary>A sweep joins the packs below this size.</summary>
    public const int SmallPackBytes = 1 << 20;

    private const int MaxUploads = 3;
    private const int SmallBuffer = 64 * 1024;

    private readonly Queue<(Task Upload, ArrayBufferWriter<byte> Buffer)> _uploads = [];
    private readonly List<PackRange> _ranges = [];
    private readonly List<Pack> _packs = [];
    private ArrayBufferWriter<byte> _buffer = new();

    /// <summary>The end of the packs' names.</summary>
    public string Kind { get; init; } = "pack";

    public async Task AddAsync(PackRange range, ReadOnlyMemory<byte> batches)
    {
        if ((long)_buffer.WrittenCount + batches.Length > PackBytes)
        {
            await SealAsync().ConfigureAwait(false);
        }

        if (_ranges is [.., var last] && (last.Key, last.Generation, last.End) == (range.Key, range.Generation, range.Start))
        {
            _ranges[^1] = last with { End = range.End, Length = last.Length + batches.Length };
        }
        else
        {
            _ranges.Add(range with { Position = _buffer.WrittenCount, Length = batches.Length });
        }

        // Doubling would leave as much garbage again, in the heap for large objects.
        int room = _buffer.WrittenCount + batches.Length > SmallBuffer ? PackBytes - _buffer.WrittenCount : 0;
        batches.Span.CopyTo(_buffer.GetSpan(Math.Max(room, batches.Length)));
        _buffer.Advance(batches.Length);
    }

    /// <summary>Returns the packs, once all are in the store.</summary>
    public async Task<List<Pack>> FinishAsync()
    {
        await SealAsync().ConfigureAwait(false);
        while (_uploads.TryDequeue(out var pending))
        {
            await pending.Upload.ConfigureAwait(false);
        }

        return _packs;
    }

    /// <summary>Uploads are left only after a failure, which the caller already has.</summary>
    public async ValueTask DisposeAsync()
    {
        while (_uploads.TryDequeue(out var pending))
        {
            await pending.Upload.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the current pack.</summary>
    public async Task SealAsync()
    {
        if (_ranges.Count == 0)
        {
            return;
        }

        ReadOnlyMemory<byte> bytes = _buffer.WrittenMemory;
        var ranges = _ranges.ConvertAll(
            range => range with { Checksum = PackRange.ChecksumOf(bytes.Span.Slice(range.Position, range.Length)) });
        var pack = new Pack(PackStore.NewName(round, Kind, random), bytes.Length, ranges);
        _packs.Add(pack);
        _ranges.Clear();
        _uploads.Enqueue((store.PutAsync(pack.Name, bytes), _buffer));
        if (_uploads.Count < MaxUploads && !_uploads.Peek().Upload.IsCompleted)
        {
            _buffer = new ArrayBufferWriter<byte>();
            return;
        }

        var oldest = _uploads.Dequeue();
        await oldest.Upload.ConfigureAwait(false);
        _buffer = oldest.Buffer;
        _buffer.ResetWrittenCount();
    }
}
