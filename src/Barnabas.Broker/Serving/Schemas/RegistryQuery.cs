using System.Net;
using System.Text;
using Barnabas.Network.Security;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// What one broker's registry asks of another's. It travels as a tagged field of DescribeCluster, which Apache Kafka ignores, so that no API key has to be
/// invented. Later releases may append to the field. Immutable.
/// </summary>
/// <param name="Kind">What is asked.</param>
/// <param name="TopicId">The id of <c>_schemas</c> in the sender's metadata.</param>
/// <param name="LeaderEpoch">The leader epoch in the sender's metadata. A leader serves only its own.</param>
internal sealed record RegistryQuery(RegistryQueryKind Kind, Guid TopicId = default, int LeaderEpoch = -1)
{
    public const int Tag = ExtensionTags.Registry;

    /// <summary>The first offset to read.</summary>
    public long Offset { get; init; }

    /// <summary>The leader epoch of the batch before <see cref="Offset"/>, which reveals a truncation; -1 if there is none.</summary>
    public int LastEpoch { get; init; } = -1;

    /// <summary>Whether the leader has to prove that it still leads.</summary>
    public bool NeedsProof { get; init; }

    /// <summary>The call that a <see cref="RegistryQueryKind.Write"/> forwards.</summary>
    public ForwardedCall? Call { get; init; }

    /// <summary>Returns a copy of the query in a request, or null if it has none.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static RegistryQuery? Of(DescribeClusterRequest request)
    {
        if (request.UnknownTaggedFields?.Find(static tagged => tagged.Tag == Tag) is not { Tag: Tag } found)
        {
            return null;
        }

        var reader = new MessageReader(found.Data);
        return new((RegistryQueryKind)reader.ReadInt8(), reader.ReadUuid(), reader.ReadInt32())
        {
            Offset = reader.ReadInt64(),
            LastEpoch = reader.ReadInt32(),
            NeedsProof = reader.ReadBoolean(),
            Call = reader.ReadBoolean() ? ReadCall(ref reader) : null,
        };
    }

    public DescribeClusterRequest ToRequest()
    {
        using var writer = new MessageWriter();
        writer.WriteInt8((sbyte)Kind);
        writer.WriteUuid(TopicId);
        writer.WriteInt32(LeaderEpoch);
        writer.WriteInt64(Offset);
        writer.WriteInt32(LastEpoch);
        writer.WriteBoolean(NeedsProof);
        writer.WriteBoolean(Call is not null);
        if (Call is { } call)
        {
            writer.WriteBytes(call.Client.GetAddressBytes(), flexible: true);
            foreach (string text in (string[])[call.Principal.Type, call.Principal.Name, call.Method, call.Target])
            {
                // Not as Kafka's strings, which end at 32,767 bytes.
                writer.WriteBytes(Encoding.UTF8.GetBytes(text), flexible: true);
            }

            writer.WriteBytes(call.Body, flexible: true);
        }

        return new() { UnknownTaggedFields = [new(Tag, writer.WrittenSpan.ToArray())] };
    }

    private static ForwardedCall? ReadCall(ref MessageReader reader)
    {
        var address = reader.ReadBytes(flexible: true, nameof(ForwardedCall.Client));
        KafkaPrincipal principal = new(ReadText(ref reader), ReadText(ref reader));
        var (method, target) = (ReadText(ref reader), ReadText(ref reader));
        byte[] body = reader.ReadBytes(flexible: true, nameof(ForwardedCall.Body)).ToArray();
        return address.Length is 4 or 16 ? new(principal, new IPAddress(address.Span), method, target, body) : null;
    }

    private static string ReadText(ref MessageReader reader) => Encoding.UTF8.GetString(reader.ReadBytes(flexible: true, nameof(Call)).Span);
}
