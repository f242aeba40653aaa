using System.Buffers.Binary;
using System.Text;

namespace Barnabas.Network.Serving;

/// <summary>Recognizes the client ids with which the nodes of Barnabas and Apache Kafka call each other. Stateless.</summary>
internal static class NodeClientIds
{
    /// <summary>The API key, the version and the correlation id come first.</summary>
    private const int LengthPosition = 8;

    private const int IdPosition = LengthPosition + sizeof(short);

    /// <summary>The node's id follows. Apache Kafka calls a controller with that id alone.</summary>
    private static readonly string[] Prefixes =
        ["broker-", "node-", "controller-", "raft-client-", "AddPartitionsManager-client-", "Persister-client-", ""];

    /// <summary>Whether a request names a node as its sender. Anybody can claim that, so it grants no rights.</summary>
    /// <param name="request">The beginning of the request, without its length.</param>
    public static bool IsOfNode(ReadOnlySpan<byte> request)
    {
        int length = request.Length < IdPosition ? 0 : BinaryPrimitives.ReadInt16BigEndian(request[LengthPosition..]);
        if (length <= 0 || request.Length < IdPosition + length)
        {
            return false;
        }

        string id = Encoding.UTF8.GetString(request.Slice(IdPosition, length));
        return Array.Exists(Prefixes, prefix => id.StartsWith(prefix, StringComparison.Ordinal)
            && id[prefix.Length..].Split('-', 2) is [{ Length: > 0 } number, .. var rest]
            && number.All(char.IsAsciiDigit)
            && (prefix.Length > 0 || rest is []));
    }
}
