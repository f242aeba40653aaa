using System.Buffers.Binary;
using System.Collections.Immutable;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>The last election of a partition that may have left committed records behind on other replicas. Immutable.</summary>
/// <param name="Epoch">The leader epoch that the election began. KRaft keeps it for good, because a disk with an earlier log may return.</param>
/// <param name="PassedOver">The replicas at this or an earlier such election that have not been in sync since, even if they were removed.</param>
internal sealed record UncleanElection(int Epoch, ImmutableArray<int> PassedOver)
{
    private const int Tag = ExtensionTags.UncleanElection;

    /// <summary>The epoch and the number of replicas.</summary>
    private const int HeadValues = 2;

    public static UncleanElection None { get; } = new(-1, []);

    public bool IsOpen => !PassedOver.IsEmpty;

    /// <summary>Returns null if there is no such tagged field, or if the field is cut short. Ignores what a later release appends.</summary>
    public static UncleanElection? In(List<RawTaggedField>? fields) => fields is null ? null : Read(fields);

    public static UncleanElection Of(int epoch, ImmutableArray<int> passedOver) => epoch < 0 ? None : new(epoch, passedOver);

    public UncleanElection FollowedBy(int epoch, IEnumerable<int> replicas) => new(epoch, [.. PassedOver.Union(replicas)]);

    public UncleanElection Without(IEnumerable<int>? inSync) => IsOpen && inSync is not null ? Of(Epoch, PassedOver.RemoveRange(inSync)) : this;

    /// <summary>Whether the election came after the last leader that had all records of a log.</summary>
    public bool IsAfter(int alignedEpoch) => alignedEpoch < Epoch;

    /// <summary>Whether a broker's log may have such records. A replica that has been in sync since may be back on an earlier disk.</summary>
    public bool HasPassedOver(int brokerId, int alignedEpoch, bool hasRecords) =>
        IsAfter(alignedEpoch) && (hasRecords || PassedOver.Contains(brokerId));

    /// <summary>Apache Kafka ignores this field. The other fields must have lower tags.</summary>
    public List<RawTaggedField> ToFields(List<RawTaggedField>? others)
    {
        int[] values = [Epoch, PassedOver.Length, .. PassedOver];
        byte[] data = new byte[values.Length * sizeof(int)];
        for (int i = 0; i < values.Length; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(data.AsSpan(i * sizeof(int)), values[i]);
        }

        return [.. others ?? [], new RawTaggedField(Tag, data)];
    }

    private static UncleanElection? Read(List<RawTaggedField> fields)
    {
        if (fields.Find(static field => field.Tag == Tag) is not { Tag: Tag, Data: { Length: >= HeadValues * sizeof(int) } data })
        {
            return null;
        }

        int count = ValueAt(1);
        bool isWhole = count >= 0 && count <= (data.Length / sizeof(int)) - HeadValues;
        return isWhole ? Of(ValueAt(0), [.. Enumerable.Range(HeadValues, count).Select(ValueAt)]) : null;

        int ValueAt(int index) => BinaryPrimitives.ReadInt32BigEndian(data.Span[(index * sizeof(int))..]);
    }
}
