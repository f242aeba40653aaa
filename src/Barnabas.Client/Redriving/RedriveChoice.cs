using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Consuming;

namespace Barnabas.Client.Redriving;

/// <summary>Which dead letters a redrive takes. All conditions must hold, and without any it takes all that wait. Immutable.</summary>
internal sealed record RedriveChoice
{
    public int? Partition { get; init; }

    /// <summary>The offsets by partition.</summary>
    public ILookup<int, long>? Offsets { get; init; }

    public Predicate<ConsumerRecord<byte[]?, byte[]?>>? Matches { get; init; }

    /// <summary>Whether records that were put back before are taken too.</summary>
    public bool Again { get; init; }

    /// <summary>
    /// With <see cref="Again"/>: the conditions as text. A repeat that has stopped early is continued by the next one with the same text.
    /// </summary>
    public string Conditions { get; init; } = "";

    /// <summary>Whether a repeat begins at its first record, even if the same repeat has stopped early.</summary>
    public bool StartsOver { get; init; }

    /// <summary>Stands for <see cref="Conditions"/> in the stored progress.</summary>
    public long RepeatId => BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(Conditions)));

    public bool IsPartial => Offsets is not null || Matches is not null;

    public bool Includes(int partition) => (Partition ?? partition) == partition && Offsets?.Contains(partition) != false;

    /// <summary>The part of a partition's offsets in which chosen records can be.</summary>
    public (long Start, long End) Narrow(int partition, long start, long end)
    {
        if (!Includes(partition))
        {
            return (start, start);
        }

        return Offsets is null ? (start, end) : (Math.Max(start, Offsets[partition].Min()), Math.Min(end - 1, Offsets[partition].Max()) + 1);
    }

    public bool Takes(ConsumerRecord<byte[]?, byte[]?> record) =>
        Offsets?[record.Partition].Contains(record.Offset) != false && Matches?.Invoke(record) != false;
}
