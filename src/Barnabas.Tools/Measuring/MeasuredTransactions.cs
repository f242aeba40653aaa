using Barnabas.Client.Producing.Transactions;

namespace Barnabas.Tools.Measuring;

/// <summary>The transactions of a measurement: each is committed after a certain time, and the next record begins another one.</summary>
internal sealed class MeasuredTransactions(ITransactionalProducer producer, TimeSpan duration, TimeProvider time)
{
    private ProducerTransaction? _open;
    private long _began;

    public async Task BeginIfDueAsync()
    {
        if (_open is not null && time.GetElapsedTime(_began) >= duration)
        {
            await CommitAsync().ConfigureAwait(false);
        }

        if (_open is null)
        {
            _began = time.GetTimestamp();
            _open = producer.BeginTransaction();
        }
    }

    public async Task CommitAsync()
    {
        if (_open is { } open)
        {
            _open = null;
            await open.CommitAsync().ConfigureAwait(false);
        }
    }
}
