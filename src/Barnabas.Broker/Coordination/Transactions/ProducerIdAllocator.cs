using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Hands out producer ids, each only once in the lifetime of the cluster. The broker gets them from the controller in blocks (KIP-730). The rest of a block is
/// lost when the broker stops. Thread-safe.
/// </summary>
internal sealed partial class ProducerIdAllocator
{
    private readonly IActiveController _controller;
    private readonly int _brokerId;

    /// <summary>Returns the epoch of this process's registration, or -1.</summary>
    private readonly Func<long> _brokerEpoch;
    private readonly Threads _threads;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private long _next;
    private long _end;
    private Task<ErrorCode>? _refill;

    internal ProducerIdAllocator(IActiveController controller, int brokerId, Func<long> brokerEpoch, Threads threads, ILogger logger)
    {
        _controller = controller;
        _brokerId = brokerId;
        _brokerEpoch = brokerEpoch;
        _threads = threads;
        _logger = logger;
    }

    /// <summary>Returns the next id, or a retriable error.</summary>
    public async ValueTask<(ErrorCode Error, long ProducerId)> NextAsync()
    {
        while (true)
        {
            Task<ErrorCode> refill;
            lock (_gate)
            {
                if (_next < _end)
                {
                    return (ErrorCode.None, _next++);
                }

                refill = _refill ??= RefillAsync();
            }

            if (await _threads.Share(refill).ConfigureAwait(false) is not ErrorCode.None and var error)
            {
                return (error, -1);
            }
        }
    }

    /// <summary>Returns the next id if one is available; otherwise starts fetching a new block.</summary>
    internal long? TryTake()
    {
        lock (_gate)
        {
            if (_next < _end)
            {
                return _next++;
            }

            _refill ??= RefillAsync();
            return null;
        }
    }

    /// <summary>Waits until <see cref="TryTake"/> can succeed, or returns a retriable error.</summary>
    internal async ValueTask<ErrorCode> PrepareAsync()
    {
        Task<ErrorCode> refill;
        lock (_gate)
        {
            if (_next < _end)
            {
                return ErrorCode.None;
            }

            refill = _refill ??= RefillAsync();
        }

        return await _threads.Share(refill).ConfigureAwait(false);
    }

    private async Task<ErrorCode> RefillAsync()
    {
        // Runs off the caller's thread, because the caller holds the lock.
        await _threads.Yield().ConfigureAwait(false);
        var error = ErrorCode.CoordinatorLoadInProgress;
        long first = 0;
        int count = 0;
        try
        {
            if (_brokerEpoch() is >= 0 and var epoch)
            {
                var block = await _controller.AllocateProducerIdsAsync(new() { BrokerId = _brokerId, BrokerEpoch = epoch }).ConfigureAwait(false);
                if (block.ErrorCode == ErrorCode.None)
                {
                    (error, first, count) = (ErrorCode.None, block.ProducerIdStart, block.ProducerIdLen);
                }
            }
        }
        catch (Exception failure)
        {
            LogFailed(_logger, failure is ControllerUnavailableException ? LogLevel.Debug : LogLevel.Error, failure);
        }

        lock (_gate)
        {
            (_next, _end, _refill) = (first, first + count, null);
        }

        return error;
    }

    [LoggerMessage(Message = "The broker got no producer ids from the controller, and will retry for the next producer")]
    private static partial void LogFailed(ILogger logger, LogLevel level, Exception failure);
}
