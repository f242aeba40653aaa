namespace Barnabas.Protocol.Records;

/// <summary>The properties of a batch apart from its records. Immutable; the defaults are those of a plain producer's batch.</summary>
internal sealed record RecordBatchOptions
{
    public static RecordBatchOptions Default { get; } = new();

    /// <summary>
    /// The options for a batch that replaces <paramref name="batch"/>. It keeps its offsets, producer and sequences, whatever records it has.
    /// </summary>
    public static RecordBatchOptions Of(in RecordBatchHeader batch)
    {
        RecordBatchAttributes attributes = batch.Attributes;
        return new RecordBatchOptions
        {
            Codec = attributes.Codec,
            BaseOffset = batch.BaseOffset,
            LastOffset = batch.LastOffset,
            PartitionLeaderEpoch = batch.PartitionLeaderEpoch,
            ProducerId = batch.ProducerId,
            ProducerEpoch = batch.ProducerEpoch,
            BaseSequence = batch.BaseSequence,
            IsTransactional = attributes.IsTransactional,
            IsControl = attributes.IsControl,
            LogAppendTime = attributes.IsLogAppendTime ? batch.MaxTimestamp : null,
            DeleteHorizon = attributes.HasDeleteHorizon ? batch.BaseTimestamp : null,
        };
    }

    public CompressionCodec Codec { get; init; }

    /// <summary>The level, as in <c>compression.{gzip,lz4,zstd}.level</c>, or null for the codec's default.</summary>
    public int? CompressionLevel { get; init; }

    public long BaseOffset { get; init; }

    /// <summary>The batch's last offset, if it is larger than that of its last record, as after compaction.</summary>
    public long? LastOffset { get; init; }

    public int PartitionLeaderEpoch { get; init; } = -1;

    public long ProducerId { get; init; } = -1;

    public short ProducerEpoch { get; init; } = -1;

    public int BaseSequence { get; init; } = Sequence.None;

    public bool IsTransactional { get; init; }

    public bool IsControl { get; init; }

    /// <summary>The append time in milliseconds since the epoch. If set, the batch's timestamp type is LogAppendTime.</summary>
    public long? LogAppendTime { get; init; }

    /// <summary>
    /// When compaction may start to remove the batch's tombstones, in milliseconds since the epoch. Stored as the base timestamp (KIP-534).
    /// </summary>
    public long? DeleteHorizon { get; init; }

    internal RecordBatchAttributes Attributes
    {
        get
        {
            var attributes = new RecordBatchAttributes(0).WithCodec(Codec);
            attributes = LogAppendTime is null ? attributes : attributes.WithLogAppendTime();
            attributes = IsTransactional ? attributes.WithTransactional() : attributes;
            attributes = IsControl ? attributes.WithControl() : attributes;
            return DeleteHorizon is null ? attributes : attributes.WithDeleteHorizon();
        }
    }
}
