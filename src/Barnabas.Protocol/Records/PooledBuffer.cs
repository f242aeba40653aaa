using System.Buffers;
using Barnabas.Memory;

namespace Barnabas.Protocol.Records;

/// <summary>
/// A byte buffer that grows by renting from the shared array pool, so that batches of a megabyte do not churn the large object heap. Owned by its
/// creator and used by one thread at a time. Memory that it has handed out becomes invalid when it grows, or after <see cref="Dispose"/> or <see
/// cref="Clear"/>.
/// </summary>
internal sealed class PooledBuffer : IBufferWriter<byte>, IDisposable
{
    private const int InitialCapacity = 1024;

    private byte[] _array;

    public PooledBuffer(int capacity = InitialCapacity) => _array = SharedArrays.Rent(Math.Max(capacity, 1));

    /// <summary>The number of bytes written.</summary>
    public int Length { get; private set; }

    public ReadOnlyMemory<byte> WrittenMemory => _array.AsMemory(0, Length);

    public Span<byte> WrittenSpan => _array.AsSpan(0, Length);

    public void Clear() => Length = 0;

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_array.Length - Length));
        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _array.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _array.AsSpan(Length);
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Length += bytes.Length;
    }

    public void Dispose()
    {
        byte[] array = _array;
        _array = [];
        Length = 0;
        SharedArrays.Return(array);
    }

    /// <summary>Removes bytes from the front.</summary>
    internal void Drop(int count)
    {
        WrittenSpan[count..].CopyTo(_array);
        Length -= count;
    }

    private void Reserve(int count)
    {
        if (count <= _array.Length - Length)
        {
            return;
        }

        long needed = (long)Length + count;
        if (needed > Array.MaxLength)
        {
            throw new InvalidOperationException($"A buffer of {needed} bytes is more than an array can hold.");
        }

        byte[] larger = SharedArrays.Rent((int)Math.Min(Math.Max(needed, 2L * _array.Length), Array.MaxLength));
        WrittenSpan.CopyTo(larger);
        SharedArrays.Return(_array);
        _array = larger;
    }
}
