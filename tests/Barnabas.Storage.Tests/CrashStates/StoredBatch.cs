using System.Text;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>A batch of the search. No two batches have the same offset and epoch, and its bytes follow from these fields.</summary>
internal readonly record struct StoredBatch(long First, int Epoch, StoredBatch.Kinds Kind)
{
    public const long IdempotentProducer = 1;
    public const long TransactionalProducer = 2;

    internal enum Kinds
    {
        /// <summary>Of no producer. All such batches have the same keys, so compaction keeps only the last.</summary>
        Plain,

        /// <summary>With keys of its own.</summary>
        Idempotent,
        Transactional,
        Abort,
    }

    public long Last => Kind == Kinds.Abort ? First : First + 1;

    public long Timestamp => Batch.Time + (Epoch * 1000) + First;

    public long Producer => Kind switch
    {
        Kinds.Plain => -1,
        Kinds.Idempotent => IdempotentProducer,
        _ => TransactionalProducer,
    };

    public static StoredBatch Of(RecordBatchHeader header) => new(header.BaseOffset, header.PartitionLeaderEpoch, header.ProducerId switch
    {
        -1 => Kinds.Plain,
        IdempotentProducer => Kinds.Idempotent,
        _ => header.Attributes.IsControl ? Kinds.Abort : Kinds.Transactional,
    });

    /// <summary>Sequence numbers equal offsets. Sizes vary with the epoch, so that an outdated index points into the middle of a batch.</summary>
    public byte[] ToBytes()
    {
        if (Kind == Kinds.Abort)
        {
            return Batch.Marker(commit: false, Producer, epoch: 0, timestamp: Timestamp);
        }

        using var builder = new RecordBatchBuilder(new RecordBatchOptions
        {
            BaseOffset = First,
            PartitionLeaderEpoch = Epoch,
            ProducerId = Producer,
            ProducerEpoch = (short)(Kind == Kinds.Plain ? -1 : 0),
            BaseSequence = Kind == Kinds.Plain ? -1 : (int)First,
            IsTransactional = Kind == Kinds.Transactional,
        });
        for (long offset = First; offset <= Last; offset++)
        {
            string key = Kind == Kinds.Plain ? $"shared {offset - First}" : $"own {offset}";
            builder.Append(Timestamp + offset - First, Encoding.ASCII.GetBytes(key), Encoding.ASCII.GetBytes(new string('v', 1 + (Epoch % 3))));
        }

        return builder.ToArray();
    }

    public override string ToString() => $"{Kind}@{First}e{Epoch}";
}
