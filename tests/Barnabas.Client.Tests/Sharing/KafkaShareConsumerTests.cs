using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Telemetry;
using Barnabas.Testing.Fakes;
using static Barnabas.Client.Tests.Sharing.ScriptedQueue;

namespace Barnabas.Client.Tests.Sharing;

/// <summary>The share consumer against scripted brokers.</summary>
public sealed class KafkaShareConsumerTests
{
    [Fact]
    public async Task Gaps_are_acknowledged_without_the_application_and_every_request_takes_the_next_epoch()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(Data(Batch(0, 1, 3, 4), (1, 3, 2)));
        await using var consumer = queue.Subscribe<string>();

        var deliveries = await consumer.PollAsync(Bound);
        await queue.AcknowledgedAsync("2-2 Gap");
        await deliveries[1].RejectAsync();
        deliveries[0].Accept();
        await consumer.CloseAsync();

        Assert.Equal([("1", 2), ("3", 2)], deliveries.Select(static delivery => (delivery.Value, delivery.DeliveryCount)));
        Assert.Equal(["2-2 Gap", "3-3 Reject", "1-1 Accept"], queue.Acknowledgements);
        int[] epochs = [.. queue.Cluster.Received<ShareAcknowledgeRequest>().Select(static request => request.ShareSessionEpoch)];
        Assert.Equal([.. Enumerable.Range(1, epochs.Length - 1), -1], epochs);
        Assert.Equal(-1, queue.Cluster.Received<ShareGroupHeartbeatRequest>()[^1].MemberEpoch);
        Assert.Throws<InvalidOperationException>(deliveries[0].Release);
    }

    [Theory]
    [InlineData(ErrorCode.NetworkException)]
    [InlineData(ErrorCode.ShareSessionNotFound)]
    [InlineData(ErrorCode.InvalidShareSessionEpoch)]
    public async Task A_lost_session_fails_its_acknowledgements_and_locks_and_a_new_one_resends_nothing(ErrorCode error)
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(2);
        queue.Offer(2, deliveryCount: 2);
        queue.Cluster.Next(
            ApiKey.ShareAcknowledge,
            error == ErrorCode.NetworkException ? FakeReply.Drop : FakeReply.Answer(new ShareAcknowledgeResponse { ErrorCode = error }));
        await using var consumer = queue.Subscribe<string>();
        var deliveries = await consumer.PollAsync(Bound);
        CancellationToken other = deliveries[1].LockLost;

        var failure = await Assert.ThrowsAsync<KafkaException>(() => deliveries[0].AcceptAsync());
        deliveries[1].Accept();

        Assert.Equal(error, failure.Code);
        Assert.True(other.IsCancellationRequested);
        Assert.Equal(error, (await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync())).Code);
        await consumer.CommitAsync();
        Assert.Equal([2, 2], (await consumer.PollAsync(Bound)).Select(static delivery => delivery.DeliveryCount));
        Assert.Equal(["0-0 Accept"], queue.Acknowledgements);
        FakeRequest[] fetches = [.. queue.Cluster.Requests.Where(static request => request.Key == ApiKey.ShareFetch)];
        Assert.Equal([0, 0], fetches.Select(static fetch => ((ShareFetchRequest)fetch.Body).ShareSessionEpoch));
        // Closing the old connection makes the broker release the records.
        Assert.NotEqual(fetches[0].Connection, fetches[1].Connection);
    }

    [Fact]
    public async Task A_session_that_ends_while_a_handler_works_is_noticed()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(1);
        queue.Cluster.Next<ShareAcknowledgeRequest>(static _ => new ShareAcknowledgeResponse { ErrorCode = ErrorCode.ShareSessionNotFound });
        await using var consumer = queue.Subscribe<string>();
        var delivery = Assert.Single(await consumer.PollAsync(Bound));

        queue.Time.Advance(TimeSpan.FromSeconds(3));

        await Poll.UntilAsync("the lock is lost", Bound, () => delivery.LockLost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_failed_settlement_costs_only_its_own_locks()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(2);
        queue.Cluster.Next<ShareAcknowledgeRequest>(static request => Acknowledged(request, ErrorCode.CoordinatorNotAvailable));
        await using var consumer = queue.Subscribe<string>();
        var deliveries = await consumer.PollAsync(Bound);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await Assert.ThrowsAsync<KafkaException>(() => deliveries[0].AcceptAsync())).Code);
        await deliveries[1].AcceptAsync();

        Assert.Equal([true, false], deliveries.Select(static delivery => delivery.LockLost.IsCancellationRequested));
    }

    [Fact]
    public async Task A_new_leader_ends_the_locks_and_the_session_of_the_old_one()
    {
        await using var queue = new ScriptedQueue(brokers: 2);
        FakePartition partition = queue.Cluster.Partition("jobs", 0);
        FakeBroker old = queue.Cluster.Broker(partition.Leader), next = queue.Cluster.Brokers.Single(broker => broker != old);
        queue.Offer(1);
        await using var consumer = queue.Subscribe<string>();
        var earlier = Assert.Single(await consumer.PollAsync(Bound));

        partition.MoveTo(next.Id);
        ShareFetchResponse.PartitionData moved = Data([]);
        (moved.ErrorCode, moved.CurrentLeader) = (ErrorCode.NotLeaderOrFollower, new() { LeaderId = next.Id, LeaderEpoch = partition.LeaderEpoch });
        old.On<ShareFetchRequest>(request => queue.Fetched(request, moved));
        next.Next<ShareFetchRequest>(request => queue.Fetched(request, Data(Batch(0), (0, 0, 1))));
        await Assert.Single(await consumer.PollAsync(Bound)).AcceptAsync();

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Assert.ThrowsAsync<KafkaException>(() => earlier.AcceptAsync())).Code);
        await Poll.UntilAsync("the old session is closed", Bound, () => old.Received<ShareAcknowledgeRequest>() is [.., { ShareSessionEpoch: -1 }]);
        Assert.Equal(["0-0 Accept"], queue.Acknowledgements);
    }

    [Fact]
    public async Task A_renewal_extends_the_lock_and_a_settlement_after_its_end_is_not_sent()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(2);
        await using var consumer = queue.Subscribe<string>();
        var deliveries = await consumer.PollAsync(Bound);

        queue.Time.Advance(TimeSpan.FromMilliseconds(LockMs * 0.6));
        await deliveries[1].RenewAsync();
        queue.Time.Advance(TimeSpan.FromMilliseconds(LockMs * 0.6));

        Assert.Contains("the lock has expired", (await Assert.ThrowsAsync<KafkaException>(() => deliveries[0].AcceptAsync())).Message);
        await deliveries[1].AcceptAsync();
        Assert.Equal(["1-1 Renew", "1-1 Accept"], queue.Acknowledgements);
        Assert.Single(queue.Cluster.Received<ShareAcknowledgeRequest>(), static request => request.IsRenewAck);
    }

    [Fact]
    public async Task A_broker_of_the_first_version_hands_out_whole_batches_and_cannot_renew()
    {
        await using var queue = new ScriptedQueue();
        queue.Cluster.Brokers[0].Support(ApiKey.ShareFetch, 1, 1);
        queue.Cluster.Brokers[0].Support(ApiKey.ShareAcknowledge, 1, 1);
        queue.Offer(3);
        await using var consumer = queue.Subscribe<string>(new() { ShareAcquireMode = ShareAcquireMode.RecordLimit, MaxPollRecords = 2 });
        var deliveries = await consumer.PollAsync(Bound);

        Assert.Equal(ErrorCode.UnsupportedVersion, (await Assert.ThrowsAsync<KafkaException>(() => deliveries[0].RenewAsync())).Code);
        await deliveries[0].AcceptAsync();
        Assert.Equal((2, "2"), (deliveries.Count, Assert.Single(await consumer.PollAsync(Bound)).Value));
    }

    [Fact]
    public async Task An_unreadable_record_is_released_and_thrown_between_its_neighbours()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(3);
        await using var consumer = queue.Subscribe<string>(new() { ValueDeserializer = new Refusing("1", new FormatException("no")) });

        Assert.Equal("0", Assert.Single(await consumer.PollAsync(Bound)).Value);
        var failure = await Assert.ThrowsAsync<RecordDeserializationException>(() => consumer.PollAsync(Bound));

        Assert.Equal("The value of jobs-0 at offset 1 cannot be read: no. The record was released for another attempt.", failure.Message);
        Assert.Equal("2", Assert.Single(await consumer.PollAsync(Bound)).Value);
        await queue.AcknowledgedAsync("1-1 Release");
    }

    [Fact]
    public async Task An_outage_of_the_schema_registry_costs_no_delivery()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(2);
        await using var consumer = queue.Subscribe<string>(new() { ValueDeserializer = new Refusing("0", new SchemaRegistryUnavailableException("down"), 1) });

        await Assert.ThrowsAsync<SchemaRegistryUnavailableException>(() => consumer.PollAsync(Bound));

        Assert.Equal(["0", "1"], (await consumer.PollAsync(Bound)).Select(static delivery => delivery.Value));
        Assert.Empty(queue.Acknowledgements);
    }

    [Theory]
    [InlineData(ErrorCode.UnsupportedVersion, "share.version")]
    [InlineData(ErrorCode.GroupAuthorizationFailed, "Read on the group")]
    [InlineData(ErrorCode.GroupIdNotFound, "is not a share group")]
    [InlineData(ErrorCode.GroupMaxSizeReached, "group.share.max.size")]
    public async Task A_refusal_is_thrown_with_its_remedy_and_the_consumer_recovers(ErrorCode error, string remedy)
    {
        await using var queue = new ScriptedQueue();
        queue.Cluster.Next<ShareGroupHeartbeatRequest>(_ => new ShareGroupHeartbeatResponse { ErrorCode = error });
        queue.Offer(1);
        await using var consumer = queue.Subscribe<string>();

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(Bound));

        Assert.Equal(error, refusal.Code);
        Assert.Contains(remedy, refusal.Message);
        Assert.Single(await consumer.PollAsync(Bound));
    }

    [Fact]
    public async Task A_broker_without_the_API_is_explained()
    {
        await using var queue = new ScriptedQueue();
        queue.Cluster.Brokers[0].Withdraw(ApiKey.ShareGroupHeartbeat);
        await using var consumer = queue.Subscribe<string>();

        Assert.StartsWith("The cluster has no share groups.", (await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(Bound))).Message);
    }

    [Theory]
    [InlineData(ErrorCode.UnknownMemberId, 0)]
    [InlineData(ErrorCode.FencedMemberEpoch, 0)]
    [InlineData(ErrorCode.GroupIdNotFound, 0)]
    [InlineData(ErrorCode.NotCoordinator, 7)]
    [InlineData(ErrorCode.CoordinatorLoadInProgress, 7)]
    public async Task After_a_failed_heartbeat_the_same_member_repeats_its_subscription(ErrorCode error, int epoch)
    {
        await using var queue = new ScriptedQueue();
        queue.Cluster.Next<ShareGroupHeartbeatRequest>(static _ => new ShareGroupHeartbeatResponse { MemberEpoch = 7, HeartbeatIntervalMs = 3_600_000 });
        queue.Cluster.Next<ShareGroupHeartbeatRequest>(_ => new ShareGroupHeartbeatResponse { ErrorCode = error });
        queue.Offer(1);
        await using var consumer = queue.Subscribe<string>(new() { ClientRack = "east" });

        Assert.Single(await consumer.PollAsync(Bound));

        var beats = queue.Cluster.Received<ShareGroupHeartbeatRequest>().Take(3).ToList();
        Assert.Equal([(0, "jobs"), (7, null), (epoch, "jobs")], beats.Select(static beat => (beat.MemberEpoch, beat.SubscribedTopicNames?.Single())));
        Assert.Equal(("east", 22), (beats[0].RackId, Assert.Single(beats.Select(static beat => beat.MemberId).Distinct()).Length));
        Assert.Equal(error == ErrorCode.NotCoordinator ? 2 : 1, queue.Cluster.Count(ApiKey.FindCoordinator));
    }

    [Fact]
    public async Task Polls_without_a_timeout_get_records()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(1);
        await using var consumer = queue.Subscribe<string>();

        await Poll.UntilAsync("a poll returns the record", Bound, async () => (await consumer.PollAsync(TimeSpan.Zero)).Count == 1);
    }

    [Fact]
    public async Task A_cancelled_poll_loses_no_record_and_closing_ends_the_readers()
    {
        await using var queue = new ScriptedQueue();
        TaskCompletionSource answer = new();
        queue.Cluster.Next<ShareFetchRequest>(request => FakeReply.When(answer.Task, FakeReply.Answer(queue.Fetched(request, Data(Batch(0), (0, 0, 1))))));
        await using var consumer = queue.Subscribe<string>();
        using var cancel = new CancellationTokenSource();
        Task poll = consumer.PollAsync(Timeout.InfiniteTimeSpan, cancel.Token);
        await queue.Cluster.AskedAsync(ApiKey.ShareFetch).WaitAsync(Bound);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => poll);
        answer.SetResult();

        Assert.Equal("0", Assert.Single(await consumer.PollAsync(Bound)).Value);
        Task<int> rest = consumer.ReadAllAsync().CountAsync().AsTask();
        await consumer.CloseAsync();
        Assert.Equal(0, await rest.WaitAsync(Bound));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => consumer.PollAsync(Bound));
        Assert.Throws<ObjectDisposedException>(() => consumer.Subscribe(["jobs"]));
    }

    [Fact]
    public async Task A_close_that_is_cancelled_fails_the_settlements_that_a_silent_broker_has_not_confirmed()
    {
        await using var queue = new ScriptedQueue();
        queue.Offer(1);
        queue.Cluster.On(ApiKey.ShareAcknowledge, FakeReply.Never);
        await using var consumer = queue.Subscribe<string>();
        Task accepted = Assert.Single(await consumer.PollAsync(Bound)).AcceptAsync();
        await queue.Cluster.AskedAsync(ApiKey.ShareAcknowledge).WaitAsync(Bound);

        await consumer.CloseAsync(new(canceled: true)).WaitAsync(Bound);

        await Assert.ThrowsAsync<KafkaException>(() => accepted.WaitAsync(Bound));
    }

    [Fact]
    public async Task Fetches_and_acknowledgements_are_counted()
    {
        const string ClientId = "counted-share-consumer";
        ConcurrentDictionary<string, long> totals = [];
        using MeterListener meters = new();
        meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Tags?.Contains(new("client-id", ClientId)) == true)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        meters.SetMeasurementEventCallback<long>((instrument, value, _, _) => totals.AddOrUpdate(instrument.Name, value, (_, sum) => sum + value));
        meters.Start();
        await using var queue = new ScriptedQueue();
        queue.Offer(3);
        await using var consumer = queue.Subscribe<string>(new() { ClientId = ClientId });

        await (await consumer.PollAsync(Bound))[0].AcceptAsync();
        await consumer.CloseAsync();

        Assert.Equal(
            ["acknowledgements-send-total 1", "fetch-total 1", "locks-lost-total 2", "records-consumed-total 3"],
            totals.Select(static total => $"{total.Key} {total.Value}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Metrics_are_pushed_under_the_names_of_Javas_share_consumer()
    {
        const string Name = "org.apache.kafka.consumer.share.fetch.manager.acknowledgements.send.total";
        await using var queue = new ScriptedQueue();
        queue.Cluster.Brokers[0].Support(ApiKey.GetTelemetrySubscriptions, 0, 0);
        queue.Cluster.Brokers[0].Support(ApiKey.PushTelemetry, 0, 0);
        queue.Cluster.On<GetTelemetrySubscriptionsRequest>(static _ => new GetTelemetrySubscriptionsResponse
        {
            ClientInstanceId = new(7, 1, 4, new byte[8]),
            PushIntervalMs = 100,
            TelemetryMaxBytes = 100_000,
            RequestedMetrics = [Name],
        });
        queue.Cluster.On<PushTelemetryRequest>(static _ => new PushTelemetryResponse());
        queue.Offer(1);
        await using var consumer = queue.Subscribe<string>();

        await Assert.Single(await consumer.PollAsync(Bound)).AcceptAsync();

        await Poll.UntilAsync("the acknowledgement is pushed", Bound, () => queue.Cluster.Received<PushTelemetryRequest>().Any(static push =>
        {
            OtlpReader reader = new(1000, static _ => true);
            reader.Read(push.Metrics.ToArray());
            return reader.Points is [{ Name: Name, Value: 1 }];
        }));
    }

    [Fact]
    public async Task Options_come_from_Kafkas_keys_and_need_a_group_and_a_subscription()
    {
        Dictionary<string, string> properties = new() { ["group.id"] = "workers", ["max.poll.records"] = "7", ["share.acquire.mode"] = "record_limit" };

        var options = ShareConsumerOptions.FromProperties(properties);

        Assert.Equal(("workers", 7, ShareAcquireMode.RecordLimit), (options.GroupId, options.MaxPollRecords, options.ShareAcquireMode));
        Assert.Equal(properties, options.ToProperties());
        Assert.Throws<ClientConfigurationException>(() => ShareConsumerOptions.FromProperties([new("share.acquire.mode", "fast")]));
        options = options with { BootstrapServers = "127.0.0.1:1" };
        Assert.Throws<ClientConfigurationException>(() => new KafkaShareConsumer<string, string>(options with { GroupId = null }));
        Assert.Throws<ClientConfigurationException>(() => new KafkaShareConsumer<string, string>(options with { MaxPollRecords = 0 }));
        await using var unsubscribed = new KafkaShareConsumer<string, string>(options);
        await Assert.ThrowsAsync<InvalidOperationException>(() => unsubscribed.PollAsync(Bound));
    }

    private sealed class Refusing(string value, Exception failure, int times = int.MaxValue) : IDeserializer<string>
    {
        public string Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) =>
            Encoding.UTF8.GetString(bytes) is var text && text == value && times-- > 0 ? throw failure : text;
    }
}
