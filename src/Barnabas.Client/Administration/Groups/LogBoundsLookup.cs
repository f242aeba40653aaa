using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.History;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Finds the <see cref="LogBounds"/> of partitions, with APIs that Apache Kafka has too. Thread-safe.</summary>
internal sealed class LogBoundsLookup(IAdminClient admin, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>For explanations, which must not wait long for the broker whose failure they explain.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(3);

    /// <inheritdoc cref="ListOffsetsOptions.Leaders"/>
    public IReadOnlyDictionary<TopicPartition, int>? Leaders { get; init; }

    /// <summary>The client id, or the member id of a consumer that has none.</summary>
    public static string NameOf(ConsumerGroupMember member) => member.ClientId is "" ? member.MemberId : member.ClientId;

    public async Task<Dictionary<TopicPartition, LogBounds>> ReadAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        var bounds = await Task.WhenAll(
            ListAsync(partitions, OffsetSpec.Latest, IsolationLevel.ReadUncommitted),
            ListAsync(partitions, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted)).ConfigureAwait(false);
        var ends = bounds[0];
        var starts = bounds[1].Where(start => ends.ContainsKey(start.Key)).ToDictionary();

        // Read after the ends, so that a stable offset below an end always means an open transaction.
        var stables = await ListAsync(starts.Keys, OffsetSpec.Latest, IsolationLevel.ReadCommitted).ConfigureAwait(false);
        return partitions.ToDictionary(
            static id => id,
            id => new LogBounds(starts.GetValueOrDefault(id), stables.GetValueOrDefault(id), ends.GetValueOrDefault(id)));
    }

    /// <summary>A group's position in each of the logs, with the transactions that explain its lag.</summary>
    public async Task<Dictionary<TopicPartition, GroupPosition>> PositionsAsync(
        ConsumerGroupDescription group,
        Dictionary<TopicPartition, long?> commits,
        Dictionary<TopicPartition, LogBounds> logs,
        long nowMs)
    {
        var owners = group.Members
            .SelectMany(static member => member.Assignment, static (member, id) => (ClientId: NameOf(member), Id: id))
            .ToLookup(static pair => pair.Id, static pair => pair.ClientId);
        TopicPartition[] unexplained = [.. logs.Keys.Where(id => PositionIn(id) is { Held: > 0 } or { Lag: 1 })];
        await AddTransactionsAsync(logs, unexplained, nowMs).ConfigureAwait(false);
        return logs.Keys.ToDictionary(static id => id, PositionIn);

        GroupPosition PositionIn(TopicPartition id) => new(logs[id], commits.GetValueOrDefault(id), owners[id].FirstOrDefault());
    }

    /// <summary>Those of the logs that have an open transaction, with its name and age.</summary>
    public async Task<Dictionary<TopicPartition, LogBounds>> HeldAsync(Dictionary<TopicPartition, LogBounds> logs, long nowMs)
    {
        var held = logs.Where(static log => log.Value.HasOpenTransaction).ToDictionary();
        await AddTransactionsAsync(held, [.. held.Keys], nowMs).ConfigureAwait(false);
        return held;
    }

    /// <summary>A transaction stays unnamed if the user may not read the topic or describe the transactional id.</summary>
    private async Task AddTransactionsAsync(Dictionary<TopicPartition, LogBounds> logs, TopicPartition[] partitions, long nowMs)
    {
        if (partitions is [])
        {
            return;
        }

        var options = new DescribeProducersOptions { Timeout = timeout };
        var described = await admin.DescribeProducersAsync(partitions, options, cancellation).ConfigureAwait(false);
        Dictionary<TopicPartition, long> holders = [];
        foreach (var (id, producers) in described.Where(static pair => pair.Value.IsSuccess))
        {
            var log = logs[id] with { HasMarkers = producers.Value.Any(static producer => producer.CoordinatorEpoch >= 0) };
            if (producers.Value.FirstOrDefault(producer => producer.TransactionStartOffset <= log.Stable) is { } holder)
            {
                holders[id] = holder.ProducerId;
            }
            else
            {
                // The transaction has ended since the offsets were read.
                log = log with { Transaction = new OpenTransaction(Age: TimeSpan.Zero) };
            }

            logs[id] = log;
        }

        var named = holders.Count == 0 ? [] : await NameAsync(holders.Values, nowMs).ConfigureAwait(false);
        foreach (var (id, producer) in holders)
        {
            logs[id] = logs[id] with { Transaction = named.Find(one => one.ProducerId == producer) ?? new OpenTransaction(producer) };
        }
    }

    private async Task<List<OpenTransaction>> NameAsync(IEnumerable<long> producers, long nowMs)
    {
        try
        {
            var options = new ListTransactionsOptions { ProducerIds = [.. producers], Timeout = timeout };
            var listed = await admin.ListTransactionsAsync(options, cancellation).ConfigureAwait(false);
            var ids = listed.Select(static one => one.TransactionalId).Distinct();
            var described = await admin.DescribeTransactionsAsync(ids, options, cancellation).ConfigureAwait(false);
            return [.. listed.Select(one => new OpenTransaction(one.ProducerId, one.TransactionalId, AgeOf(described[one.TransactionalId])))];
        }
        catch (KafkaException) when (!cancellation.IsCancellationRequested)
        {
            // Listing needs every broker. The producer's id then stands for the transaction.
            return [];
        }

        TimeSpan? AgeOf(Outcome<TransactionDescription> transaction) =>
            transaction.IsSuccess && transaction.Value.StartTimestamp is { } began ? TimeSpan.FromMilliseconds(nowMs - began) : null;
    }

    private async Task<Dictionary<TopicPartition, long?>> ListAsync(
        IEnumerable<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation)
    {
        var options = new ListOffsetsOptions { Timeout = timeout, IsolationLevel = isolation, Leaders = Leaders };
        var asked = partitions.ToDictionary(static id => id, _ => spec);
        var listed = await admin.ListOffsetsAsync(asked, options, cancellation).ConfigureAwait(false);
        return listed.Where(static pair => pair.Value.IsSuccess)
            .ToDictionary(static pair => pair.Key, static pair => (long?)pair.Value.Value.Offset);
    }
}
