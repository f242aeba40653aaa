using Barnabas.Client.Producing.Accumulating;

namespace Barnabas.Client.Producing.Sending;

/// <summary>The actions that the sender's machine requests. The machine fills it; the loop carries the actions out and clears it.</summary>
internal sealed class SenderActions
{
    /// <summary>Requests to send, in this order.</summary>
    public List<ProduceCall> Calls { get; } = [];

    /// <summary>Brokers to connect to. The machine must be notified of the result of each attempt.</summary>
    public List<int> Connect { get; } = [];

    /// <summary>Brokers that have not responded for a while. Metadata should be requested from other brokers.</summary>
    public List<int> Suspected { get; } = [];

    /// <summary>Unresponsive brokers that have lost a partition whose batch waits for them. Their connections must be closed, so that their requests fail.</summary>
    public List<int> Abandoned { get; } = [];

    /// <summary>Batches whose outcome is to be reported, in this order.</summary>
    public List<CompletedBatch> Ended { get; } = [];

    /// <summary>Batches to take back whose outcome needs no report, or has been reported before.</summary>
    public List<ProducerBatch> Released { get; } = [];

    /// <summary>The number of records that will be retried, for the metrics.</summary>
    public int RetriedRecords { get; set; }

    public int SplitBatches { get; set; }

    public bool RefreshMetadata { get; set; }

    /// <summary>Topics with batches for a partition whose leader is unknown. The next metadata request must include them.</summary>
    public HashSet<string> LeaderlessTopics { get; } = new(StringComparer.Ordinal);

    public bool RequestProducerId { get; set; }

    /// <summary>Partitions that must be added to the transaction before batches can be sent to them.</summary>
    public List<TopicPartition> Announce { get; } = [];

    /// <summary>When to poll the machine again, unless something happens earlier.</summary>
    public long WakeAtMs { get; set; } = long.MaxValue;

    public void WakeBy(long ms) => WakeAtMs = Math.Min(WakeAtMs, ms);

    public void Clear()
    {
        Calls.Clear();
        Connect.Clear();
        Suspected.Clear();
        Abandoned.Clear();
        Ended.Clear();
        Released.Clear();
        RetriedRecords = 0;
        SplitBatches = 0;
        RefreshMetadata = false;
        LeaderlessTopics.Clear();
        RequestProducerId = false;
        Announce.Clear();
        WakeAtMs = long.MaxValue;
    }
}
