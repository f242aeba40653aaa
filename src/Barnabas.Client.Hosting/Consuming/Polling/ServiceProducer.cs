using Barnabas.Client.Producing.Transactions;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>The producer of an exactly-once service, whose transactions may start before the service does. Thread-safe.</summary>
internal sealed class ServiceProducer(Func<ITransactionalProducer> resolve)
{
    private readonly Lazy<ITransactionalProducer> _producer = new(resolve);
    private readonly Lock _gate = new();
    private volatile Task? _earlyStart;

    public ITransactionalProducer Value => _producer.Value;

    /// <summary>Aborts the transaction that an earlier run has left open. A failure is left to <see cref="StartAsync"/>.</summary>
    public void BeginStart()
    {
        lock (_gate)
        {
            _earlyStart ??= Value.InitTransactionsAsync();
        }
    }

    /// <inheritdoc cref="ITransactionalProducer.InitTransactionsAsync"/>
    public async Task StartAsync(CancellationToken cancellation)
    {
        if (_earlyStart is { } early)
        {
            await early.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }

        if (_earlyStart is not { IsCompletedSuccessfully: true })
        {
            await Value.InitTransactionsAsync(cancellation).ConfigureAwait(false);
        }
    }
}
