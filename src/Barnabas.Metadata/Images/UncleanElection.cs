using System.Buffers.Binary;
using System.Collections.Immutable;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>The last election of a partition that may have left committed records behind on other replicas. Immutable.</summary>
/// <param name="Epoch">The leader epoch that the election began.</param>
/// <param name="PassedOver">The replicas at this or an earlier such election that have not been in sync since, even if they were removed.</param>
internal sealed record UncleanElection(int Epoch, ImmutableArray<int> PassedOver)
{
    private const int Tag = ExtensionTags.UncleanElection;

    public static UncleanElection None { get; } = new(-1, []);

    public bool IsOpen => !PassedOver.IsEmpty;

    /// <summary>Returns null if there is no such tagged field.</summary>
    public static UncleanElection? In(List<RawTaggedField>? fields)
    {
        if (fields?.Find(static field => field.Tag == Tag) is not { Tag: Tag, Data: { Length: >= sizeof(int) } data })
        {
            return null;
        }

        int[] values = [.. Enumerable.Range(0, data.Length / sizeof(int)).Select(ValueAt)];
        return values.Length == 1 ? None : new(values[0], [.. values[1..]]);

        int ValueAt(int index) => BinaryPrimitives.ReadInt32BigEndian(data.Span[(index * sizeof(int))..]);
    }

    public UncleanElection FollowedBy(int epoch, IEnumerable<int> replicas) => new(epoch, [.. PassedOver.Union(replicas)]);

    public UncleanElection Without(IEnumerable<int>? inSync)
    {
        if (!IsOpen || inSync is null)
        {
            return this;
        }

        return PassedOver.RemoveRange(inSync) is [_, ..] rest ? this with { PassedOver = rest } : None;
    }

    /// <summary>Whether a broker's log may have such records.</summary>
    public bool HasPassedOver(int brokerId, int alignedEpoch) => alignedEpoch < Epoch && PassedOver.Contains(brokerId);

    /// <summary>Apache Kafka and earlier releases ignore this field. The other fields must have lower tags.</summary>
    public List<RawTaggedField> ToFields(List<RawTaggedField>? others)
    {
        int[] values = [Epoch, .. PassedOver];
        byte[] data = new byte[values.Length * sizeof(int)];
        for (int i = 0; i < values.Length; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(data.AsSpan(i * sizeof(int)), values[i]);
        }

        return [.. others ?? [], new RawTaggedField(Tag, data)];
    }
}
