using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Tests.Groups;
using Barnabas.Broker.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Transactions;

/// <summary>What a whole broker answers to the requests of transactions.</summary>
[Slow]
public sealed class TransactionRequestTests
{
    private const string Group = WireProducer.Id;

    [Fact]
    public async Task Each_version_gets_the_errors_that_it_knows()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        await broker.PrepareAsync(Group);
        WireProducer fenced = await WireProducer.StartAsync(broker), current = await WireProducer.StartAsync(broker);

        AllAre(ErrorCode.InvalidProducerEpoch, await fenced.ContinueAsync(3), await fenced.AddAsync(1), await fenced.AddOffsetsAsync(1), await fenced.CommitAsync(1));
        AllAre(ErrorCode.ProducerFenced, await fenced.ContinueAsync(4), await fenced.AddAsync(2), await fenced.AddOffsetsAsync(2), await fenced.CommitAsync(2), await fenced.CommitAsync(5));
        AllAre(ErrorCode.InvalidProducerEpoch, await fenced.SendAsync(10), await fenced.SendAsync(12), await fenced.SendOffsetsAsync(3, Group, 1), await fenced.SendOffsetsAsync(5, Group, 1));

        // The partitions were not added.
        AllAre(ErrorCode.InvalidTxnState, await current.SendAsync(10), await current.SendOffsetsAsync(3, Group, 1));
        AllAre(ErrorCode.TransactionAbortable, await current.SendAsync(11), await current.SendOffsetsAsync(4, Group, 1));
        AllAre(ErrorCode.None, await current.SendAsync(12), await current.SendOffsetsAsync(5, Group, 1), await current.SendOffsetsAsync(6, Group, 1));

