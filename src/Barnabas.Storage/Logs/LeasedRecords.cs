using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Logs;

/// <summary>The record file of a closed segment, read on the disk's threads. Takes over one reference to the file. Thread-safe.</summary>
internal sealed class LeasedRecords(LogState state, LogSegment segment, IDiskFile file) : ObjectContent, IDisposable
{
    private readonly int _truncations = state.Truncations;

    /// <summary>The owner and the reads in progress, which may outlast a cancelled upload.</summary>
    private int _users = 1;
    private int _isDisposed;

    public override long Length { get; } = segment.Size;

    /// <summary>A truncation may have replaced records in the file.</summary>
    public bool IsOutdated => state.Truncations != _truncations;

    /// <summary>A read that has begun is not cancelled, because it writes into the caller's memory.</summary>
    public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(position + destination.Length, Length);
        int users;
        do
        {
            users = Volatile.Read(ref _users);
            ObjectDisposedException.ThrowIf(users == 0, this);
        }
        while (Interlocked.CompareExchange(ref _users, users + 1, users) != users);

        try
        {
            await state.Context.Threads.Run(() => Read(position, destination.Span)).ConfigureAwait(false);
        }
        finally
        {
            Release();
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            Release();
        }
    }

    private int Read(long position, Span<byte> destination)
    {
        try
        {
            if (file.Read(destination, position) < destination.Length && !IsOutdated)
            {
                throw new EndOfStreamException($"{segment.Log.Path} has fewer than the {Length} bytes that were written to it.");
            }
        }
        catch (IOException failure)
        {
            state.Fail(failure);
            throw;
        }

        return IsOutdated ? throw new IOException($"{state.TopicPartition} was truncated while {segment.Log.Path} was being read.") : destination.Length;
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            segment.Log.Release();
        }
    }
}
