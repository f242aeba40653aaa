using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Membership;

/// <summary>A controller that responds late to the heartbeats of broker 2.</summary>
public sealed class BusyControllerTests : IAsyncLifetime
{
    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw";
    private const int SessionSeconds = 9;

    private readonly ManualTime _time = new();
    private readonly SlowQuorum _quorum = new();
    private ControllerLoop _loop = null!;
    private long _epoch;

    public async ValueTask InitializeAsync()
    {
        var validator = new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        var controller = new Controller(new() { NodeId = 1, ClusterId = ClusterId, BrokerSessionTimeoutMs = SessionSeconds * 1000 }, validator, new Random(1));
        _loop = new(new() { Bootstrap = BootstrapRecords.Create(MetadataVersion.Latest) }, _quorum, controller, _time, NullLogger<ControllerLoop>.Instance);
        await _loop.StartAsync();
        _epoch = await JoinAsync(2);
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    [Fact]
    public async Task Broker_whose_heartbeat_waits_in_the_queue_is_not_fenced()
    {
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new();
        _loop.Post(() =>
        {
            entered.SetResult();
            released.Task.Wait();
        });
        await entered.Task;

        _time.AdvanceMs(2500);
        var heartbeat = HeartbeatAsync();
        _time.AdvanceMs(2 * SessionSeconds * 1000);
        released.SetResult();

        await heartbeat;
        await AssertFencedOnlyAfterAnotherSessionAsync();
    }

    [Fact]
    public async Task Broker_whose_heartbeat_waits_for_a_long_transaction_is_not_fenced()
    {
        await OnLoopAsync(() => _quorum.Commits = false);
        var transaction = _loop.SubmitAsync(static (_, _) => ControllerResults.Of([new(new BeginTransactionRecord(), 0), new(new EndTransactionRecord(), 0)], true));
        var heartbeat = HeartbeatAsync();

        await PassAsync(2 * SessionSeconds);
        Assert.False(heartbeat.IsCompleted);
        _loop.PostToQuorum(() =>
        {
            _quorum.Commits = true;
            _quorum.Flush();
        });

        await Task.WhenAll(transaction, heartbeat);
        await AssertFencedOnlyAfterAnotherSessionAsync();
    }

    [Fact]
    public async Task Broker_whose_heartbeat_arrives_during_the_long_fencing_of_another_is_not_fenced()
    {
        await JoinAsync(3);
        var heartbeat = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        _quorum.OnFencing = () =>
        {
            _quorum.OnFencing = null;
            Task sent = HeartbeatAsync();
            _time.AdvanceMs(2 * SessionSeconds * 1000);
            heartbeat.SetResult(sent);
        };
        await PassAsync(SessionSeconds / 2);
        await HeartbeatAsync();

        await PassAsync((SessionSeconds / 2) + 1);
        await await heartbeat.Task;

        await AssertFencedOnlyAfterAnotherSessionAsync(otherFencings: 1);
    }

    [Fact]
    public async Task Quorum_goes_on_during_a_long_decision()
    {
        using var answered = new ManualResetEventSlim();

        bool hasGoneOn = await _loop.SubmitAsync((_, _) =>
        {
            _loop.PostToQuorum(answered.Set);
            return ControllerResults.Reply(answered.Wait(TimeSpan.FromMinutes(1)));
        });

        Assert.True(hasGoneOn);
    }

    private async Task<long> JoinAsync(int brokerId)
    {
        var registration = new BrokerRegistrationRequest
        {
            BrokerId = brokerId,
            ClusterId = ClusterId,
            IncarnationId = Guid.NewGuid(),
            LogDirs = [Guid.NewGuid()],
            Features =
            [
                .. SupportedFeatures.All.Select(static feature => new BrokerRegistrationRequest.Feature
                {
                    Name = feature.Key,
                    MinSupportedVersion = feature.Value.Min,
                    MaxSupportedVersion = feature.Value.Max,
                }),
            ],
        };
        long epoch = (await _loop.SubmitAsync((controller, context) => controller.RegisterBroker(registration, context))).BrokerEpoch;
        Assert.False((await HeartbeatAsync(brokerId, epoch)).IsFenced);
        return epoch;
    }

    private async Task AssertFencedOnlyAfterAnotherSessionAsync(int otherFencings = 0)
    {
        await PassAsync(SessionSeconds - 2);
        Assert.False(await IsFencedAsync());
        Assert.Equal(otherFencings, _quorum.Fencings);
        await PassAsync(4);
        Assert.True(await IsFencedAsync());

        Task<bool> IsFencedAsync() => _loop.SubmitAsync(static (controller, _) => ControllerResults.Reply(controller.Image.Cluster.Broker(2)!.Fenced));
    }

    private Task<BrokerHeartbeatResponse> HeartbeatAsync() => HeartbeatAsync(2, _epoch);

    private Task<BrokerHeartbeatResponse> HeartbeatAsync(int brokerId, long epoch) => _loop.SubmitAsync(
        (controller, context) => controller.Heartbeat(new() { BrokerId = brokerId, BrokerEpoch = epoch, CurrentMetadataOffset = epoch }, context));

    private async Task PassAsync(int seconds)
    {
        for (int i = 0; i < 2 * seconds; i++)
        {
            await OnLoopAsync(() => _time.AdvanceMs(500));
        }
    }

    private Task OnLoopAsync(Action action)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post(() =>
        {
            action();
            done.SetResult();
        });
        return done.Task;
    }

    private sealed class SlowQuorum : IQuorum
    {
        private IQuorumListener _listener = null!;

        public bool Commits { get; set; } = true;

        public int Fencings { get; private set; }

        public Action? OnFencing { get; set; }

        public LeaderAndEpoch Leader => new(1, 1);

        public long NextOffset { get; private set; }

        public void Start(IQuorumListener listener) => (_listener = listener).OnLeaderChange(Leader);

        public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records)
        {
            if (records.Any(static record => MetadataRecordCodec.Decode(record).Message is BrokerRegistrationChangeRecord { Fenced: 1 }))
            {
                Fencings++;
                OnFencing?.Invoke();
            }

            return (NextOffset += records.Count) - 1;
        }

        public void Flush()
        {
            if (Commits)
            {
                _listener.OnHighWatermark(NextOffset);
            }
        }

        public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records) =>
            throw new NotSupportedException();

        public void CompleteSnapshot(OffsetAndEpoch id) => throw new NotSupportedException();

        public QuorumDescription Describe() => throw new NotSupportedException();

        public void Clean()
        {
            // It keeps no records.
        }

        public void Dispose() => Commits = false;
    }
}
