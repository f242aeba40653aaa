using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Lets tables take part in the transactions of an exactly-once service, and holds records back until the tables are current. Used by
/// the poll loop only, except for <see cref="Waiting"/>.
/// </summary>
internal sealed class ServiceTables : IDisposable
{
    private readonly ArrivingPartitions<TableWait> _arriving = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly IReadOnlyList<ISharedTable> _ofHost;
    private readonly TableSession _session;
    private readonly ServiceContext _context;
    private volatile IEnumerable<(TopicPartition Partition, TableWait? Wait)> _held = [];

    /// <param name="ofHost">The host's tables. The service learns of any other table when a handler uses it.</param>
    /// <param name="clusterId">Returns the id of the service's cluster.</param>
    /// <param name="context">The service.</param>
    public ServiceTables(IReadOnlyList<ISharedTable> ofHost, Func<string?> clusterId, ServiceContext context)
    {
        _ofHost = ofHost;
        _context = context;
        _session = new TableSession(context.Group, clusterId, _closing.Token);
    }

    /// <summary>Whether no partition may be handled.</summary>
    public bool IsPaused => _session.Awaited is not null;

    /// <summary>Whether some partitions may not be handled yet.</summary>
    public bool HasNewPartitions => !_arriving.IsEmpty && !_session.Uses.IsEmpty;

    public bool IsNew(TopicPartition partition) => _arriving.Contains(partition);

    public IEnumerable<WaitingWork> Waiting()
    {
        if (_session.Awaited is { } table)
        {
            yield return new WaitingWork(table, new Trouble($"waits until the table of {table.Topic} is current: {table.Delay}"));
        }

        foreach (var partitions in _held.GroupBy(static held => held.Wait, static held => held.Partition))
        {
            string? until = partitions.Key is null ? "its offset is known, which the last owner's open transaction can delay"
                : partitions.Key.Awaited is { } awaited ? $"the table of {awaited.Topic} is current: {awaited.Delay}"
                : null;
            if (until is not null)
            {
                yield return new WaitingWork((object?)partitions.Key ?? this, new Trouble($"holds {string.Join(", ", partitions)} back until {until}"));
            }
        }
    }

    /// <summary>A table that is not ready may be one that the service never uses, so the service does not wait for it yet.</summary>
    public void OnAssigned(IReadOnlyCollection<TopicPartition> added, IReadOnlyCollection<TopicPartition> all)
    {
        _session.OnAssigned(all);
        foreach (ISharedTable table in _ofHost.Where(static table => table.IsReady))
        {
            _session.Join(table, isCurrent: false);
        }

        _arriving.OnAssigned(added);
    }

    /// <inheritdoc cref="ArrivingPartitions{TWait}.OnReleased"/>
    public void OnReleased(TopicPartition partition, long? committed)
    {
        _arriving.OnReleased(partition, committed);
        _held = [];
    }

    public void OnPolled(Func<Dictionary<TopicPartition, OffsetAndMetadata>> positions)
    {
        if (!_arriving.IsEmpty)
        {
            _arriving.OnPositions(positions().Select(static pair => (pair.Key, pair.Value.Offset)), _session.BeginWait);
            _arriving.EndWaits(static wait => wait.IsOver);
            _held = HasNewPartitions ? _arriving.Held : [];
        }
    }

    /// <summary>Runs a transaction, after those of the other services that write the same keys.</summary>
    public Task InTurnAsync(Func<Task> transaction, CancellationToken stopping) =>
        _session.NeedsTurns ? AwaitTurnAsync(transaction, stopping) : transaction();

    public TableTransaction Begin() => new(_session);

    /// <summary>
    /// Passes a batch to its handler. A handler that updates keys gets one partition in each call, because nothing else tells
    /// which partition a key belongs to.
    /// </summary>
    public Task HandleAsync<TKey, TValue>(
        TableTransaction transaction,
        IWatchedProducer? producer,
        IBatchHandler<TKey, TValue> handler,
        ConsumerRecords<TKey, TValue> batch,
        CancellationToken cancellation) => transaction.RunAsync(producer, async () =>
    {
        TopicPartition? only = OnlyPartitionOf(batch);
        if (only is not null || !_session.UpdatesKeys)
        {
            transaction.BeginCall(only);
            await handler.HandleAsync(batch, cancellation).ConfigureAwait(false);
            return;
        }

        foreach (var records in batch.GroupBy(static record => record.TopicPartition))
        {
            cancellation.ThrowIfCancellationRequested();
            transaction.BeginCall(records.Key);
            await handler.HandleAsync(new(records), cancellation).ConfigureAwait(false);
        }
    });

    public void Dispose()
    {
        _closing.Cancel();
        _closing.Dispose();
    }

    private static TopicPartition? OnlyPartitionOf<TKey, TValue>(ConsumerRecords<TKey, TValue> batch)
    {
        TopicPartition first = batch[0].TopicPartition;
        foreach (ConsumerRecord<TKey, TValue> record in batch)
        {
            if (record.TopicPartition != first)
            {
                return null;
            }
        }

        return first;
    }

    private async Task AwaitTurnAsync(Func<Task> transaction, CancellationToken stopping)
    {
        List<SemaphoreSlim> turns;
        using (_context.Waits.Begin("get its turn among the services that write to the same table"))
        {
            turns = await _session.TakeTurnsAsync(stopping).ConfigureAwait(false);
        }

        try
        {
            await transaction().ConfigureAwait(false);
        }
        finally
        {
            turns.ForEach(static turn => turn.Release());
        }
    }
}
