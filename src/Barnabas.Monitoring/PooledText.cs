using Barnabas.Memory;
using Barnabas.Protocol.Wire;

namespace Barnabas.Monitoring;

/// <summary>
/// The text of one scrape, in pooled arrays. One array of many megabytes would be garbage that only a full collection frees.
/// One thread writes the text. Then its readers share it, and the last one returns the arrays. Each response counts the
/// text in the memory budget; counting it earlier would show in the very metrics that it contains.
/// </summary>
internal sealed class PooledText() : SequentialStream(FileAccess.Write)
{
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

    private void AddArray()
    {
        _arrays.Add(SharedArrays.Rent(_arrays.Count == 0 ? FirstBytes : Math.Min(2 * _arrays[^1].Length, MaxArrayBytes)));
        _usedOfLast = 0;
    }
}
