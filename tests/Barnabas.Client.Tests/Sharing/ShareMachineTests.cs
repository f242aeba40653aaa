using System.Collections.Immutable;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing;
using Barnabas.Client.Sharing.Sessions;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Sharing;

/// <summary>The requests of a share consumer, step by step. Broker n leads partition n.</summary>
public sealed class ShareMachineTests : IDisposable
{
    private const int LockMs = 30_000;

    private static readonly Guid TopicId = new(1, 0, 0, new byte[8]);

    private readonly ShareMetrics _metrics = new(new());
    private ShareMachine _machine = null!;
    private ClusterView _view = ClusterView.Empty;
    private long _now;

    [Fact]
    public void Nothing_is_fetched_until_a_reader_waits()
    {
        Start(brokers: 2);
        Assert.Empty(Step());

        _machine.Queue.Wait(500, 1);

        Assert.Equal([(0, new FetchGrant(500, 500)), (0, new FetchGrant(500, 500))], Step().Select(static call => (call.Epoch, call.Grant!.Value)));
        Assert.Empty(Step());
    }

    [Fact]
    public void Settlements_travel_with_the_next_fetch_which_waits_only_briefly()
    {
        List<RecordLock> locks = StartHolding(3);
        locks.ForEach(held => Settle(held));
        Assert.Empty(Step());

        _machine.Queue.Wait(500, 1);
        ShareCall fetch = Assert.Single(Step());

        Assert.Equal((1, ShareSession.BriefWaitMs), (fetch.Epoch, fetch.Grant!.Value.WaitMs));
        Assert.Equal([new(0, 2, AcknowledgeType.Accept)], Assert.Single(fetch.Acknowledgements).Ranges);
    }