        Assert.Equal(ErrorCode.InvalidGroupId, await current.SendOffsetsAsync(5, "", 1));
        AllAre(ErrorCode.UnknownTopicOrPartition, await current.AddAsync(3, "unheard-of"), await current.AddAsync(5, "unheard-of"));
    }

    [Fact]
    public async Task A_second_batch_does_not_overtake_a_first_one_that_was_refused()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        var producer = await WireProducer.StartAsync(broker);
        Assert.Equal(ErrorCode.InvalidTxnState, await producer.SendAsync(10));
        await producer.AddAsync(0);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await producer.SendAsync(10, sequence: 1));
        AllAre(ErrorCode.None, await producer.SendAsync(10), await producer.SendAsync(10, sequence: 1));
    }

    [Fact]
    public async Task A_consent_covers_only_the_epoch_that_it_was_given_for()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        var producer = await WireProducer.StartAsync(broker);
        var request = (producer with { Epoch = 9 }).Produce();
        request.TopicData.AddRange(producer.Produce(partition: 1).TopicData);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await broker.CallAsync(request, 12)).Responses[0].PartitionResponses[0].ErrorCode);
    }

    [Fact]
    public async Task Offsets_are_unstable_until_their_transaction_has_committed()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        await broker.PrepareAsync(Group);
        await broker.CommitAsync(Group, WireProducer.Topic, 0, 3);
        var producer = await WireProducer.StartAsync(broker);
        var stable = new OffsetFetchRequest { GroupId = Group, Topics = null, RequireStable = true };

        // Of two offsets for a partition, the last one counts.
        Assert.Equal(ErrorCode.None, await producer.SendOffsetsAsync(5, Group, 4, 5));
        Assert.Equal(3, await broker.CommittedAsync(Group, WireProducer.Topic, 0));
        Assert.Equal(ErrorCode.UnstableOffsetCommit, (await broker.CallAsync(stable, 7)).Topics[0].Partitions[0].ErrorCode);
        await producer.CommitAsync(5);
        await Wait.UntilAsync(async () => (await broker.CallAsync(stable, 7)).Topics[0].Partitions[0].CommittedOffset == 5);
    }

    [Fact]
    public async Task Without_verification_old_clients_are_trusted_and_partitions_of_new_ones_still_added()
    {
        await using var broker = await WireProducer.StartBrokerAsync(("transaction.partition.verification.enable", "false"));
        await broker.PrepareAsync(Group);
        var producer = await WireProducer.StartAsync(broker);
        AllAre(ErrorCode.None, await producer.SendOffsetsAsync(5, Group, 1), await producer.CommitAsync(5));
        producer = await WireProducer.StartAsync(broker);
        AllAre(ErrorCode.None, await producer.SendAsync(10), await producer.SendOffsetsAsync(3, Group, 2));
    }

    [Fact]
    public async Task The_keys_for_timeouts_and_expiry_act()
    {
        await using var broker = await WireProducer.StartBrokerAsync(
            ("transaction.max.timeout.ms", "60000"),
            ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "50"),
            ("transactional.id.expiration.ms", "300000"),
            ("transaction.remove.expired.transaction.cleanup.interval.ms", "50"));
        var producer = await WireProducer.StartAsync(broker, timeoutMs: 60_000);
        Assert.Equal(ErrorCode.InvalidTransactionTimeout, await producer.ContinueAsync(5, timeoutMs: 60_001));
        await producer.SendAsync(12);
        var describe = new DescribeTransactionsRequest { TransactionalIds = [WireProducer.Id] };

        broker.Time.Advance(TimeSpan.FromSeconds(60));
        await Wait.UntilAsync(async () => (await broker.CallAsync(describe, 0)).TransactionStates[0].TransactionState == "CompleteAbort");
        broker.Time.Advance(TimeSpan.FromSeconds(300));
        await Wait.UntilAsync(async () => (await broker.CallAsync(describe, 0)).TransactionStates[0].ErrorCode == ErrorCode.TransactionalIdNotFound);
    }

    [Fact]
    public async Task Pattern_of_ids_matches_beyond_ascii_and_a_costly_one_is_refused()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        await WireProducer.StartAsync(broker);
        foreach (string id in (string[])["zahlung-\u00fc\U0001F600", new('a', 3000)])
        {
            Assert.Equal(ErrorCode.None, (await broker.CallAsync(new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 1000 }, 5)).ErrorCode);
        }

        Assert.StartsWith("zahlung", Assert.Single((await ListAsync("zahlung-.[^a]")).TransactionStates).TransactionalId);
        Assert.Equal(ErrorCode.InvalidRegularExpression, (await ListAsync("zahlung-\u00fc.")).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRegularExpression, (await ListAsync(string.Concat(Enumerable.Repeat("(?:.?){1000}", 49)) + "x")).ErrorCode);

        async Task<ListTransactionsResponse> ListAsync(string pattern) => await broker.CallAsync(new ListTransactionsRequest { TransactionalIdPattern = pattern }, 2);
    }

    [Fact]
    public async Task All_of_Kafkas_states_are_known_filters()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        await WireProducer.StartAsync(broker);
        var listed = await broker.CallAsync(new ListTransactionsRequest { StateFilters = ["Dead", "PrepareEpochFence", "Empty", "Asleep", "9"] }, 2);
        Assert.Equal(["Asleep", "9"], listed.UnknownStateFilters);
        Assert.Single(listed.TransactionStates);
    }

    [Fact]
    public async Task Metrics_show_verifications_producers_and_late_transactions()
    {
        await using var broker = await WireProducer.StartBrokerAsync();
        var producer = await WireProducer.StartAsync(broker);
        ConcurrentDictionary<string, double> sums = new();
        KeyValuePair<string, object?> ours = new("cluster.id", broker.ClusterId);
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == TransactionMetrics.MeterName && instrument.Meter.Tags!.Contains(ours))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((instrument, value, _, _) => Add(instrument, value));
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => Add(instrument, value));
        listener.SetMeasurementEventCallback<double>((instrument, value, _, _) => Add(instrument, value));
        listener.Start();

        await producer.SendAsync(10);
        await producer.SendAsync(12);
        await broker.CallAsync(producer.Produce(partition: 1, timestamp: broker.Time.GetUtcNow().AddMinutes(-21).ToUnixTimeMilliseconds()), 12);
        listener.RecordObservableInstruments();

        Assert.Equal((1, 2, 1), (sums["VerificationFailureRate"], sums["ProducerIdCount"], sums["PartitionsWithLateTransactionsCount"]));
        Assert.Equal((0, 0), (sums["UnknownDestinationQueueSize"], sums["LogAppendRetryQueueSize"]));
        Assert.True(sums["VerificationTimeMs"] > 0);
        await broker.RestartAsync();
        await Wait.UntilAsync(() => Task.FromResult(sums.ContainsKey("partition-load-time")));

        void Add(Instrument instrument, double value) => sums.AddOrUpdate(instrument.Name, value, (_, sum) => sum + value);
    }

    private static void AllAre(ErrorCode expected, params ErrorCode[] errors) => Assert.Equal(errors.Select(_ => expected), errors);
}
