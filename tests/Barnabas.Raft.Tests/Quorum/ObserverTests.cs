using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Context;
using Barnabas.Threading;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>A node without a vote, which nothing but its own timer wakes while it knows no leader.</summary>
public sealed class ObserverTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(typeof(IOException))]
    [InlineData(typeof(InvalidOperationException))]
    public void Slow_observer_goes_on_asking_for_the_leader(Type failure)
    {
        SlowTime time = new();
        VacantNetwork network = new((Exception)Activator.CreateInstance(failure, "Nobody is there.")!);
        MetadataLogOptions log = new() { LogDirectory = _directory.Path, Storage = new StorageContext(time, new Random(1)) };
        using ReplicatedQuorum quorum = new(new() { Node = new QuorumNode(new Voter(new ReplicaKey(9, Guid.Empty))), Voters = [1, 2, 3], Threads = Threads.System, Network = network, Random = new Random(1), Times = new() }, MetadataLog.Open(log), log, static action => action());

        quorum.Start(new Listener());
        for (int i = 0; i < 50; i++)
        {
            time.Ring();
        }

        Assert.True(network.Requests >= 25, $"It gave up after {network.Requests} requests.");
    }

    /// <summary>So much happens on the machine that more than the pause after a failure goes by from one look at the clock to the next.</summary>
    private sealed class SlowTime : TimeProvider, ITimer
    {
        private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(new QuorumTimes().RetryBackoff + 1);

        private long _now = Step.Ticks;
        private Action? _callback;
        private Action? _ring;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now += Step.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callback = () => callback(state);
            return this;
        }

        /// <summary>Lets the time pass for which the timer is set. If it is not, nothing happens any more.</summary>
        public void Ring() => Interlocked.Exchange(ref _ring, null)?.Invoke();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _ring = dueTime == Timeout.InfiniteTimeSpan ? null : _callback;
            return true;
        }

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class VacantNetwork(Exception failure) : IQuorumNetwork
    {
        public int Requests { get; private set; }

        public Task<QuorumResponse> SendAsync(int nodeId, NodeAddress? address, QuorumRequest request)
        {
            Requests++;
            return Task.FromException<QuorumResponse>(failure);
        }
    }

    private sealed class Listener : IQuorumListener
    {
        public void OnSnapshot(Snapshot snapshot)
        {
        }

        public void OnCommitted(QuorumBatch batch)
        {
        }

        public void OnHighWatermark(long offset)
        {
        }

        public void OnLeaderChange(LeaderAndEpoch leader)
        {
        }
    }
}