    [Fact]
    public void A_settlement_goes_alone_after_a_moment_or_at_once_if_it_is_awaited()
    {
        List<RecordLock> locks = StartHolding(2);
        Settle(locks[0]);
        ShareCall late = Assert.Single(Step(ShareSession.LingerMs));
        Reply(late);
        _machine.Queue.Wait(500, 1);

        Task confirmation = Settle(locks[1], isAwaited: true)!;
        ShareCall prompt = Assert.Single(Step());

        Assert.Equal([(1, null), (2, null)], [(late.Epoch, late.Grant), (prompt.Epoch, prompt.Grant)]);
        Assert.False(confirmation.IsCompleted);
        Reply(prompt);
        Assert.True(confirmation.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_commit_waits_for_the_settlements_of_an_earlier_one()
    {
        Settle(StartHolding(1)[0]);
        Task[] commits = [_machine.Commit(), _machine.Commit()];
        ShareCall call = Assert.Single(Step());
        Assert.DoesNotContain(commits, static commit => commit.IsCompleted);

        Reply(call);

        Assert.All(commits, static commit => Assert.True(commit.IsCompletedSuccessfully));
    }

    [Fact]
    public void A_record_that_comes_again_ends_its_earlier_lock_whose_settlement_is_not_sent()
    {
        RecordLock earlier = StartHolding(1)[0];
        _machine.Queue.Wait(500, 1);
        ShareCall fetch = Assert.Single(Step());
        Task confirmation = _machine.Settle(earlier, AcknowledgeType.Release, isAwaited: true, _now).Confirmation!;

        Reply(fetch, records: 1);

        Assert.True(confirmation.IsFaulted);
        Assert.Empty(Step(ShareSession.LingerMs));
    }

    [Fact]
    public void Waiting_records_are_renewed_while_the_application_reads_and_expire_once_it_has_stopped()
    {
        RecordLock delivered = StartHolding(3, taken: 1)[0];

        ShareCall renewal = Assert.Single(Step(LockMs / 2));
        Reply(renewal);

        Assert.True(renewal.IsRenewal);
        Assert.Equal([new(1, 2, AcknowledgeType.Renew)], Assert.Single(renewal.Acknowledgements).Ranges);
        ShareCall probe = Assert.Single(Step(LockMs / 2));
        Reply(probe);
        Assert.Empty(probe.Acknowledgements);
        Assert.True(delivered.Lost.IsCancellationRequested);
        Step(LockMs / 2);
        Assert.Null(_machine.Queue.Take(1, _now));
    }

    [Fact]
    public void A_delivered_record_renews_itself_until_it_is_settled()
    {
        RecordLock held = StartHolding(1, options: new() { RenewsDeliveries = true })[0];
        List<long> renewals = [];
        while (held.IsOpen && _now < 2 * LockMs)
        {
            foreach (ShareCall call in Step(1000))
            {
                renewals.AddRange(call.IsRenewal ? [_now] : []);
                Reply(call);
            }
        }

        Assert.Equal([15_000, 30_000, 45_000, 60_000], renewals);
        Assert.True(held.IsOpen);
    }

    [Fact]
    public void A_partition_that_is_no_longer_assigned_is_forgotten_and_its_records_are_released_by_name_on_closing()
    {
        Start(brokers: 1, partitions: 2);
        List<RecordLock> locks = Acquire(2, 2);
        _machine.Assign([new(TopicId, 1)]);
        _machine.Queue.Wait(500, 1);
        Settle(locks[0]);

        ShareCall acknowledge = Assert.Single(Step());
        Reply(acknowledge);
        ShareCall fetch = Assert.Single(Step());
        Reply(fetch);
        _machine.Close();
        ShareCall last = Assert.Single(Step());

        Assert.Null(acknowledge.Grant);
        Assert.Equal([new(TopicId, 0)], fetch.Forgotten);
        Assert.Equal((-1, new(1, 1, AcknowledgeType.Release)), (last.Epoch, last.Acknowledgements.Single().Ranges.Single()));
    }

    [Fact]
    public void Records_that_wait_in_the_consumer_are_released_when_their_topic_is_unsubscribed()
    {
        RecordLock delivered = StartHolding(3, taken: 1)[0];

        _machine.Subscribe(new HashSet<string> { "other" });
        Step();

        Assert.Equal([new(1, 2, AcknowledgeType.Release)], Assert.Single(Step(ShareSession.LingerMs)).Acknowledgements.Single().Ranges);
        Assert.True(delivered.IsOpen);
    }

    [Fact]
    public void The_record_limit_is_divided_among_the_brokers()
    {
        Start(brokers: 3, new() { ShareAcquireMode = ShareAcquireMode.RecordLimit });
        _machine.Queue.Wait(16, 16);

        Assert.Equal([new(6, 500), new(5, 500), new(5, 500)], Step().Select(static call => call.Grant!.Value));
    }

    [Fact]
    public void Brokers_take_short_turns_for_a_single_record_and_one_that_hangs_is_passed_over()
    {
        Start(brokers: 3, new() { ShareAcquireMode = ShareAcquireMode.RecordLimit });
        _machine.Queue.Wait(1, 1);
        for (int turn = 0; turn < 4; turn++)
        {
            ShareCall call = Assert.Single(Step(FetchPlan.TurnMs));
            Assert.Equal((turn % 3, new(1, FetchPlan.TurnMs)), (call.Session.Broker, call.Grant!.Value));
            Reply(call);
        }

        Assert.Equal(1, Assert.Single(Step()).Session.Broker);
        Assert.Empty(Step(500));
        Assert.Equal(2, Assert.Single(Step(1000)).Session.Broker);
    }

    [Fact]
    public void A_broker_that_hangs_in_an_acknowledgement_is_passed_over()
    {
        Start(brokers: 2, new() { ShareAcquireMode = ShareAcquireMode.RecordLimit });
        Settle(Acquire(1, 1)[0], isAwaited: true);
        Assert.Equal(0, Assert.Single(Step()).Session.Broker);
        _machine.Queue.Wait(1, 1);
        Reply(Assert.Single(Step(1)));

        Assert.Equal(1, Assert.Single(Step(1000)).Session.Broker);
    }

    [Fact]
    public void While_one_broker_has_records_the_others_are_only_probed()
    {
        Start(brokers: 2, new() { ShareAcquireMode = ShareAcquireMode.RecordLimit });
        _machine.Queue.Wait(2, 2);
        Step().ForEach(call => Reply(call, records: call.Session.Broker == 0 ? 1 : 0));

        _machine.Queue.Wait(2, 2);
        ShareCall busy = Assert.Single(Step());
        Reply(busy, records: 2);
        _machine.Queue.Wait(2, 2);

        Assert.Equal((0, new(2, 0)), (busy.Session.Broker, busy.Grant!.Value));
        Assert.Equal([new(1, 0), new(1, 0)], Step(FetchPlan.TurnMs).Select(static call => call.Grant!.Value));
    }

    [Fact]
    public void A_response_that_leaves_out_an_acknowledged_partition_confirms_nothing()
    {
        Task confirmation = Settle(StartHolding(1)[0], isAwaited: true)!;

        _machine.OnReply(Assert.Single(Step()), new() { Version = 2 }, _now);

        Assert.Equal(ErrorCode.InvalidRecordState, Assert.IsType<KafkaException>(confirmation.Exception!.InnerException).Code);
    }

    [Fact]
    public void A_record_that_has_waited_is_renewed_when_it_is_handed_out()
    {
        StartHolding(3, taken: 1);
        _machine.Queue.Take(1, _now);
        Assert.Empty(Step(2000));

        RecordLock late = _machine.Queue.Take(1, _now)![0];
        Reply(Assert.Single(Step()));

        Assert.Equal(_now + LockMs, late.ExpiresMs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_consumer_that_does_not_read_is_inactive_unless_a_handler_of_a_service_runs(bool isService)
    {
        StartHolding(1, options: new ShareConsumerOptions { MaxPollIntervalMs = 1000, RenewsDeliveries = isService });

        Assert.Equal((false, !isService), (_machine.CheckActivity(999), _machine.CheckActivity(1000)));
    }

    [Fact]
    public void Prefetched_records_are_asked_for_once_however_many_readers_wait()
    {
        Start(brokers: 1, new ShareConsumerOptions { Prefetch = 10 });
        Assert.Empty(Step());
        _machine.Queue.Wait(1, 1);
        _machine.Queue.Wait(1, 1);

        Assert.Equal(12, Assert.Single(Step()).Grant!.Value.Records);
    }

    [Theory]
    [InlineData("__share_group_state")]
    [InlineData("no leader for jobs-7")]
    [InlineData("for broker 0 to respond")]
    [InlineData("cannot fetch from broker 0")]
    public void What_keeps_records_away_is_named_after_a_while(string cause)
    {
        Start(brokers: 1);
        _machine.Assign(cause.StartsWith('_') ? [] : [new PartitionId(TopicId, cause.EndsWith('7') ? 7 : 0)]);
        _machine.Queue.Wait(1, 1);
        ShareReply refused = new() { Failure = new KafkaException(ErrorCode.NetworkException, "refused") };
        foreach (int afterMs in (int[])[0, Outage.MaxQuietMs - 1, 1000])
        {
            Assert.Null(_machine.FindStall(_now));
            foreach (ShareCall call in Step(afterMs).Where(_ => cause.Contains("cannot")))
            {
                _machine.OnReply(call, refused, _now);
            }
        }

        Assert.Contains(cause, _machine.FindStall(_now));
    }

    public void Dispose() => _metrics.Dispose();

    private void Start(int brokers, ShareConsumerOptions? options = null, int? partitions = null)
    {
        int[] indexes = [.. Enumerable.Range(0, partitions ?? brokers)];
        TopicView topic = new("jobs", TopicId, false, [.. indexes.Select(index => new PartitionView(index, index % brokers, 0, [], [], [], ErrorCode.None))]);
        _view = ClusterView.Empty with
        {
            Brokers = Enumerable.Range(0, brokers).ToImmutableDictionary(static id => id, static id => new BrokerNode(id, "broker", 9092)),
            Topics = ClusterView.Empty.Topics.Add("jobs", topic),
            TopicNames = ClusterView.Empty.TopicNames.Add(TopicId, "jobs"),
        };
        _machine = new(new((options ?? new()) with { GroupId = "workers" }, "member", new(100, 100, new(1)), _metrics, NullLogger.Instance));
        _machine.Subscribe(new HashSet<string> { "jobs" });
        _machine.Assign([.. indexes.Select(static index => new PartitionId(TopicId, index))]);
    }

    private List<RecordLock> StartHolding(int records, int? taken = null, ShareConsumerOptions? options = null)
    {
        Start(brokers: 1, options);
        return Acquire(records, taken ?? records);
    }

    private List<RecordLock> Acquire(int records, int taken)
    {
        DeliveryQueue.Reader reader = _machine.Queue.Wait(records, taken);
        Reply(Assert.Single(Step()), records);
        Assert.True(reader.Task.IsCompletedSuccessfully);
        return reader.Task.Result!;
    }

    private Task? Settle(RecordLock held, bool isAwaited = false) => _machine.Settle(held, AcknowledgeType.Accept, isAwaited, _now).Confirmation;

    private List<ShareCall> Step(int afterMs = 0)
    {
        List<ShareCall> calls = [];
        _now += afterMs;
        Assert.True(_machine.Step(_view, calls, _now).NextMs > _now, "The loop would spin.");
        return calls;
    }

    /// <summary>Confirms all acknowledgements, and acquires the offsets from 0 on in the first partition.</summary>
    private void Reply(ShareCall call, int records = 0)
    {
        var reply = new ShareReply { Version = 2, LockDurationMs = LockMs };
        call.Acknowledgements.ForEach(sent => reply.Acknowledged[sent.Partition.Id] = null);
        if (records > 0)
        {
            SessionPartition partition = call.Fetched.Values.First();
            byte[] batch = ScriptedQueue.Batch([.. Enumerable.Range(0, records).Select(static offset => (long)offset)]);
            reply.Acquired[partition] = new(partition.Name, ScriptedQueue.Data(batch, (0, records - 1, 1)), new());
        }

        _machine.OnReply(call, reply, _now);
    }
}
