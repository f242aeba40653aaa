using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Producing;

/// <summary>The batches of one produce request whose topics validate schemas, and their verdicts. Owned by the request.</summary>
internal sealed class ValidatedBatches(short version)
{
    private readonly Dictionary<ProduceRequest.PartitionProduceData, Batch> _batches = new(ReferenceEqualityComparer.Instance);

    public short Version => version;

    public Dictionary<ProduceRequest.PartitionProduceData, Batch>.ValueCollection All => _batches.Values;

    /// <summary>Whether a batch has to be decompressed, or a schema may have to be parsed for its name. Both are too slow for a network thread.</summary>
    public bool TakesLong { get; private set; }

    public void Add(ProduceRequest.PartitionProduceData data, Partition partition, SchemaRules rules)
    {
        var records = data.Records.Memory;
        _batches[data] = new(partition, rules, records);
        TakesLong |= rules.NeedsRecordNames
            || RecordBatchValidator.CheckFrame(records.Span, out _) != RecordBatchFault.None
            || new RecordBatchHeader(records.Span).Attributes.Codec != CompressionCodec.None;
    }

    /// <summary>Returns why a batch must not be appended, or null. <paramref name="validated"/> is null if the request had nothing to validate when it arrived.</summary>
    public static AppendResult? RefusalOf(ValidatedBatches? validated, ProduceRequest.PartitionProduceData data, Partition partition) =>
        validated?._batches.GetValueOrDefault(data) is { } batch && batch.Partition == partition ? batch.Refusal
        : AppendResult.Failed(ErrorCode.NotLeaderOrFollower, $"The leader or the validation of {partition.Id} changed while the request was waiting. Send it again.");

    internal sealed class Batch(Partition partition, SchemaRules rules, ReadOnlyMemory<byte> records)
    {
        public Partition Partition => partition;

        public SchemaRules Rules => rules;

        public ReadOnlyMemory<byte> Records => records;

        public AppendResult? Refusal { get; set; }

        /// <summary>False until the batch has passed, or has failed in a way that no newer schema can change.</summary>
        public bool IsDecided { get; set; }
    }
}
