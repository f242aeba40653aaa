using System.Numerics;
using Barnabas.Memory;

namespace Barnabas.Network.Frames;

/// <summary>
/// Reusable, uninitialized buffers for frames. There are four size classes for each power of two, so a new buffer is at most a quarter larger than requested,
/// and a request of 1 MiB does not take 2 MiB. An idle buffer may be used even if it is twice as large, so that varying sizes need no new memory. Buffers are
/// reused last in, first out, because the latest is most likely still in the processor's cache. <paramref name="maxIdleBytes"/> limits the idle memory, and
/// <see cref="Trim"/> frees what a quiet period did not need. Thread-safe: one short lock for each size class.
/// </summary>
internal sealed class FramePool(long maxIdleBytes = 64L << 20)
{
    private const int SmallestShift = 8;
    private const int StepsShift = 2;
    private const int Steps = 1 << StepsShift;
    private const int MaxShift = 27;

    /// <summary>Larger buffers are not pooled: they are rare, and keeping them idle would cost more than it saves.</summary>
    private const int MaxPooled = 1 << MaxShift;

    /// <summary>Filling a larger buffer takes so long that a shared lock does not matter.</summary>
    private const int MaxSmall = 64 * 1024;

    private readonly SizeClass[] _classes = MakeClasses();
    private long _idleBytes;

    /// <summary>Total size of the idle buffers.</summary>
    public long IdleBytes => Volatile.Read(ref _idleBytes);

    /// <summary>If set, this pool keeps only small buffers, and passes on those for which it has no room.</summary>
    internal FramePool? Shared { get; init; }

    /// <summary>Returns a buffer of at least <paramref name="size"/> bytes with arbitrary content.</summary>
    public byte[] Rent(int size)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(size);
        if (size > MaxPooled)
        {
            return LargeArrays.Allocate(size);
        }

        if (Shared is not null && size > MaxSmall)
        {
            return Shared.Rent(size);
        }

        int fitting = ClassOf(size);
        for (int i = fitting; i <= fitting + Steps && i < _classes.Length; i++)
        {
            if (_classes[i].TryPop(out byte[]? buffer))
            {
                Interlocked.Add(ref _idleBytes, -buffer.Length);
                return buffer;
            }
        }

        return Shared?.Rent(size) ?? LargeArrays.Allocate(_classes[fitting].Size);
    }

    /// <summary>Takes a buffer back. Call it once for each buffer, and only when nothing reads or writes the buffer any more.</summary>
    public void Return(byte[] buffer)
    {
        if (buffer.Length > MaxPooled)
        {
            return;
        }

        SizeClass sizes = _classes[ClassOf(buffer.Length)];
        if (sizes.Size != buffer.Length)
        {
            throw new ArgumentException("The buffer is not from this pool.", nameof(buffer));
        }

        if (Shared is not null && buffer.Length > MaxSmall)
        {
            Shared.Return(buffer);
        }
        else if (Interlocked.Add(ref _idleBytes, buffer.Length) > maxIdleBytes)
        {
            Interlocked.Add(ref _idleBytes, -buffer.Length);
            Shared?.Return(buffer);
        }
        else
        {
            sizes.Push(buffer);
        }
    }

    /// <summary>Frees the buffers that have been idle since the last call.</summary>
    public void Trim()
    {
        foreach (SizeClass sizes in _classes)
        {
            Interlocked.Add(ref _idleBytes, -(long)sizes.Trim() * sizes.Size);
        }
    }

    private static SizeClass[] MakeClasses()
    {
        var classes = new SizeClass[((MaxShift - SmallestShift) << StepsShift) + 1];
        for (int i = 0; i < classes.Length; i++)
        {
            classes[i] = new SizeClass((1 << (SmallestShift + (i >> StepsShift))) / Steps * (Steps + (i & (Steps - 1))));
        }

        return classes;
    }

    private static int ClassOf(int size)
    {
        if (size <= 1 << SmallestShift)
        {
            return 0;
        }

        int shift = BitOperations.Log2((uint)size - 1);
        int step = ((size - 1) >> (shift - StepsShift)) & (Steps - 1);
        return ((shift - SmallestShift) << StepsShift) + step + 1;
    }
}
