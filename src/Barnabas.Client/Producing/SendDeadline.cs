using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Sending;

namespace Barnabas.Client.Producing;

/// <summary>
/// Limits how long a send may wait before its record is in the buffer: to <c>max.block.ms</c> or a shorter <c>delivery.timeout.ms</c>, or until the caller
/// cancels, the transaction is aborted or the producer is closed.
/// </summary>
internal sealed class SendDeadline : IDisposable
{
    private readonly string _limitKey;
    private readonly long _limitMs;
    private readonly CancellationToken _caller;
    private readonly CancellationToken _closing;
    private readonly CancellationToken _aborted;
    private readonly CancellationTokenSource _over;
    private readonly CancellationTokenSource _interrupted;
    private readonly CancellationTokenSource _any;

    /// <summary><paramref name="hasRecord"/> is false if the caller only waits for metadata.</summary>
    public SendDeadline(ProducerOptions options, bool hasRecord, CancellationToken caller, CancellationToken closing, CancellationToken aborted = default)
    {
        (_limitKey, _limitMs) = hasRecord && options.IsDeliveryTimeoutSet && options.EffectiveDeliveryTimeoutMs < options.MaxBlockMs
            ? ("delivery.timeout.ms", options.EffectiveDeliveryTimeoutMs)
            : ("max.block.ms", options.MaxBlockMs);
        (_caller, _closing, _aborted) = (caller, closing, aborted);
        _over = new(TimeSpan.FromMilliseconds(Math.Min(_limitMs, int.MaxValue)), options.Time);
        _interrupted = CancellationTokenSource.CreateLinkedTokenSource(caller, closing, aborted);
        _any = CancellationTokenSource.CreateLinkedTokenSource(_over.Token, _interrupted.Token);
    }

    public CancellationToken Token => _any.Token;

    /// <summary>Like <see cref="Token"/>, but without the time limit.</summary>
    public CancellationToken Interrupted => _interrupted.Token;

    /// <summary>Returns the exception that tells the caller why the wait ended.</summary>
    /// <param name="cancelled">The exception that ended the wait.</param>
    /// <param name="missing">What the send was waiting for.</param>
    /// <param name="reason">Why it was not available, if known.</param>
    public Exception Explain(OperationCanceledException cancelled, string missing, string? reason)
    {
        if (_caller.IsCancellationRequested)
        {
            return new OperationCanceledException(cancelled.Message, cancelled, _caller);
        }

        return _closing.IsCancellationRequested ? RecordAccumulator.Closed()
            : _aborted.IsCancellationRequested ? TransactionErrors.Discarded()
            : new KafkaTimeoutException($"{missing} within {_limitKey}, which is {_limitMs}{(reason is null ? "." : $": {reason}")}", cancelled);
    }

    public void Dispose()
    {
        _any.Dispose();
        _interrupted.Dispose();
        _over.Dispose();
    }
}
