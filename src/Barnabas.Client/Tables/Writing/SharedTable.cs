using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Client.Tables.Reading;

namespace Barnabas.Client.Tables.Writing;

/// <summary>The part of a table that the exactly-once services of its process share. Thread-safe.</summary>
internal sealed class SharedTable<TKey, TValue>(string topic, TableState<TKey, TValue> state, TableCodec<TKey, TValue> codec, KafkaTableOptions options)
    : ISharedTable, ITableFollower
    where TKey : notnull
{
    /// <summary>The transaction whose handler has created the table. No earlier transaction has records that the table lacks.</summary>
    private readonly TableTransaction? _creator = TableTransaction.Current;

    /// <summary>Guards <see cref="Committed"/>, <see cref="Uses"/> and their open writes. Taken after the lock of the <see cref="State"/>.</summary>
    public Lock Gate { get; } = new();

    public CommittedWrites<TKey, TValue> Committed { get; } = new();

    public List<TableUse<TKey, TValue>> Uses { get; } = [];

    public KeyOwners Owners { get; } = new(topic);

    public TableTurn Turn { get; } = new();

    public TableState<TKey, TValue> State => state;

    public TableCodec<TKey, TValue> Codec => codec;

    public string Topic => topic;

    public string? ClusterId => state.Surveys.Described?.ClusterId;

    public bool IsReady => state.IsReady;

    public string Delay => state.Delay;

    public bool SharesKeys => options.SharesKeysInProcess;

    /// <summary>Whether the table shows its last known values because it cannot read its topic, which may last for ever.</summary>
    public bool IsCutOff => state.IsHoldingBack || (state.Status is { Error: not null } status && status.Staleness > options.MaxStaleness);

    public bool IsFull
    {
        get
        {
            lock (Gate)
            {
                return Committed.Bytes > options.MaxBytes;
            }
        }
    }

    /// <summary>Returns the use by a transaction's service; null if the table is in another cluster.</summary>
    /// <exception cref="InvalidOperationException">The table is not ready.</exception>
    /// <exception cref="RepeatException">The service has not waited for the table.</exception>
    public TableUse<TKey, TValue>? UseIn(TableTransaction transaction)
    {
        _ = state.Content;
        return (TableUse<TKey, TValue>?)transaction.UseOf(this, isCurrent: transaction == _creator);
    }

    /// <summary>Whether the calling handler's transaction has sent this record, or for null any record, to the topic.</summary>
    public bool HasHandlerSent(RecordMetadata? sent) =>
        IsReady && TableTransaction.Current?.Find(this) is TableUse<TKey, TValue> use && use.HasSent(sent);

    public async Task CatchUpAsync(CancellationToken cancellation) =>
        await state.WaitForAsync(null, Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public ITableUse Join(TableSession session)
    {
        var use = new TableUse<TKey, TValue>(this, session);
        lock (Gate)
        {
            Uses.Add(use);
        }

        state.Follower = this;
        return use;
    }

    public void OnReloaded()
    {
        lock (Gate)
        {
            Committed.OnReloaded();
        }
    }

    public void OnRead(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> nextOffsets, long completeRound)
    {
        lock (Gate)
        {
            foreach (var (partition, next) in nextOffsets)
            {
                Committed.OnRead(partition.Partition, next.Offset);
            }

            Committed.DropRead(completeRound);
        }
    }

    public int OwnerIn(IReadOnlyList<Header> headers) => Owners.NumberIn(headers);
}
