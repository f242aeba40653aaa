using System.Buffers.Binary;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Network.Brokers;

/// <summary>
/// The first exchange on a connection: asks which API versions the broker supports. A broker that does not know our version of ApiVersions responds in version
/// 0, usually with the versions that it knows. Then the request is repeated in the highest of them, or else in version 0. Stateless.
/// </summary>
internal static class VersionNegotiation
{
    private const int CorrelationBytes = 4;

    /// <exception cref="IOException">The connection was lost, or leads to another broker than the one that was meant.</exception>
    /// <exception cref="InvalidDataException">The response is not a valid ApiVersions response.</exception>
    public static async Task<SupportedVersions> RunAsync(KafkaConnection connection, int nodeId, BrokerLinkOptions options, CancellationToken cancellation)
    {
        short version = ApiTable.Find(ApiKey.ApiVersions)!.HighestStableVersion;
        var request = new ApiVersionsRequest { ClientSoftwareName = ClientSoftware.Name, ClientSoftwareVersion = ClientSoftware.Version };

        // Bootstrap addresses have negative ids, and may lead to any broker.
        if (nodeId >= 0 && options.Check?.ClusterId() is { Length: > 0 } clusterId)
        {
            (request.ClusterId, request.NodeId) = (clusterId, nodeId);
        }

        while (true)
        {
            using ResponseFrame frame = await connection.SendAsync(RequestFrame.Encode(request, version, options.ClientId), cancellation).ConfigureAwait(false);
            ReadOnlyMemory<byte> body = frame.Bytes[CorrelationBytes..];
            var error = body.Length >= sizeof(short) ? (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(body.Span) : throw Unexpected("is too short");
            if (error == ErrorCode.None)
            {
                return new(ApiVersionsResponse.Decode(body, version));
            }

            if (error == ErrorCode.RebootstrapRequired && request.ClusterId is not null)
            {
                options.Check!.OnMismatch();
                throw new IOException(
                    $"The broker at this address is not broker {nodeId} of cluster {request.ClusterId}. If this lasts, check advertised.listeners.");
            }

            if (error != ErrorCode.UnsupportedVersion || version == 0)
            {
                throw Unexpected($"is {error.KafkaName}");
            }

            var known = ApiVersionsResponse.Decode(body, 0).ApiKeys.Find(static api => api.ApiKey == (short)ApiKey.ApiVersions);
            version = known is { MaxVersion: >= 0 } ? Math.Min(known.MaxVersion, (short)(version - 1)) : (short)0;
        }
    }

    private static InvalidDataException Unexpected(string what) => new($"The broker's response to ApiVersions {what}.");
}
