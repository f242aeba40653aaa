using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Quorum;

public sealed class ControllerTermTests
{
    /// <summary>A broker sends its ISR changes one request at a time, so without an answer its followers would never be in sync again.</summary>
    [Fact]
    public void A_decision_whose_append_ends_the_term_fails()
    {
        using var quorum = new ScriptedQuorum();
        var validator = new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        var controller = new Controller(new() { NodeId = 1, ClusterId = "4L6g3nShT-eMCtK--X86sw" }, validator, new Random(1));
        var metadata = new MetadataFollower(new() { Bootstrap = [] }, quorum, static work => work(), TimeProvider.System, NullLogger.Instance);
        var term = new ControllerTerm(quorum, controller, metadata, TimeProvider.System, NullLogger.Instance);
        var resigned = new RaftStorageException("resigned");
        quorum.OnAppend = () => term.End(resigned);

        Exception? failure = null;
        term.Decide(new LoopDecision(static (_, _) => BootstrapRecords.Create(MetadataVersion.Latest), static () => Assert.Fail("It was not committed."), reason => failure = reason));
        Assert.Same(resigned, failure);
    }

    private sealed class ScriptedQuorum : IQuorum
    {
        public Action? OnAppend { get; set; }

        public LeaderAndEpoch Leader => new(1, 1);

        public long NextOffset => 0;

        public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records)
        {
            OnAppend?.Invoke();
            return records.Count - 1;
        }

        public void Start(IQuorumListener listener) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();

        public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records) => throw new NotSupportedException();

        public void CompleteSnapshot(OffsetAndEpoch id) => throw new NotSupportedException();

        public void Clean() => throw new NotSupportedException();

        public QuorumDescription Describe() => throw new NotSupportedException();

        public void Dispose() => OnAppend = null;
    }
}
