using Barnabas.Memory;
using Barnabas.Protocol.Wire;

namespace Barnabas.Monitoring;

/// <summary>
/// The text of one scrape, in pooled arrays. One array of many megabytes would be garbage that only a full collection frees.
/// One thread writes the text. Then its readers share it, and the last one returns the arrays.
/// </summary>
internal sealed class PooledText(MemoryLease lease) : SequentialStream(FileAccess.Write)
{
    /// <summary>A short response must not fail, so the first array is not counted.</summary>
    private const int FirstBytes = 16 * 1024;

    private const int MaxArrayBytes = 1 << 20;

    private readonly List<byte[]> _arrays = [];
    private int _usedOfLast;
    private int _readers;

    /// <summary>Valid until the last <see cref="Release"/>.</summary>
    public ReadOnlyMemory<byte>[] Pieces =>
        [.. _arrays.Select((array, i) => new ReadOnlyMemory<byte>(array, 0, i == _arrays.Count - 1 ? _usedOfLast : array.Length))];

    /// <summary>Call it before any reader can be done. Each call needs one <see cref="Release"/>.</summary>
    public void AddReader() => Interlocked.Increment(ref _readers);

    public void Release()
    {
        if (Interlocked.Decrement(ref _readers) == 0)
        {
            _arrays.ForEach(SharedArrays.Return);
            _arrays.Clear();
        }
    }

    /// <exception cref="MemoryLimitException">There is no room.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            if (_arrays.Count == 0 || _usedOfLast == _arrays[^1].Length)
            {
                AddArray();
            }

            int length = Math.Min(buffer.Length, _arrays[^1].Length - _usedOfLast);
            buffer[..length].CopyTo(_arrays[^1].AsSpan(_usedOfLast));
            _usedOfLast += length;
            buffer = buffer[length..];
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Ends the writing. Each response counts the text for its own client.</summary>
    protected override void Dispose(bool disposing)
    {
        lease.Dispose();
        base.Dispose(disposing);
    }

    private void AddArray()
    {
        int length = FirstBytes;
        if (_arrays.Count > 0)
        {
            length = Math.Min(2 * _arrays[^1].Length, MaxArrayBytes);
            lease.Grow(length);
        }

        _arrays.Add(SharedArrays.Rent(length));
        _usedOfLast = 0;
    }
}
