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
    private const int MaxForcedResponse = 4096;

    /// <summary>Null while the bytes come from the connection's allowance.</summary>
    private MemoryLease? _lease;
    private long _bytes;

    /// <summary>Null until it has arrived.</summary>
    public ApiKey? Key { get; set; }

    public MemoryBudget Budget => connection.Budget;

    public string Owner => connection.Owner;

    /// <summary>Whether the request holds memory that others could use.</summary>
    public bool IsCounted => _lease is not null;

    /// <exception cref="MemoryLimitException">There was no room in time.</exception>
    public Task AdmitAsync(int frameBytes, CancellationToken cancellation)
    {
        if (connection.TryTakeAllowance(frameBytes))
        {
            _bytes = frameBytes;
            return Task.CompletedTask;
        }

        if (connection.ReserveFor(Key, frameBytes) is not null && TryReserve(frameBytes))
        {
            return Task.CompletedTask;
        }

        _bytes = frameBytes;
        _lease = Budget.Open(Owner, MemoryUse.Requests);
        return _lease.GrowAsync(frameBytes, cancellation);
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
        long total = _bytes + bytes;
        if (_lease?.TryResize(total) ?? connection.TryTakeAllowance(bytes))
        {
            _bytes = total;
            return true;
        }

        return TryMove(MemoryUse.Requests, total) || (connection.ReserveFor(Key, total) is { } use && TryMove(use, total));
    }

    public void Return(long bytes) => TryReserve(-Math.Min(bytes, _bytes));

    /// <summary>Keeps only the bytes of the response. Returns false if there is no room for them.</summary>
    public bool TryKeepResponse(long bytes)
    {
        if (_lease is not null && connection.TryTakeAllowance(bytes))
        {
            Replace(null, bytes);
            return true;
        }

        bool fits = TryReserve(bytes - _bytes);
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
        else if (_lease is { Use: MemoryUse.Requests } lease)
        {
            Budget.Relabel(lease, MemoryUse.Responses);
        }

        return true;
    }

    public void Dispose() => Replace(null, 0);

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
