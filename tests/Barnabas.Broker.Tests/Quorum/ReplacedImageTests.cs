using System.Collections.Concurrent;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Quorum;

/// <summary>A follower whose quorum installs the leader's snapshot while the controller's thread waits for the quorum's lock.</summary>
public sealed class ReplacedImageTests
{
    private const int IntervalMs = 1000;

    [Fact]
    public async Task Image_of_a_replaced_log_is_not_written_beside_the_new_log()
    {
        var time = new ManualTime();
        var quorum = new InstallingQuorum(() => time.AdvanceMs(IntervalMs));
        var validator = new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        var controller = new Controller(new() { NodeId = 1, ClusterId = "4L6g3nShT-eMCtK--X86sw" }, validator, new Random(1));
        var options = new ControllerLoopOptions { Bootstrap = [], TickIntervalMs = IntervalMs, MaxSnapshotIntervalMs = 2 * IntervalMs };
        var loop = new ControllerLoop(options, quorum, controller, time, NullLogger<ControllerLoop>.Instance);
        await using (loop)
        {
            await loop.StartAsync();
            loop.Post(() => time.AdvanceMs(IntervalMs));
            await quorum.Installed.Task;
        }

        Assert.Equal(InstallingQuorum.LeadersSnapshot.Offset - 1, loop.Image.Provenance.LastOffset);
        Assert.Empty(quorum.Written);
    }

    private sealed class InstallingQuorum(Action whileInstalling) : IQuorum
    {
        public static readonly OffsetAndEpoch LeadersSnapshot = new(50, 2);

        private readonly ReadOnlyMemory<byte>[] _records =
            [.. BootstrapRecords.Create(MetadataVersion.Latest).Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))];

        private IQuorumListener _listener = null!;

        public TaskCompletionSource Installed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The last offsets of this node's own snapshots.</summary>
        public ConcurrentQueue<long> Written { get; } = new();

        public LeaderAndEpoch Leader => new(2, 2);

        public long NextOffset => 100 + _records.Length;

        public void Start(IQuorumListener listener)
        {
            _listener = listener;
            listener.OnLeaderChange(Leader);
            listener.OnCommitted(new QuorumBatch(100, 1, 0, 1, _records));
            listener.OnHighWatermark(NextOffset);
        }

        public void Clean()
        {
            if (!Installed.Task.IsCompleted)
            {
                _listener.OnSnapshot(new Snapshot(LeadersSnapshot, 0, VoterSetState.Static, _records));
                whileInstalling();
                Installed.SetResult();
            }
        }

        public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records)
        {
            Written.Enqueue(lastOffset);
            return new(lastOffset + 1, lastEpoch);
        }

        public void CompleteSnapshot(OffsetAndEpoch id) => Clean();

        public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records) => throw new NotSupportedException();

        public QuorumDescription Describe() => throw new NotSupportedException();

        public void Flush()
        {
            // A follower appends nothing.
        }

        public void Dispose() => Installed.TrySetCanceled();
    }
}
