using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Quorum;

public sealed class ControllerTermTests
{
    /// <summary>A broker sends its ISR changes one request at a time, so without an answer its followers would never be in sync again.</summary>
    [Fact]
    public void A_decision_that_has_outlasted_its_term_fails()
    {
        var quorum = new DeposedQuorum();
        var validator = new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        var controller = new Controller(new() { NodeId = 1, ClusterId = "4L6g3nShT-eMCtK--X86sw" }, validator, new Random(1));
        var metadata = new MetadataFollower(new() { Bootstrap = [] }, quorum, static work => work(), TimeProvider.System, NullLogger.Instance);
        var term = new ControllerTerm(quorum, controller, metadata, Threads.System, TimeProvider.System, NullLogger.Instance);
        var resigned = new RaftStorageException("resigned");

        Exception? failure = null;
        term.Decide(new LoopDecision(static (_, _) => BootstrapRecords.Create(MetadataVersion.Latest), static () => Assert.Fail("It was not committed."), reason => failure = reason));
        term.Complete(committedOffset: 100);
        term.End(resigned);

        Assert.True(controller.Image.IsEmpty);
        Assert.Same(resigned, failure);
    }

    private sealed class DeposedQuorum : IQuorum
    {
        public LeaderAndEpoch Leader => new(1, 1);

        public long NextOffset => 0;

        public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records) => -1;

        public void Start(IQuorumListener listener) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();

        public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records) => throw new NotSupportedException();

        public void CompleteSnapshot(OffsetAndEpoch id) => throw new NotSupportedException();

        public void Clean() => throw new NotSupportedException();

        public QuorumDescription Describe() => throw new NotSupportedException();

        public void Dispose() => throw new NotSupportedException();
    }
}
