namespace Barnabas.Memory;

/// <summary>A stream in memory that reserves its buffer before it grows. It owns the lease.</summary>
internal sealed class LeasedStream(MemoryLease lease) : MemoryStream
{
    /// <summary>A short response must not fail, because it may report an error or a change that has been made.</summary>
    private const int FreeBytes = 16 * 1024;

    /// <summary>The bytes stay valid after the stream is disposed.</summary>
    public ReadOnlyMemory<byte> Written => GetBuffer().AsMemory(0, (int)Length);

    /// <exception cref="MemoryLimitException">There is no room.</exception>
    public override int Capacity
    {
        get => base.Capacity;
        set
        {
            if (value > FreeBytes)
            {
                lease.Grow(value - lease.Bytes);
            }

            base.Capacity = value;
        }
    }

    protected override void Dispose(bool disposing)
    {
        lease.Dispose();
        base.Dispose(disposing);
    }
}
