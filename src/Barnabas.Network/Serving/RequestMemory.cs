using Barnabas.Memory;
using Barnabas.Protocol.Apis;

namespace Barnabas.Network.Serving;

/// <summary>
/// The memory of one request: first its frame, then also its parsed form and what its handler builds, and at last only its
/// response. Only the frame waits for room, because requests that hold memory while they wait could wait for each other.
/// Used by one thread at a time, as the request moves on.
/// </summary>
internal sealed class RequestMemory(ConnectionMemory connection) : IMemoryMeter, IDisposable
{
    /// <summary>A response of this size is never refused, because it may confirm a write.</summary>
    private const int MaxForcedResponse = 8192;

    /// <summary>About how much larger a fetch is when parsed. It waits for that with its frame, as it cannot wait later.</summary>
    private const int ParsedFetchFactor = 20;

    /// <summary>Null while the bytes come from the connection's allowance.</summary>
    private MemoryLease? _lease;
    private long _bytes;

    /// <summary>The part of the bytes that was reserved in advance, and is not used yet.</summary>
    private long _prepaid;

    /// <summary>A frame that has had its turn may grow by a quarter, even if others have taken the last room meanwhile.</summary>
    private long _assured;

    /// <summary>Null until it has arrived.</summary>
    public ApiKey? Key { get; set; }

    public MemoryBudget Budget => connection.Budget;

    public string Owner => connection.Owner;

    /// <exception cref="MemoryLimitException">There was no room in time.</exception>
    public Task AdmitAsync(int frameBytes, CancellationToken cancellation)
    {
        bool isPoll = Key == ApiKey.Fetch && !connection.IsOfFollower;
        _prepaid = isPoll ? Math.Min((long)frameBytes * ParsedFetchFactor, Budget.MaxShare(MemoryUse.Fetches) / 4) : 0;
        long counted = CountedOf(frameBytes);
        long bytes = counted + _prepaid;
        if (connection.TryTakeAllowance(bytes))
        {
            _bytes = bytes;
            return Task.CompletedTask;
        }

        // A connection's first fetch may be a follower's, but must not pass the consumers that wait for the work pool.
        if (connection.ReserveFor(Key, bytes) is { } reserve
            && (isPoll ? Budget.HasRoom(Owner, reserve, bytes) && TryMove(reserve, bytes) : TryResize(bytes)))
        {
            return Task.CompletedTask;
        }

        _bytes = bytes;
        _assured = bytes + (counted / 4);
        _lease = Budget.Open(Owner, isPoll ? MemoryUse.Fetches : MemoryUse.Requests);
        return _lease.GrowAsync(bytes, cancellation);
    }

    public void Reserve(long bytes)
    {
        if (!TryReserve(bytes))
        {
            throw new MemoryLimitException(Budget.Refusal(Owner, MemoryUse.Requests, _bytes + bytes));
        }
    }

    public bool TryReserve(long bytes)
    {
        if (bytes > _prepaid && !TryResize(_bytes + bytes - _prepaid))
        {
            return false;
        }

        _prepaid = Math.Max(_prepaid - bytes, 0);
        return true;
    }

    /// <summary>Like <see cref="TryReserve"/>, for a request that several threads work on.</summary>
    public bool TryReserveConcurrently(long bytes)
    {
        lock (connection)
        {
            return TryReserve(bytes);
        }
    }

    public void Return(long bytes)
    {
        TryResize(Math.Max(_bytes - _prepaid - bytes, 0));
        _prepaid = 0;
        _assured = 0;
    }

    /// <summary>Keeps only the bytes of the response. Returns false if there is no room for them.</summary>
    public bool TryKeepResponse(long bytes)
    {
        if (_lease is not null && connection.TryTakeAllowance(bytes))
        {
            Replace(null, bytes);
            return true;
        }

        bool fits = TryResize(bytes, MemoryUse.Responses);
        if (!fits && bytes > MaxForcedResponse)
        {
            return false;
        }

        if (!fits)
        {
            MemoryLease response = Budget.Open(Owner, MemoryUse.Responses);
            response.ForceGrow(bytes);
            Replace(response, bytes);
        }
        else if (_lease is { Use: MemoryUse.Requests or MemoryUse.Fetches } lease)
        {
            Budget.Relabel(lease, MemoryUse.Responses);
        }

        return true;
    }

    public void Dispose() => Replace(null, 0);

    /// <summary>
    /// A frame of up to two shares counts as one, and has its rest in the other half of the heap. The pool has no room
    /// for a second such frame, so they take turns.
    /// </summary>
    private long CountedOf(int frameBytes)
    {
        long share = Budget.MaxShare(MemoryUse.Requests);
        return frameBytes <= 2 * share ? Math.Min(frameBytes, share) : frameBytes;
    }

    private bool TryResize(long total, MemoryUse work = MemoryUse.Requests)
    {
        if (_lease is not null && total <= _assured)
        {
            _lease.ForceResize(total);
            _bytes = total;
            return true;
        }

        if (_lease?.TryResize(total) ?? connection.TryTakeAllowance(total - _bytes))
        {
            _bytes = total;
            return true;
        }

        return TryMove(work, total) || (connection.ReserveFor(Key, total) is { } use && TryMove(use, total));
    }

    private bool TryMove(MemoryUse use, long total)
    {
        if (_lease?.Use == use || Budget.TryReserve(Owner, use, total) is not { } lease)
        {
            return false;
        }

        Replace(lease, total);
        return true;
    }

    private void Replace(MemoryLease? lease, long bytes)
    {
        if (_lease is { } old)
        {
            old.Dispose();
        }
        else
        {
            connection.ReturnAllowance(_bytes);
        }

        _lease = lease;
        _bytes = bytes;
    }
}
